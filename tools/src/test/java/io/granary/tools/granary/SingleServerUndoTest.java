package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.NodePorts;
import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import io.granary.slots.kit.RedisServer;
import io.granary.tools.cluster.TestLauncher;
import io.granary.tools.trial.Program;
import io.granary.tools.trial.TrialNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SingleServerUndoTest {

    @Test
    void aServerWithoutAClusterBringsItsKeysBack() {
        try (TestNode server = TestNode.start(); Connection client = server.connect()) {
            client.ask("MSET", "a", "1", "b", "2");
            client.ask("FLUSHALL");
            client.ask("SET", "a", "new");

            String node = "127.0.0.1:" + server.port();

            Run first = Run.expecting(1, "undo", node);

            assertThat(first.out()).isEqualTo("1 key is back\n1 other key was written since, and stays as it is\n");
            assertThat(first.err()).contains("1 at " + node + ", such as \"a\"", "granary undo " + node + " --replace", "--prefix old:");
            assertThat(client.ask("GET", "a").text()).isEqualTo("new");
            assertThat(client.ask("GET", "b").text()).isEqualTo("2");

            client.ask("SET", "b", "3");
            assertThat(Run.expecting(0, "undo", node, "--replace").out()).isEqualTo("1 key is back\n");
            assertThat(client.ask("GET", "a").text()).isEqualTo("1");
            assertThat(client.ask("GET", "b").text()).isEqualTo("3");
        }
    }

    @Test
    void copiesEnterAnIndexThatHasComeBackOnlyOnRequest() {
        try (TestNode server = TestNode.start(); Connection client = server.connect()) {
            client.ask("FT.CREATE", "everything", "SCHEMA", "title", "TEXT");
            client.ask("HSET", "book", "title", "river");
            client.ask("FLUSHALL");
            client.ask("HSET", "book", "title", "tower");
            String node = "127.0.0.1:" + server.port();

            assertThat(Run.expecting(1, "undo", node, "--prefix", "old:").err()).contains("search index everything", "--searchable");
            assertThat(client.ask("EXISTS", "old:book").text()).isEqualTo("0");

            assertThat(Run.expecting(0, "undo", node, "--prefix", "old:", "--searchable").out())
                    .contains("1 flushed value is back under the prefix old:");
            assertThat(client.ask("HGET", "old:book", "title").text()).isEqualTo("river");
            assertThat(Run.expecting(2, "undo", node, "--prefix", "old:", "--replace").err()).contains("cannot be combined");
        }
    }

    @Test
    @Tag("system")
    void theLastReleaseGetsNoChanceToDiscardFlushedValues(@TempDir Path folder) throws IOException {
        TrialNode server = new TrialNode(new Program("Granary", List.of(TestLauncher.ofLastRelease(folder).toString())), NodePorts.next(),
                folder.resolve("node"), List.of("--cluster-enabled", "no"));
        server.start();
        try {
            await().ignoreExceptionsInstanceOf(IOException.class).until(() -> server.ask("MSET", "a", "1", "b", "2").equals("OK"));
            server.ask("FLUSHALL");
            server.ask("SET", "a", "new");
            String node = server.address().toString();

            assertThat(Run.expecting(1, "undo", node).err()).contains("nothing was changed", "UNDO FLUSHALL MOVED", node);
            assertThat(Run.expecting(0, "undo", node, "--dry-run").out()).isEqualTo("2 deleted keys can come back\n");

            server.ask("UNDO", "FLUSHALL", "MOVED");
            await().until(() -> server.ask("EXISTS", "b").equals("1"));
        } finally {
            server.kill();
        }
    }

    @Test
    @Tag("system")
    void anotherServerIsNamed() {
        try (RedisServer server = RedisServer.start()) {
            assertThat(Run.expecting(1, "undo", "127.0.0.1:" + server.port()).err())
                    .contains("node 127.0.0.1:" + server.port()).contains("it cannot undo FLUSHALL: ERR unknown command");
        }
    }
}
