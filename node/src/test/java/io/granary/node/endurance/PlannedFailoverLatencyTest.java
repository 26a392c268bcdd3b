package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.JvmNode;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;

/** These machines have no JIT compiler, busy cores or slow disks, so a long wait in a planned failover is a wait for a timer. */
@Tag("system")
class PlannedFailoverLatencyTest {

    private static final int FAILOVERS = 8;
    private static final int LATENCY_MS_MAX = 40;

    @Simulated
    void noWriteWaitsForATick() {
        try (DurableCluster cluster = new DurableCluster(5000, "--appendfsync", "everysec")) {
            List<JvmNode> shard = List.of(cluster.p1, cluster.newReplica("R1", cluster.p1));
            Simulation.useFastMachines();
            List<Long> latenciesMs = new ArrayList<>();
            for (int i = 0; i < FAILOVERS; i++) {
                cluster.awaitCountedReplicas();
                Pause.ms(1000 + 13 * i);
                latenciesMs.add(longestWriteMs(shard.get(i % 2), shard.get((i + 1) % 2)));
            }
            assertThat(latenciesMs).allMatch(ms -> ms < LATENCY_MS_MAX);
        }
    }

    private static long longestWriteMs(JvmNode primary, JvmNode replica) {
        assertThat(replica.accepts("CLUSTER", "FAILOVER")).isTrue();
        long longestNanos = 0;
        for (int writes = 0; writes < 1000; writes++) {
            long begunNanos = System.nanoTime();
            boolean moved = primary.ask("SET", "{b}", "value").startsWith("MOVED");
            if (moved) {
                assertThat(replica.ask("SET", "{b}", "value")).isEqualTo("OK");
            }
            longestNanos = Math.max(longestNanos, System.nanoTime() - begunNanos);
            if (moved) {
                Simulation.note("the new primary has acknowledged a write");
                return TimeUnit.NANOSECONDS.toMillis(longestNanos);
            }
        }
        throw new AssertionError("no failover");
    }
}
