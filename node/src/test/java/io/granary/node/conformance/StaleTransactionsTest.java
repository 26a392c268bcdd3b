package io.granary.node.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.EitherServer;
import io.granary.node.kit.LiveServer;
import io.granary.slots.kit.Connection;
import org.junit.jupiter.params.ParameterizedTest;

/** A node that becomes a replica without a link to its primary refuses transactions that were queued before. */
class StaleTransactionsTest {

    private static final String[][] QUEUED = {{"GET", "key"}, {"PING"}};

    @ParameterizedTest
    @EitherServer
    void whatAStaleReplicaRefusesIsRefusedInExecToo(LiveServer.Kind kind) {
        try (LiveServer server = kind.start("--replica-serve-stale-data", "no"); Connection client = Connection.raw(server);
                Connection operator = Connection.raw(server)) {
            for (String[] request : QUEUED) {
                client.cli("MULTI");
                assertThat(client.cli(request)).isEqualTo("QUEUED");
                operator.cli("REPLICAOF", "127.0.0.1", "1");
                assertThat(client.cli("EXEC")).startsWith("(error) EXECABORT Transaction discarded because of: MASTERDOWN ");
                operator.cli("REPLICAOF", "NO", "ONE");
            }
        }
    }
}
