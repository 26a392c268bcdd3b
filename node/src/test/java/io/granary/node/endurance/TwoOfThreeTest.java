package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.Reported;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.FolderCopy;
import io.granary.node.trial.JvmNode;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

/** Two running nodes of three serve after a restart of the primary, unless the third may have the only copy of a write. */
@Tag("system")
class TwoOfThreeTest {

    private static final int NODE_TIMEOUT_MS = 1000;
    /** A node that has started waits a node timeout for the third voter, before it votes. */
    private static final Duration RECOVERY = Duration.ofMillis(4 * NODE_TIMEOUT_MS);
    private static final String[] IN_MEMORY = {"--appendonly", "no"};

    private DurableCluster cluster;
    private JvmNode primary;
    private JvmNode replica;
    private JvmNode third;
    private KeyWriters writers;

    private void start(Shape shape, String... directives) throws IOException {
        cluster = shape.start(NODE_TIMEOUT_MS, directives);
        primary = cluster.p1;
        replica = cluster.nodes().get(1);
        third = cluster.nodes().get(2);
        writers = new KeyWriters(cluster);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Simulated
    void twoNodesWithFilesServeAfterEachRestart() throws IOException {
        start(Shape.ONE_SHARD);
        restartInTurnWithout(third);
    }

    @Simulated
    void twoNodesWithoutFilesServeAfterEachRestart() throws IOException {
        start(Shape.ONE_SHARD, IN_MEMORY);
        restartInTurnWithout(third);
    }

    @Simulated
    void theDeadNodeMayBeTheFormerPrimary() throws IOException {
        start(Shape.ONE_SHARD);
        restartInTurnWithout(primary);
    }

    @Simulated
    void twoNodesWithFilesNeedNoWitness() throws IOException {
        start(Shape.WITNESS);
        restartInTurnWithout(third);
    }

    @Simulated
    void twoNodesWithoutFilesNeedNoWitness() throws IOException {
        start(Shape.WITNESS, IN_MEMORY);
        restartInTurnWithout(third);
    }

    @Simulated
    void aPrimaryWithUnacknowledgedWritesServesAgain() throws IOException {
        start(Shape.ONE_SHARD);
        lose(third);
        primary.host().cutTowards(replica.host());
        writers.burst(2);
        writers.stop();
        primary.kill(true);
        cluster.heal(primary);
        startAndServe(primary);
        assertThat(cluster.owner()).isSameAs(primary);
        requireAllWrites();
    }

    @Simulated
    void anExcludedReplicaDoesNotStandIn() throws IOException {
        start(Shape.ONE_SHARD);
        cluster.isolate(replica);
        awaitCounted(1);
        writers.writeToEachSlot();
        DurableCluster.fail(List.of(primary, third), true);
        primary.loseData();
        cluster.heal(replica);
        startAndWait();
    }

    /** One of two counted replicas is enough for a write. */
    @Simulated
    void aReplicaDoesNotStandInWhileTheDeadOneCounts() throws IOException {
        start(Shape.ONE_SHARD);
        cluster.isolate(replica);
        writers.writeToEachSlot();
        assertThat(primary.ask("INFO", "replication")).contains("write_quorum_replicas:2");
        DurableCluster.fail(List.of(primary, third), true);
        primary.loseData();
        cluster.heal(replica);
        startAndWait();
    }

    /** The files of an orderly shutdown count as intact. */
    @Simulated
    void aReplicaConfirmsNoWriteThatItsFinalSnapshotLacks() throws IOException, InterruptedException {
        start(Shape.ONE_SHARD, "--appendonly", "no", "--save", "3600 1");
        lose(third);
        replica.disk().syncMs(500);
        int index = Simulation.lines().size();
        Thread shutdown = Thread.startVirtualThread(replica::terminate);
        Simulation.awaitLogged("Saving the final RDB snapshot", index);
        Pause.ms(100);

        assertThat(primary.accepts("SET", "{b}late", "1")).isFalse();
        shutdown.join();
    }

    /** Neither the primary nor the witness can tell this start from one with the latest folder. */
    @Simulated
    void aWitnessDoesNotVouchForTheFolderOfAPrimary() throws IOException {
        start(Shape.WITNESS);
        DurableCluster.fail(cluster.nodes(), false);
        FolderCopy older = primary.copyFolder();
        cluster.startAllBut(List.of(replica));
        replica.start();
        cluster.awaitCountedReplicas();
        assertThat(cluster.owner()).isSameAs(primary);
        writers.writeToEachSlot();
        DurableCluster.fail(List.of(primary, replica), true);
        older.restore();
        startAndWait();
    }

    @Simulated
    void withoutAQuorumTheOtherReplicaVouchesForThePrimary() throws IOException {
        startWithoutQuorum(Shape.ONE_SHARD);
        DurableCluster.fail(List.of(primary, third), true);
        startAndServe(primary);
        requireAllWrites();
    }

    @Simulated
    void withoutAQuorumTheWitnessVouchesForThePrimary() throws IOException {
        startWithoutQuorum(Shape.WITNESS);
        replica.kill(true);
        cluster.awaitAbsenceOf(List.of(replica));
        writers.writeToEachSlot();
        // the primary adds pings to its replication log
        Pause.ms(11_000);
        primary.kill(true);
        startAndServe(primary);
        requireAllWrites();
    }

    @Simulated
    void withoutAQuorumTheWitnessDoesNotVouchForAnEmptyPrimary() throws IOException {
        startWithoutQuorum(Shape.WITNESS);
        replica.kill(true);
        cluster.awaitAbsenceOf(List.of(replica));
        primary.loseData();
        startAndWait();
    }

    @Simulated
    void withoutAQuorumAReplicaThatHasRestartedVouchesForNothing() throws IOException {
        startWithoutQuorum(Shape.ONE_SHARD);
        DurableCluster.fail(cluster.nodes(), true);
        primary.loseData();
        replica.loseData();
        replica.start();
        startAndWait();
    }

    private void startWithoutQuorum(Shape shape) throws IOException {
        start(shape, "--cluster-promise", "off");
        cluster.awaitEqualReplicas();
        Pause.ms(NODE_TIMEOUT_MS);
    }

    /** Restarts the primary, then its successor, and then the replica. */
    private void restartInTurnWithout(JvmNode dead) throws IOException {
        lose(dead);
        restart(cluster.owner(), false);
        restart(cluster.owner(), true);
        restart(cluster.running().stream().filter(node -> node != cluster.owner()).findFirst().orElseThrow(), false);
        requireAllWrites();
    }

    private void lose(JvmNode dead) {
        dead.kill(true);
        cluster.awaitAbsenceOf(List.of(dead));
        awaitCounted(1);
        writers.writeToEachSlot();
    }

    private void restart(JvmNode node, boolean withoutPower) throws IOException {
        node.kill(withoutPower);
        startAndServe(node);
        cluster.await("both nodes have the data", () -> cluster.running().stream().allMatch(JvmNode::isInSync));
        awaitCounted(1);
        writers.check();
    }

    private void awaitCounted(int replicas) {
        cluster.await(replicas + " replicas count",
                () -> cluster.owner().ask("INFO", "replication").contains("write_quorum_replicas:" + replicas));
    }

    private void startAndServe(JvmNode node) {
        node.start();
        long startNanos = System.nanoTime();
        writers.writeToEachSlot();
        assertThat(Duration.ofNanos(System.nanoTime() - startNanos)).isLessThan(RECOVERY);
    }

    private void startAndWait() throws IOException {
        primary.start();
        Pause.ms(2 * RECOVERY.toMillis());
        assertThat(cluster.running()).hasSize(2)
                .allSatisfy(node -> assertThat(node.ask("SET", "{b}early", "1")).matches("(CLUSTERDOWN|MOVED) .*"));
        assertThat(Reported.by(primary.port())).extracting(Reported::code).contains(ProblemCode.AWAITS_REPLICA.label());
        requireAllWrites();
    }

    private void requireAllWrites() throws IOException {
        cluster.startAllBut(List.of());
        writers.checkWholeCluster();
    }
}
