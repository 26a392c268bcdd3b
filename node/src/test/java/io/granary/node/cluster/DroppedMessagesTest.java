package io.granary.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** With DEBUG DROP-CLUSTER-PACKET-FILTER, a node ignores one type of message until the filter is removed. */
@Tag("system")
class DroppedMessagesTest {

    private static final String MEET = "2";

    @Test
    void aNodeThatDropsMeetMessagesMeetsNoOtherNode() {
        try (TestNode one = TestNode.start("--cluster-enabled", "yes", "--cluster-node-timeout", "1000");
                TestNode other = TestNode.start("--cluster-enabled", "yes", "--cluster-node-timeout", "1000");
                Connection client = one.connect();
                Connection deaf = other.connect()) {
            assertThat(deaf.ask("DEBUG", "DROP-CLUSTER-PACKET-FILTER", MEET).text()).isEqualTo("OK");
            await().until(() -> {
                client.ask("CLUSTER", "MEET", "127.0.0.1", Integer.toString(other.port()));
                return other.log().contains("Dropping packet that matches debug drop filter");
            });
            assertThat(deaf.ask("CLUSTER", "NODES").text().lines()).hasSize(1);

            deaf.ask("DEBUG", "DROP-CLUSTER-PACKET-FILTER", "-1");
            // CLUSTER MEET sends MEET once; an unanswered handshake ends after the node timeout, and a new one can begin
            await().until(() -> {
                client.ask("CLUSTER", "MEET", "127.0.0.1", Integer.toString(other.port()));
                return deaf.ask("CLUSTER", "NODES").text().lines().count() == 2;
            });
        }
    }
}
