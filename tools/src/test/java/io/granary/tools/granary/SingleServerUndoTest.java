package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import io.granary.slots.kit.RedisServer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class SingleServerUndoTest {

    @Test
    void aServerWithoutAClusterBringsItsKeysBack() {
        try (TestNode server = TestNode.start(); Connection client = server.connect()) {
            client.ask("MSET", "a", "1", "b", "2");
            client.ask("FLUSHALL");
            client.ask("SET", "a", "new");

            assertThat(Run.expecting(0, "undo", "127.0.0.1:" + server.port()).out())
                    .isEqualTo("1 key is back\n1 other key was written since, and stays as it is\n");

            assertThat(client.ask("GET", "a").text()).isEqualTo("new");
            assertThat(client.ask("GET", "b").text()).isEqualTo("2");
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
