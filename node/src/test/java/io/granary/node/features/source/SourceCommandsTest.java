package io.granary.node.features.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.TestNode;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What an operator sees of the sources, and does with them. */
@Tag("system")
final class SourceCommandsTest {

    @Test
    void sourcesArePausedFlushedAndRefreshed(@TempDir Path folder) {
        try (WebService service = new WebService();
                TestNode node = TestNode.start(SourceFile.in(folder, "source s s:* " + service.url() + "{1} write behind timeout 60"));
                Connection client = Connection.raw(node)) {
            service.row("a", "1").row("b", "1");
            assertThat(client.ask("GET", "s:a").text()).isEqualTo("1");
            service.row("a", "2");
            assertThat(client.ask("SOURCE", "REFRESH", "s:a").text()).isEqualTo("1");
            assertThat(client.ask("GET", "s:a").text()).isEqualTo("2");
            assertThat(client.ask("SOURCE", "REFRESH", "s:none").text()).isEqualTo("0");
            assertThat(client.ask("SOURCE", "REFRESH", "other").text()).isEqualTo("ERR The key has no source");

            assertThat(client.ask("SOURCE", "PAUSE", "x").text()).isEqualTo("ERR There is no source 'x'");
            assertThat(client.ask("SOURCE", "PAUSE", "s").text()).isEqualTo("OK");
            assertThat(client.ask("GET", "s:b").text()).isEqualTo("SOURCE s is paused");
            assertThat(client.ask("SET", "s:c", "3").text()).isEqualTo("OK");
            assertThat(client.ask("INFO", "sources").text()).contains("source_s:up=1,paused=1,waiting=0,queued=1,loaded=2,missed=1");
            try (Connection waiting = Connection.raw(node)) {
                // while writes are paused, the node cannot tell which changes are left
                assertThat(client.ask("CLIENT", "PAUSE", "600000", "WRITE").text()).isEqualTo("OK");
                waiting.request("SOURCE", "FLUSH", "s");
                await().until(() -> client.ask("CLIENT", "LIST").text().contains("cmd=source|flush"));
                assertThat(service.rows()).doesNotContainKey("c");
                assertThat(client.ask("SOURCE", "RESUME", "s").text()).isEqualTo("OK");
                assertThat(client.ask("CLIENT", "UNPAUSE").text()).isEqualTo("OK");
                assertThat(waiting.frame()).isEqualTo(new Frame.SimpleString("OK"));
            }
            assertThat(service.rows()).containsEntry("c", "3");
            assertThat(client.ask("GET", "s:b").text()).isEqualTo("1");
            List<Frame> source = client.request("SOURCE", "LIST").frame().items().getFirst().items();
            assertThat(source.subList(0, 8)).extracting(Frame::text)
                    .containsExactly("name", "s", "pattern", "s:*", "type", "string", "write", "behind");
        }
    }
}
