package io.granary.node.endurance;

import static io.granary.node.endurance.DurableCluster.SLOT;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.trial.JvmNode;
import org.junit.jupiter.api.Tag;

/** A slot arrives key by key, and leaves in a slot migration before the node has run its periodic tasks. */
@Tag("system")
class MoveAfterKeyMoveTest {

    private static final int NODE_TIMEOUT_MS = 15_000;
    private static final int MORE_THAN_A_TICK_MS = 1200;
    private static final String NUMBER = Integer.toString(SLOT);

    @Simulated(seeds = 2)
    void keysThatWaitForTheirDeletionAreNoStrayKeys() {
        try (DurableCluster cluster = new DurableCluster(NODE_TIMEOUT_MS)) {
            JvmNode first = cluster.p1;
            JvmNode second = cluster.p2;
            cluster.await("P1 takes a write", () -> first.accepts("SET", "{b}", "value"));
            second.order("CLUSTER", "SETSLOT", NUMBER, "IMPORTING", first.id().hex());
            first.order("CLUSTER", "SETSLOT", NUMBER, "MIGRATING", second.id().hex());
            first.order("MIGRATE", "127.0.0.1", Integer.toString(second.port()), "{b}", "0", "5000");
            Pause.ms(MORE_THAN_A_TICK_MS);
            second.order("CLUSTER", "SETSLOT", NUMBER, "NODE", second.id().hex());
            first.order("CLUSTER", "SETSLOT", NUMBER, "NODE", second.id().hex());

            // the pause delays the deletion, and has to begin before the end of the hand-over is saved
            second.disk().syncMs(10);
            migrate(cluster, second, first);
            second.order("CLIENT", "PAUSE", Integer.toString(MORE_THAN_A_TICK_MS), "WRITE");
            Pause.ms(MORE_THAN_A_TICK_MS - 100);
            assertThat(second.ask("CLUSTER", "COUNTKEYSINSLOT", NUMBER)).isEqualTo("1");

            migrate(cluster, first, second);
            cluster.await("P2 serves the key", () -> second.ask("GET", "{b}").equals("value"));
        }
    }

    private static void migrate(DurableCluster cluster, JvmNode source, JvmNode target) {
        source.order("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", NUMBER, NUMBER, "NODE", target.id().hex());
        cluster.await(target + " has the slot", () -> target.view().isMine(SLOT));
    }
}
