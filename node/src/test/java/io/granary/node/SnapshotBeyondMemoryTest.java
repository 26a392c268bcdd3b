package io.granary.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.TestNode;
import io.granary.node.simulation.Simulated;
import io.granary.slots.kit.Connection;
import org.junit.jupiter.api.Tag;

@Tag("system")
class SnapshotBeyondMemoryTest {

    @Simulated
    void aReplicaKeepsItsDataUntilTheFileFitsIntoItsMemory() {
        try (TestNode primary = TestNode.start("--repl-diskless-sync-delay", "0");
                TestNode replica = TestNode.start("--repl-diskless-load", "disabled", "--memory-limit", "3mb");
                Connection ofPrimary = primary.connect(); Connection ofReplica = replica.connect()) {
            ofPrimary.ask("SETRANGE", "new", "4000000", "x");
            ofReplica.ask("SET", "old", "data");

            ofReplica.ask("REPLICAOF", "127.0.0.1", Integer.toString(primary.port()));

            await().until(() -> replica.log().contains("do not fit into the memory of this node; the data stay as they are"));
            assertThat(ofReplica.ask("GET", "old").text()).isEqualTo("data");
            ofReplica.ask("CONFIG", "SET", "memory-limit", "100mb");
            await().until(() -> ofReplica.ask("EXISTS", "new").text().equals("1"));
        }
    }
}
