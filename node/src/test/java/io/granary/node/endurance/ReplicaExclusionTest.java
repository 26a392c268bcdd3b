package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.problem.Effect;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.Reported;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.JvmNode;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

/** What clients and operators see of the exclusion of replicas. P1 has the slot of the tag {b}, and R1 is its replica. */
@Tag("system")
class ReplicaExclusionTest {

    private static final int NODE_TIMEOUT_MS = 3000;
    private static final int GOAL_MS = NODE_TIMEOUT_MS + 1000;

    private DurableCluster cluster;
    private JvmNode p1;
    private JvmNode r1;

    @BeforeEach
    void start() {
        cluster = new DurableCluster(NODE_TIMEOUT_MS);
        p1 = cluster.p1;
        r1 = cluster.newReplica("R1", p1);
        cluster.awaitCountedReplicas();
        assertThat(write("old")).isEqualTo("OK");
    }

    @AfterEach
    void stop() {
        cluster.close();
        DurableCluster.requireNoLoggedFault();
    }

    /** The machine has R1 and P2. The write to P1 only waits, and gets no error. */
    @Simulated
    void bothShardsOfALostMachineGoOn() throws IOException {
        JvmNode r2 = cluster.newReplica("R2", cluster.p2);
        cluster.awaitCountedReplicas();
        KeyWriters writers = new KeyWriters(cluster);
        writers.burst(1);

        long cutNanos = System.nanoTime();
        cluster.isolate(r1, cluster.p2);
        assertThat(write("new")).isEqualTo("OK");
        assertThat(p1.ask("GET", "{b}")).isEqualTo("new");
        cluster.await("R2 takes a write", () -> r2.accepts("SET", "{c}", "new"));
        assertThat(msSince(cutNanos)).isLessThan(GOAL_MS);

        Reported oneCopy = Reported.await(() -> Reported.by(p1.port()), ProblemCode.ONE_COPY, Effect.AT_RISK);
        assertThat(oneCopy.nodes()).containsExactly("127.0.0.1:" + r1.port());
        assertThat(oneCopy.slots()).isEqualTo("0-5460");

        heal();
        cluster.awaitCountedReplicas();
        assertThat(Reported.by(p1.port())).isEmpty();
        writers.checkWholeCluster();
    }

    @Simulated
    void anIdlePrimaryKeepsItsReplicaAndNoticesItsSilence() {
        int before = Simulation.lines().size();
        Pause.ms(25_000);
        assertThat(Simulation.lines().stream().skip(before)).noneMatch(line -> line.toString().contains("stored the in-sync set"));

        long cutNanos = System.nanoTime();
        cluster.isolate(r1);
        Pause.ms(NODE_TIMEOUT_MS / 2);
        assertThat(write("new")).isEqualTo("OK");
        cluster.heal(r1);
        assertThat(msSince(cutNanos)).isLessThan(NODE_TIMEOUT_MS / 2 + NODE_TIMEOUT_MS);
        cluster.awaitCountedReplicas();

        cluster.isolate(r1);
        Reported.await(() -> Reported.by(p1.port()), ProblemCode.ONE_COPY, Effect.AT_RISK);
    }

    @Simulated
    void aReplicaWithAFullDiskIsExcludedUntilItHasRoom() {
        r1.disk().full(true);
        assertThat(write("new")).isEqualTo("OK");
        assertThat(counted(p1)).isZero();

        r1.disk().full(false);
        cluster.awaitCountedReplicas();
        assertThat(write("last")).isEqualTo("OK");
        p1.kill(true);
        cluster.await("R1 has taken over", () -> r1.ask("GET", "{b}").equals("last"));
    }

