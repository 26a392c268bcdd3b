package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.JvmNode;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

/** When replicas join and leave the in-sync set, under steady writes. P1 has the slot of the tag {b}, and R1 is its replica. */
@Tag("system")
class InSyncPolicyTest {

    private static final int STALL_MS_MAX = 1500;
    private static final int SHORT_TIMEOUT_MS = 5000;
    private static final int DEFAULT_TIMEOUT_MS = 15_000;

    private DurableCluster cluster;
    private JvmNode p1;
    private JvmNode r1;
    private KeyWriters writers;

    private void start(int nodeTimeoutMs, String... ofReplica) throws IOException {
        cluster = new DurableCluster(nodeTimeoutMs);
        p1 = cluster.p1;
        r1 = cluster.newMember("R1", ofReplica);
        cluster.follow(r1, p1);
        cluster.awaitCountedReplicas();
        writers = new KeyWriters(cluster);
    }

    @AfterEach
    void stop() {
        cluster.close();
        DurableCluster.requireNoLoggedFault();
    }

    @Simulated
    void aPausedReplicaStallsItsShardBriefly() throws IOException {
        start(DEFAULT_TIMEOUT_MS);
        // the lease of an idle primary is not renewed
        Pause.ms(12_000);
        assertShortStall();

        writers.trickle();
        Pause.ms(1000);
        assertShortStall();

        p1.host().delayMs(25);
        Pause.ms(1000);
        assertShortStall();
        writers.checkWholeCluster();
    }

    private void assertShortStall() {
        assertShortStall(r1::pause, r1::resume);
    }

