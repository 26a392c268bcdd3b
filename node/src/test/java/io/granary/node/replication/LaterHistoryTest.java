package io.granary.node.replication;

import static io.granary.node.kit.OneRequest.ask;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.simulation.Simulated;
import io.granary.node.trial.Cuts;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import org.junit.jupiter.api.Tag;

/**
 * A primary is cut off, and runs a long write that it never acknowledges. Its successor acknowledges a short one, and crashes. The old
 * primary has the higher offset, but must not replace the successor.
 */
@Tag("system")
class LaterHistoryTest {

    /** Belongs to the first shard. */
    private static final String KEY = "{b}";

    private final Cuts cuts = new Cuts();

    @Simulated
    void theSuccessorLeadsAgainIfTheOldPrimaryStillRuns() throws IOException {
        requireLastWrite(false);
    }

    @Simulated
    void theSuccessorLeadsAgainIfBothHaveCrashed() throws IOException {
        requireLastWrite(true);
    }

    private void requireLastWrite(boolean bothCrash) throws IOException {
        try (EmbeddedCluster cluster = cuts.start(
                "--appendonly", "yes", "--appendfsync", "always", "--cluster-write-quorum", "majority", "--cluster-node-timeout", "2000")) {
            EmbeddedNode old = cluster.node(0);
            EmbeddedNode successor = cluster.node(3);
            set(old, "first");
            await().until(() -> ask(old, "INFO", "replication").contains("write_quorum_replicas:1"));
            set(old, "second");
            cuts.isolate(old);
            try (Socket unanswered = new Socket(InetAddress.getLoopbackAddress(), old.port())) {
                unanswered.getOutputStream().write(("SET " + KEY + " " + "x".repeat(10_000) + "\r\n").getBytes(US_ASCII));
                await().until(() -> successor.view().isMine(0));
                set(successor, "acknowledged");
            }
            assertThat(offset(old)).isGreaterThan(offset(successor));

            successor.stop();
            if (bothCrash) {
                old.stop();
                old.start();
            }
            successor.start();
            cuts.heal();

            await().until(() -> old.isInSync() || successor.isInSync());
            cluster.awaitOk();
            assertThat(ask(successor, "GET", KEY)).isEqualTo("acknowledged");
        }
    }

    private static void set(EmbeddedNode node, String value) {
        await().until(() -> ask(node, "SET", KEY, value).equals("OK"));
    }

    private static long offset(EmbeddedNode primary) throws IOException {
        try (Connection client = Connection.to(primary.port())) {
            return Long.parseLong(client.ask("ROLE").items().get(1).text());
        }
    }
}
