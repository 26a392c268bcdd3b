package io.granary.node.features.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.TestNode;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What an operator sees of the sources, and does with them. */
final class SourceCommandsTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @Test
    void sourcesArePausedFlushedAndRefreshed(@TempDir Path folder) {
        try (WebService service = new WebService();
                TestNode node = TestNode.start(SourceFile.in(folder, "source s s:* " + service.url() + "{1} write behind timeout 60"));
                Connection client = Connection.raw(node)) {
            service.row("a", "1").row("b", "1");
            assertThat(ask(client, "GET", "s:a")).isEqualTo("1");
            service.row("a", "2");
            assertThat(ask(client, "SOURCE", "REFRESH", "s:a")).isEqualTo("1");
            assertThat(ask(client, "GET", "s:a")).isEqualTo("2");
            assertThat(ask(client, "SOURCE", "REFRESH", "s:none")).isEqualTo("0");
            assertThat(ask(client, "SOURCE", "REFRESH", "other")).isEqualTo("ERR The key has no source");

            assertThat(ask(client, "SOURCE", "PAUSE", "x")).isEqualTo("ERR There is no source 'x'");
            assertThat(ask(client, "SOURCE", "PAUSE", "s")).isEqualTo("OK");
            assertThat(ask(client, "GET", "s:b")).isEqualTo("SOURCE s is paused");
            assertThat(ask(client, "SET", "s:c", "3")).isEqualTo("OK");
            assertThat(ask(client, "INFO", "sources")).contains("source_s:up=1,paused=1,waiting=0,queued=1,loaded=2,missed=1");
            try (Connection waiting = Connection.raw(node)) {
                // while writes are paused, the node cannot tell which changes are left
                assertThat(ask(client, "CLIENT", "PAUSE", "600000", "WRITE")).isEqualTo("OK");
                waiting.request("SOURCE", "FLUSH", "s");
                await().atMost(PATIENCE).until(() -> ask(client, "CLIENT", "LIST").contains("cmd=source|flush"));
                assertThat(service.rows()).doesNotContainKey("c");
                assertThat(ask(client, "SOURCE", "RESUME", "s")).isEqualTo("OK");
                assertThat(ask(client, "CLIENT", "UNPAUSE")).isEqualTo("OK");
                assertThat(waiting.frame()).isEqualTo(new Frame.SimpleString("OK"));
            }
            assertThat(service.rows()).containsEntry("c", "3");
            assertThat(ask(client, "GET", "s:b")).isEqualTo("1");
            List<Frame> source = client.request("SOURCE", "LIST").frame().items().getFirst().items();
            assertThat(source.subList(0, 8)).extracting(Frame::text)
                    .containsExactly("name", "s", "pattern", "s:*", "type", "string", "write", "behind");
        }
    }

    private static String ask(Connection client, String... request) {
        return client.request(request).frame().text();
    }
}
