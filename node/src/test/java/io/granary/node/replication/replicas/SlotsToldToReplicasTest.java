package io.granary.node.replication.replicas;

import static io.granary.node.replication.replicas.TestReplica.request;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.LiveServer;
import io.granary.slots.kit.Connection;
import org.junit.jupiter.api.Test;

/** A primary sends CLUSTER SETSLOT to its replicas before it runs the command itself. */
class SlotsToldToReplicasTest {

    private static final String TOLD = request("CLUSTER", "SETSLOT", "7", "STABLE");

    private static TestReplica ofValkey(LiveServer server) {
        TestReplica replica = TestReplica.to(server.port()).introduced();
        replica.ask("REPLCONF", "version", "8.0.1");
        replica.ask("PSYNC", "?", "-1");
        replica.snapshot();
        replica.say("REPLCONF", "ACK", "0");
        Primaries.awaitOnline(server);
        return replica;
    }

    @Test
    void whoNamesATimeoutIsRefusedWhereNoReplicaConfirmsInTime() {
        try (LiveServer server = Primaries.start(LiveServer.Kind.GRANARY, "--cluster-enabled", "yes");
                Connection client = Connection.raw(server)) {
            client.cli("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            try (TestReplica replica = ofValkey(server)) {
                assertThat(client.cli("CLUSTER", "SETSLOT", "7", "STABLE", "TIMEOUT", "50"))
                        .isEqualTo("(error) NOREPLICAS Not enough good replicas to write.");
                client.request("CLUSTER", "SETSLOT", "7", "STABLE", "TIMEOUT", "30000");
                assertThat(replica.read(TOLD.length())).isEqualTo(TOLD);
                replica.say("REPLCONF", "ACK", "1000000");
                assertThat(client.reply()).isEqualTo("OK");
            }
        }
    }
}
