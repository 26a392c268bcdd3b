package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.trial.FolderCopy;
import io.granary.node.trial.JvmNode;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

/** No node gives up a later history for an earlier one without an operator. P1 has the slot of the tag {b}. */
@Tag("system")
class OlderFolderTest {
    private static final int NODE_TIMEOUT_MS = 3000;
    /** Longer than any wait of a cluster without a write quorum. */
    private static final int LONG_MS = 70_000;

    private DurableCluster cluster;
    private JvmNode p1;

    private void start(String... directives) {
        cluster = new DurableCluster(NODE_TIMEOUT_MS, directives);
        p1 = cluster.p1;
    }

    /** Returns the replica of P1. */
    private JvmNode startWithReplica() {
        start();
        JvmNode replica = cluster.newReplica("R1", p1);
        write("old");
        return replica;
    }

    @AfterEach
    void stop() {
        cluster.close();
        DurableCluster.requireNoLoggedFault();
    }

    @Simulated
    void aPrimaryWithoutDataWaitsForAMachineThatBoots() {
        JvmNode r1 = startWithReplica();
        r1.kill(true);
        p1.loseData();
        p1.start();
        r1.host().boot();

        requireNoService(LONG_MS);

        r1.start();
        requireValue("old");
    }

    /** After a crash, the files of a new replica count only if its nodes file says that the first sync is over. */
    @Simulated(seeds = 3)
    void aPrimaryWithoutDataFollowsAReplicaThatCrashedJustAfterItsFirstConfirmation() throws IOException {
        start("--repl-diskless-sync-delay", "0");
        JvmNode r1 = cluster.newMember("R1");
        try (Connection client = Connection.to(p1.port())) {
            assertThat(client.ask("SET", "{b}", "old").text()).isEqualTo("OK");
            assertThat(cluster.follows(r1, p1)).isTrue();
            assertThat(client.ask("WAITAOF", "1", "1", "0").items().getLast()).isEqualTo(new Frame.IntegerFrame(1));
        }

        r1.kill(true);
        p1.loseData();
        cluster.startAllBut(List.of());

        requireValue("old");
    }

    @Simulated
    void aPrimaryFromASnapshotFollowsItsRunningReplica() {
        FolderCopy snapshot = coldSnapshot(startWithReplica());
        write("new");

        setBack(snapshot);

        requireValue("new");
    }

    @Simulated
    void aPrimaryFromASnapshotWaitsForItsAbsentReplica() {
        JvmNode r1 = startWithReplica();
        FolderCopy snapshot = coldSnapshot(r1);
        write("new");
        r1.terminate();

        setBack(snapshot);
        requireNoService(3 * NODE_TIMEOUT_MS);
        // files that it saves meanwhile are no later ones
        p1.terminate();
        p1.start();

        r1.start();
        requireValue("new");
    }

    @Simulated
    void anOperatorGivesUpTheAbsentReplica() {
        JvmNode r1 = startWithReplica();
        FolderCopy snapshot = coldSnapshot(r1);
        write("new");
        r1.kill(true);
        setBack(snapshot);
        requireNoService(NODE_TIMEOUT_MS);

        cluster.await("R1 is forgotten", () -> cluster.forgets(r1));

        requireValue("old");
    }

    @Simulated
    void aPrimaryWaitsForAReplicaThatItsSnapshotDoesNotKnow() {
        start();
        write("old");
        FolderCopy snapshot = coldSnapshot();
        JvmNode r1 = cluster.newReplica("R1", p1);
        write("new");
        r1.kill(true);

        setBack(snapshot);
        requireNoService(3 * NODE_TIMEOUT_MS);

        r1.start();
        requireValue("new");
    }

    @Simulated
    void aPrimaryThatHasShutDownWaitsForNoNodeOfAnotherShard() {
        JvmNode r1 = startWithReplica();
        JvmNode r2 = cluster.newReplica("R2", cluster.p2);
        write("new");
        List.of(r1, p1, r2).forEach(JvmNode::terminate);

        cluster.startAllBut(List.of(r2));

        cluster.await("P1 serves", () -> p1.ask("GET", "{b}").equals("new"));
    }