    @Simulated
    void anExcludedReplicaNamesTheLossAndTakesOverOnlyByForce() {
        excludeR1();
        p1.kill(true);
        heal();

        cluster.await("R1 says why it is not elected", () -> Reported.by(r1.port()).stream().anyMatch(each ->
                each.code().equals("no-election")
                && each.cause().contains("may lack writes that it has acknowledged")));
        Pause.ms(3 * NODE_TIMEOUT_MS);
        assertThat(r1.view().myself().isPrimary()).isFalse();

        assertThat(r1.accepts("CLUSTER", "FAILOVER", "FORCE")).isTrue();
        cluster.await("R1 serves", () -> r1.accepts("SET", "{b}other", "new"));
    }

    @Simulated
    void theOnlyCopySurvivesALossOfPowerOfAllNodes() {
        excludeR1();
        DurableCluster.fail(cluster.nodes(), true);
        heal();
        cluster.startAllBut(List.of(p1));
        cluster.awaitAbsenceOf(List.of(p1));
        p1.start();

        // R1 may be elected as soon as it is in sync, because the others still regard P1 as failed
        cluster.awaitCountedReplicas();
        JvmNode owner = p1.view().isMine(DurableCluster.SLOT) ? p1 : r1;
        assertThat(owner.ask("GET", "{b}")).isEqualTo("alone");
    }

    /** The replica keeps counting, so it can still take over. */
    @Simulated
    void minReplicasToWriteRefusesWritesWithOneCopy() {
        assertThat(p1.accepts("CONFIG", "SET", "min-replicas-to-write", "1")).isTrue();
        cluster.isolate(r1);
        assertThat(write("new")).startsWith("UNCONFIRMED");
        assertThat(write("new")).startsWith("NOREPLICAS");

        p1.kill(true);
        heal();
        cluster.await("R1 has taken over", () -> r1.view().isMine(DurableCluster.SLOT));
    }

    @Simulated
    void zonesKeepsOneReplicaInAnotherZone() {
        JvmNode second = cluster.newReplica("R1b", p1);
        for (JvmNode node : List.of(p1, r1, second)) {
            assertThat(node.accepts("CONFIG", "SET", "availability-zone", node.toString())).isTrue();
        }
        cluster.await("P1 knows the zones", () -> p1.view().replicasOf(p1.id()).stream().noneMatch(node -> node.zone().isEmpty()));
        assertThat(p1.accepts("CLUSTER", "PROMISE", "ZONES")).isTrue();
        cluster.awaitCountedReplicas();

        cluster.isolate(r1);
        cluster.await("R1 is excluded", () -> write("new").equals("OK") && counted(p1) == 1);
        cluster.isolate(second);
        assertThat(write("new")).startsWith("UNCONFIRMED");
        assertThat(counted(p1)).isOne();
    }

    /** The first move waits for the silent replica of its target, and the second one leaves a shard with one copy. */
    @Simulated
    void slotsMoveToAndFromAShardWithOneCopy() throws IOException {
        JvmNode r2 = cluster.newReplica("R2", cluster.p2);
        cluster.awaitCountedReplicas();
        KeyWriters writers = new KeyWriters(cluster);
        writers.trickle();
        cluster.isolate(r2);

        for (JvmNode target : List.of(cluster.p2, p1)) {
            cluster.await("the move to " + target + " begins", () -> cluster.beginsMoveTo(target));
            cluster.await(target + " takes a write", () -> target.accepts("SET", "{b}", "moved"));
            assertThat(counted(cluster.p2)).isZero();
        }
        heal();
        writers.checkWholeCluster();
    }

    private void excludeR1() {
        cluster.isolate(r1);
        assertThat(write("alone")).isEqualTo("OK");
    }

    private void heal() {
        cluster.heal();
    }

    private String write(String value) {
        return p1.ask("SET", "{b}", value);
    }

    private static int counted(JvmNode primary) {
        return Integer.parseInt(primary.ask("INFO", "replication").replaceFirst("(?s).*write_quorum_replicas:(\\d+).*", "$1"));
    }

    private static long msSince(long nanos) {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - nanos);
    }
}
