package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.JvmNode;
import org.junit.jupiter.api.Tag;

@Tag("system")
class LoadingNodeTest {

    private static final int KEYS = 40;

    /** Neither the files nor the replicas would hear of such an eviction. */
    @Simulated
    void aCommandEvictsNoKeyWhileTheNodeLoadsItsFiles() throws InterruptedException {
        try (DurableCluster cluster =
                new DurableCluster(1000, "--maxmemory", "2mb", "--maxmemory-policy", "allkeys-random", "--key-load-delay", "5000")) {
            JvmNode node = cluster.p1;
            cluster.awaitWhole();
            assertThat(node.accepts("CONFIG", "SET", "maxmemory", "0")).isTrue();
            for (int i = 0; i < KEYS; i++) {
                assertThat(node.ask("SETRANGE", "{b}" + i, "99999", "x")).isEqualTo("100000");
            }
            int index = Simulation.lines().size();
            // only a base file loads slowly
            node.ask("BGREWRITEAOF");
            Simulation.awaitLogged("AOF rewrite finished", index);
            node.kill(false);

            Thread start = Thread.startVirtualThread(node::start);
            int refused = 0;
            for (int i = 0; i < 500; i++) {
                refused += node.ask("DBSIZE").startsWith("LOADING") ? 1 : 0;
                Pause.ms(1);
            }
            start.join();

            assertThat(refused).isPositive();
            String digest = node.ask("DEBUG", "DIGEST");
            node.kill(false);
            node.start();
            cluster.awaitWhole();
            assertThat(node.ask("DEBUG", "DIGEST")).isEqualTo(digest);
        }
    }
}
