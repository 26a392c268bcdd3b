package io.granary.node.replication;

import static io.granary.node.kit.OneRequest.ask;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.ClusterPlan;
import io.granary.node.simulation.Simulated;
import io.granary.node.trial.JvmCluster;
import io.granary.node.trial.JvmNode;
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

    @Simulated
    void theSuccessorLeadsAgainIfTheOldPrimaryStillRuns() throws IOException {
        requireLastWrite(false);
    }

    @Simulated
    void theSuccessorLeadsAgainIfBothHaveCrashed() throws IOException {
        requireLastWrite(true);
    }

    private void requireLastWrite(boolean bothCrash) throws IOException {
        try (JvmCluster cluster = JvmCluster.startOnOneHost(ClusterPlan.of(3, 1, "--appendonly", "yes",
                "--appendfsync", "always", "--cluster-node-timeout", "2000"))) {
            JvmNode old = cluster.node(0);
            JvmNode successor = cluster.node(3);
            set(old, "first");
            await().until(() -> ask(old.port(), "INFO", "replication").contains("write_quorum_replicas:1"));
            set(old, "second");
            cluster.isolate(old);
            try (Socket unanswered = new Socket(InetAddress.getLoopbackAddress(), old.port())) {
                unanswered.getOutputStream().write(("SET " + KEY + " " + "x".repeat(10_000) + "\r\n").getBytes(US_ASCII));
                await().until(() -> successor.view().isMine(0));
                set(successor, "acknowledged");
            }
            assertThat(offset(old)).isGreaterThan(offset(successor));

            successor.embedded().stop();
            if (bothCrash) {
                old.embedded().stop();
                old.start();
            }
            successor.start();
            cluster.heal();

            await().until(() -> old.isInSync() || successor.isInSync());
            cluster.embedded().awaitOk();
            assertThat(ask(successor.port(), "GET", KEY)).isEqualTo("acknowledged");
        }
    }

    private static void set(JvmNode node, String value) {
        await().until(() -> ask(node.port(), "SET", KEY, value).equals("OK"));
    }

    private static long offset(JvmNode primary) throws IOException {
        try (Connection client = Connection.to(primary.port())) {
            return Long.parseLong(client.ask("ROLE").items().get(1).text());
        }
    }
}
