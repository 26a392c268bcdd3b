package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.trial.JvmNode;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

/** A refused connection speeds a decision up, but does not replace it. P1 has the slot of the tag {b}, and R1 is its replica. */
@Tag("system")
class RefusedConnectionsTest {
    private static final int NODE_TIMEOUT_MS = 5000;
    private static final int GOAL_MS = 500;
    private static final int WRITES_MAX = 2000;

    private DurableCluster cluster;
    private JvmNode p1;
    private JvmNode r1;

    @BeforeEach
    void start() {
        cluster = new DurableCluster(NODE_TIMEOUT_MS);
        p1 = cluster.p1;
        r1 = cluster.newReplica("R1", p1);
        cluster.awaitCountedReplicas();
        // new voters wait, and a node does not repeat a young connection at once
        Pause.ms(2000);
        assertThat(p1.ask("INCR", "{b}")).isEqualTo("1");
    }

    @AfterEach
    void stop() {
        cluster.close();
        DurableCluster.requireNoLoggedFault();
    }

    @Simulated
    void aPrimaryThatAllRejectAcknowledgesNoWriteAlone() {
        DurableCluster.reject(p1, cluster.nodes());
        int acknowledged = 1;
        while (acknowledged < WRITES_MAX && p1.ask("INCR", "{b}").matches("\\d+")) {
            acknowledged++;
        }

        cluster.await("R1 has taken over", () -> r1.accepts("SET", "{b}other", "new"));
        assertThat(Integer.parseInt(r1.ask("GET", "{b}"))).isEqualTo(acknowledged);
    }

    @Simulated
    void aRejectedReplicaIsNotElectedWithoutTheLaterWrites() {
        DurableCluster.reject(p1, List.of(r1));
        assertThat(p1.ask("INCR", "{b}")).isEqualTo("2");

        p1.kill();
        cluster.awaitAbsenceOf(List.of(p1));

        assertThat(r1.view().myself().isPrimary()).isFalse();
    }

    @Simulated
    void writesGoOnSoonAfterAKilledReplica() {
        long killedNanos = System.nanoTime();
        r1.kill();

        assertThat(p1.ask("INCR", "{b}")).isEqualTo("2");
        assertThat(msSince(killedNanos)).isLessThan(GOAL_MS);
    }

    /** The new epoch of P1 must not delay the election of R2. */
    @Simulated
    void bothShardsGoOnSoonIfAllProcessesOfAMachineAreKilled() {
        JvmNode r2 = cluster.newReplica("R2", cluster.p2);
        cluster.awaitCountedReplicas();
        Pause.ms(2000);
        assertThat(cluster.p2.accepts("SET", "{c}", "old")).isTrue();
        long killedNanos = System.nanoTime();

        DurableCluster.fail(List.of(r1, cluster.p2), false);

        assertThat(p1.ask("INCR", "{b}")).isEqualTo("2");
        cluster.await("R2 takes a write", () -> r2.accepts("SET", "{c}", "new"));
        assertThat(msSince(killedNanos)).isLessThan(GOAL_MS);
    }

    private static long msSince(long nanos) {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - nanos);
    }
}