    private void assertShortStall(Runnable fault, Runnable repair) {
        fault.run();
        long faultNanos = System.nanoTime();
        assertThat(p1.ask("SET", "{b}", "value")).isEqualTo("OK");
        assertThat(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - faultNanos)).isLessThan(STALL_MS_MAX);
        assertStableSet(3000);
        repair.run();
        cluster.awaitCountedReplicas();
    }

    /** Such a replica still answers on the bus. */
    @Simulated
    void aBusyReplicaStallsItsShardNoLongerThanAPausedOne() throws IOException {
        start(DEFAULT_TIMEOUT_MS, "--io-threads", "1");
        Pause.ms(12_000);
        assertShortStall(() -> {
            Thread.startVirtualThread(() -> r1.ask("DEBUG", "SLEEP", "8"));
            Pause.ms(50);
        }, () -> { });

        writers.trickle();
        Pause.ms(1000);
        assertShortStall(() -> r1.disk().hang(false), r1.disk()::recover);
        writers.checkWholeCluster();
    }

    @Simulated
    void aReplicaThatShutsDownIsNotAwaitedDuringItsFinalSave() throws IOException, InterruptedException {
        start(DEFAULT_TIMEOUT_MS, "--appendonly", "no", "--save", "3600 1");
        writers.steady();
        r1.disk().syncMs(1000);
        int seen = Simulation.lines().size();
        Thread shutdown = Thread.startVirtualThread(r1::terminate);
        Simulation.awaitLogged("Saving the final RDB snapshot", seen);

        long savingNanos = System.nanoTime();
        assertThat(p1.ask("SET", "{b}", "value")).isEqualTo("OK");
        assertThat(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - savingNanos)).isLessThan(500);
        shutdown.join();
    }

    @Simulated
    void aReplicaOnThePrimarysMachineNeverReplacesOneElsewhere() throws IOException {
        start(SHORT_TIMEOUT_MS, "--machine-name", "elsewhere");
        JvmNode beside = cluster.newReplica("R1b", p1);
        writers.trickle();
        Pause.ms(3000);

        r1.kill(false);
        cluster.await("R1b stands in", () -> beside.ask("INFO", "promise").contains("write_quorum_counted:1"));
        r1.start();
        Pause.ms(8000);

        DurableCluster.fail(List.of(p1, beside), true);
        cluster.await("R1 takes a write", () -> r1.accepts("SET", "{b}", "after the failover"));
        writers.check();
    }

    @Simulated
    void aSlowOrDistantReplicaStaysInTheSet() throws IOException {
        start(SHORT_TIMEOUT_MS);
        writers.trickle();
        r1.disk().syncMs(400);
        assertStableSet(10_000);

        r1.disk().syncMs(150);
        p1.host().delayMs(50);
        assertStableSet(10_000);

        // the primary may exclude the replica before it has measured the new distance
        r1.host().delayMs(600);
        Pause.ms(15_000);
        assertStableSet(15_000);
        assertThat(r1.ask("INFO", "promise")).contains("write_quorum_counted:1");
        r1.host().delayMs(0);
        writers.checkWholeCluster();
    }

    @Simulated
    void aRestartedReplicaWithASlowDiskRejoins() throws IOException {
        start(SHORT_TIMEOUT_MS);
        writers.steady();
        r1.kill(false);
        cluster.await("P1 has excluded R1", () -> p1.ask("INFO", "replication").contains("write_quorum_replicas:0"));
        r1.start();
        r1.disk().syncMs(400);
        cluster.awaitCountedReplicas();

        assertFailover(p1, r1);
    }

    /** After an outage, TCP's retransmission backoff can delay a connection for as long again. */
    @Simulated
    void aPrimaryDoesNotBlameItsReplicaForItsOwnIsolation() throws IOException {
        start(SHORT_TIMEOUT_MS);
        writers.trickle();
        for (int outageMs = 1000; outageMs <= 3000; outageMs += 1000) {
            assertStableSetThroughOutage(outageMs, outageMs);
        }
        assertFailover(p1, r1);
    }

    @Simulated
    void aShortNodeTimeoutLeavesTheReplicaItsWholeTimeAfterAnOutage() throws IOException {
        start(1000);
        writers.trickle();
        assertStableSetThroughOutage(700, 500);
        assertFailover(p1, r1);
    }

    /** P1 is isolated. It then reaches the voters again, and its replica only after a backoff. */
    private void assertStableSetThroughOutage(int outageMs, int backoffMs) {
        int before = Simulation.lines().size();
        cluster.isolate(p1);
        Pause.ms(outageMs);
        cluster.heal(p1.port(), cluster.p2.port());
        cluster.heal(p1.port(), cluster.p3.port());
        Pause.ms(backoffMs);
        cluster.heal();
        Pause.ms(3000);
        assertNoChangeSince(before);
    }

    @Simulated
    void aFirewallThatRejectsThePrimaryExcludesNoReplica() throws IOException {
        start(SHORT_TIMEOUT_MS);
        // no replica replaces P1 meanwhile
        assertThat(r1.accepts("CONFIG", "SET", "cluster-replica-no-failover", "yes")).isTrue();
        writers.trickle();
        int before = Simulation.lines().size();
        cluster.nodes().stream().filter(node -> node != p1).forEach(node -> p1.host().rejectTowards(node.host()));
        Pause.ms(2000);
        cluster.heal();
        Pause.ms(3000);
        assertNoChangeSince(before);
    }

    @Simulated
    void aNewReplicaReplacesAnAbsentMember() throws IOException {
        start(SHORT_TIMEOUT_MS);
        writers.trickle();
        JvmNode spare = cluster.newMember("spare");
        assertFailover(p1, r1);
        cluster.await("the spare follows R1", () -> spare.accepts("CLUSTER", "REPLICATE", r1.id().hex()));
        cluster.await("R1 counts the spare", () -> r1.ask("INFO", "replication").contains("write_quorum_replicas:1"));

        assertFailover(r1, spare);
    }

    /** If R1 confirmed writes that the other replica lacks, neither could be elected. */
    @Simulated
    void aReplicaThatMustNotFailOverBlocksNoElection() throws IOException {
        start(SHORT_TIMEOUT_MS);
        JvmNode eligible = cluster.newReplica("R1b", p1);
        cluster.awaitCountedReplicas();
        assertThat(r1.accepts("CONFIG", "SET", "cluster-replica-no-failover", "yes")).isTrue();
        writers.trickle();
        Pause.ms(2000);

        eligible.kill(false);
        assertThat(p1.ask("SET", "{b}", "with R1")).isEqualTo("OK");
        eligible.start();
        Pause.ms(5000);

        cluster.cut(p1, eligible);
        Pause.ms(500);
        assertFailover(p1, eligible);
    }

    @Simulated
    void aReplicaThatMustNotFailOverStandsInForAHangingOne() throws IOException {
        start(DEFAULT_TIMEOUT_MS);
        JvmNode eligible = cluster.newReplica("R1b", p1);
        cluster.awaitCountedReplicas();
        assertThat(r1.accepts("CONFIG", "SET", "cluster-replica-no-failover", "yes")).isTrue();
        Pause.ms(2000);

        eligible.disk().syncMs(DEFAULT_TIMEOUT_MS);
        long hungNanos = System.nanoTime();
        assertThat(p1.ask("SET", "{b}", "with R1")).isEqualTo("OK");
        assertThat(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - hungNanos)).isLessThan(STALL_MS_MAX);
    }

    @Simulated
    void anIsolatedPrimaryKeepsItsEligibleReplica() throws IOException {
        start(SHORT_TIMEOUT_MS);
        JvmNode eligible = cluster.newReplica("R1b", p1);
        cluster.awaitCountedReplicas();
        assertThat(r1.accepts("CONFIG", "SET", "cluster-replica-no-failover", "yes")).isTrue();
        writers.trickle();
        Pause.ms(2000);

        cluster.isolate(p1);
        Pause.ms(2000);
        cluster.nodes().stream().filter(node -> node != eligible).forEach(node -> cluster.heal(p1.port(), node.port()));
        Pause.ms(1500);
        assertFailover(p1, eligible);
    }

    private void assertFailover(JvmNode primary, JvmNode successor) {
        primary.kill(true);
        cluster.await(successor + " takes a write", () -> successor.accepts("SET", "{b}", "after the failover"));
    }

    private static void assertStableSet(int ms) {
        int before = Simulation.lines().size();
        Pause.ms(ms);
        assertNoChangeSince(before);
    }

    private static void assertNoChangeSince(int line) {
        assertThat(Simulation.lines().stream().skip(line).map(Object::toString).filter(text -> text.contains("stored the in-sync set")))
                .isEmpty();
    }
}
