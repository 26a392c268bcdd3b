package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.StaleClients;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.JvmNode;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;

/** A slot moves key by key, there and back, while clients with old slot tables use its keys on several event loops. No node fails. */
@Tag("system")
class ReshardRepliesTest {

    private static final int NODE_TIMEOUT_MS = 15_000;
    private static final List<String> KEYS = IntStream.range(0, 120).mapToObj(i -> "{b}" + i).toList();
    private static final int CLIENTS = 6;
    private static final long PAUSE_NANOS = 200_000;

    @Simulated(seeds = 2)
    void eachReplyIsRightWithStrongConsistency() {
        moveThereAndBack("--io-threads", "3");
    }

    @Simulated(seeds = 2)
    void eachReplyIsRightWithAsynchronousReplication() {
        moveThereAndBack("--io-threads", "3", "--cluster-promise", "off", "--appendonly", "no");
    }

    private static void moveThereAndBack(String... directives) {
        // a MIGRATE that times out interrupts the move, and the source may then refuse writes
        Simulation.useFastMachines();
        try (DurableCluster cluster = new DurableCluster(NODE_TIMEOUT_MS, directives)) {
            if (Simulation.seed() % 2 == 0) {
                cluster.newReplica("R1", cluster.p1);
                cluster.newReplica("R2", cluster.p2);
            }
            cluster.awaitCountedReplicas();
            Simulation.preemptThreads();
            try (StaleClients clients = StaleClients.start(cluster.p1.port(), KEYS, CLIENTS, PAUSE_NANOS, Simulation.seed())) {
                move(cluster, cluster.p1, cluster.p2, clients);
                move(cluster, cluster.p2, cluster.p1, clients);

                assertThat(clients.finish()).isEmpty();
                assertThat(clients.asked()).as("ASK redirects").isGreaterThan(KEYS.size());
            }
            DurableCluster.requireNoLoggedFault();
        }
    }

    private static void move(DurableCluster cluster, JvmNode from, JvmNode to, StaleClients clients) {
        KeyByKeyMove move = new KeyByKeyMove(cluster, from, to);
        assertThat(move.opens()).isTrue();
        for (String key : KEYS) {
            // a client may have released the lock
            assertThat(move.migrate(List.of(key))).isIn("OK", "NOKEY");
            assertThat(clients.faults()).isEmpty();
        }
        assertThat(move.ends()).isTrue();
        assertThat(from.ask("DBSIZE")).isEqualTo("0");
    }
}