    /** A node that has restarted before it joined has a branch of its own. Its replica still has the keys when their slot has left. */
    @Simulated
    void theReplicaOfADrainedPrimaryCopiesItsNewShard() {
        start();
        JvmNode p4 = cluster.newNode("P4");
        p4.kill();
        p4.start();
        cluster.await("P4 joins", () -> cluster.joins(p4));
        JvmNode r4 = cluster.newReplica("R4", p4);
        write("old");
        cluster.await("P4 has the slot", () -> cluster.movesTo(p4));

        cluster.await("P1 has the slot", () -> p1.view().isMine(DurableCluster.SLOT) || cluster.movesTo(p1));

        cluster.await("R4 has the data of P1", () -> p1.id().equals(r4.view().myself().primary()) && cluster.isWhole());
    }

    /** A primary without slots does not wait for its replica, whose log is longer only by pings. */
    @Simulated
    void aPrimaryWithoutSlotsTakesItsReplicaBack() {
        start("--repl-ping-replica-period", "1");
        JvmNode p4 = cluster.newMember("P4");
        cluster.newReplica("R4", p4);
        cluster.awaitWhole();
        p4.kill();
        FolderCopy snapshot = p4.copyFolder();
        p4.start();
        Pause.ms(NODE_TIMEOUT_MS);

        p4.kill();
        snapshot.restore();
        p4.start();

        Pause.ms(NODE_TIMEOUT_MS);
        cluster.awaitWhole();
    }

    @Simulated
    void aSnapshotFromBeforeThePromiseReplacesNothing() {
        start("--cluster-promise", "off");
        JvmNode r1 = cluster.newReplica("R1", p1);
        cluster.await("P1 takes a write", () -> cluster.isWhole() && p1.accepts("SET", "{b}", "old"));
        // a replica refuses to shut down while it writes its first append-only file
        Pause.ms(NODE_TIMEOUT_MS);
        FolderCopy snapshot = coldSnapshot(r1);
        cluster.nodes().forEach(node -> assertThat(node.accepts("CLUSTER", "PROMISE", "ON")).isTrue());
        write("new");
        p1.kill(true);
        r1.terminate();
        r1.start();

        setBack(snapshot);

        requireValue("new");
    }

    /** The shard has lost all data since the snapshot, so its later history is the shorter one. */
    @Simulated
    void aLongerHistoryOfAnEarlierEpochDoesNotCountAsMore() {
        JvmNode r1 = startWithReplica();
        write("old".repeat(10_000));
        FolderCopy snapshot = coldSnapshot(r1);
        r1.loseData();
        assertThat(p1.accepts("SET", "{b}", "alone")).isTrue();
        p1.loseData();
        cluster.startAllBut(List.of());
        write("new");

        setBack(snapshot);

        requireValue("new");
    }

    @Simulated
    void aRestartedReplicaWaitsForASiblingThatMayHaveMore() {
        JvmNode r1 = startWithReplica();
        JvmNode sibling = cluster.newReplica("R1b", p1);
        cluster.awaitCountedReplicas();
        r1.kill(true);
        assertThat(p1.accepts("SET", "{b}", "new")).isTrue();
        sibling.kill();
        p1.loseData();

        cluster.startAllBut(List.of(sibling));
        requireNoService(LONG_MS / 2);

        sibling.start();
        requireValue("new");
    }

    /** Shuts the shard down, copies the folder of P1, and starts the shard again. */
    private FolderCopy coldSnapshot(JvmNode... replicas) {
        List.of(replicas).forEach(JvmNode::terminate);
        p1.terminate();
        FolderCopy snapshot = p1.copyFolder();
        cluster.startAllBut(List.of());
        cluster.awaitWhole();
        return snapshot;
    }

    private void setBack(FolderCopy snapshot) {
        p1.kill(true);
        snapshot.restore();
        p1.start();
    }

    private void write(String value) {
        cluster.awaitCountedReplicas();
        assertThat(p1.ask("SET", "{b}", value)).isEqualTo("OK");
    }

    private void requireNoService(int afterMs) {
        Pause.ms(afterMs);
        cluster.running().forEach(node -> assertThat(node.ask("GET", "{b}")).as("%s", node).matches("(CLUSTERDOWN|MOVED) .*"));
    }

    private void requireValue(String value) {
        cluster.awaitCountedReplicas();
        assertThat(cluster.running()).filteredOn(node -> node.view().isMine(DurableCluster.SLOT))
                .extracting(node -> node.ask("GET", "{b}")).containsExactly(value);
        cluster.awaitEqualReplicas();
    }
}
