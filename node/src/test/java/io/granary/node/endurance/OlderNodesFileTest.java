package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.simulation.Simulated;
import io.granary.node.trial.FolderCopy;
import io.granary.node.trial.JvmNode;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

/** A node starts from a folder that is older than its slots or its role. At first, P1 has the slot of the tag {b}. */
@Tag("system")
class OlderNodesFileTest {
    private static final int NODE_TIMEOUT_MS = 3000;

    private DurableCluster cluster;
    private JvmNode r1;

    @BeforeEach
    void start() {
        cluster = new DurableCluster(NODE_TIMEOUT_MS);
        r1 = cluster.newReplica("R1", cluster.p1);
        write("old");
    }

    @AfterEach
    void stop() {
        cluster.close();
        DurableCluster.requireNoLoggedFault();
    }

    @Simulated
    void aSourceForgetsThatItHasGivenASlotAway() {
        FolderCopy snapshot = snapshot(cluster.p1, r1);
        moveTo(cluster.p2);
        requireThatAWriteOutlasts(cluster.p1, snapshot);
    }

    @Simulated
    void aTargetForgetsASlot() {
        FolderCopy snapshot = snapshot(cluster.p2, cluster.newReplica("R2", cluster.p2));
        moveTo(cluster.p2);
        requireThatAWriteOutlasts(cluster.p2, snapshot);
    }

    @Simulated
    void aTargetForgetsItsOnlySlotAndItsReplica() {
        JvmNode p4 = cluster.newMember("P4");
        FolderCopy snapshot = snapshot(p4);
        moveTo(p4);
        cluster.newReplica("R4", p4);
        requireThatAWriteOutlasts(p4, snapshot);
    }

    @Simulated
    void aPrimaryForgetsItsElection() {
        FolderCopy snapshot = snapshot(r1);
        promote(r1);
        requireThatAWriteOutlasts(r1, snapshot);
    }

    @Simulated
    void aPrimaryForgetsThatItHasLeftAShardWithMoreData() {
        JvmNode mover = cluster.newReplica("R2", cluster.p2);
        cluster.awaitCountedReplicas();
        assertThat(cluster.p2.ask("SET", "{c}", "x".repeat(10_000))).isEqualTo("OK");
        FolderCopy snapshot = snapshot(mover);
        cluster.await("R2 follows P1", () -> cluster.follows(mover, cluster.p1));
        promote(mover);
        requireThatAWriteOutlasts(mover, snapshot);
    }

    /** The replicas are down meanwhile, so that none takes over. */
    private FolderCopy snapshot(JvmNode node, JvmNode... replicas) {
        cluster.awaitCountedReplicas();
        List.of(replicas).forEach(JvmNode::terminate);
        node.terminate();
        FolderCopy snapshot = node.copyFolder();
        cluster.startAllBut(List.of());
        cluster.awaitCountedReplicas();
        return snapshot;
    }

    private void moveTo(JvmNode target) {
        cluster.await("the slot has moved", () -> cluster.movesTo(target));
    }

    private void promote(JvmNode replica) {
        cluster.awaitCountedReplicas();
        assertThat(replica.ask("CLUSTER", "FAILOVER")).isEqualTo("OK");
        cluster.await(replica + " leads", () -> replica.view().isMine(DurableCluster.SLOT));
    }

    private void requireThatAWriteOutlasts(JvmNode node, FolderCopy snapshot) {
        write("new");
        node.kill(true);
        snapshot.restore();
        node.start();

        assertThat(owner().ask("GET", "{b}")).isEqualTo("new");
        cluster.awaitEqualReplicas();
    }

    private void write(String value) {
        assertThat(owner().ask("SET", "{b}", value)).isEqualTo("OK");
    }

    private JvmNode owner() {
        cluster.awaitCountedReplicas();
        return cluster.running().stream().filter(node -> node.view().isMine(DurableCluster.SLOT)).findFirst().orElseThrow();
    }
}
