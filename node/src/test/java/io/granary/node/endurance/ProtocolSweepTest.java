package io.granary.node.endurance;

import io.granary.node.simulation.Swept;
import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/**
 * Whichever nodes fail at whichever moment of a protocol: when they have returned, the cluster heals and has all acknowledged writes. P1 to
 * P3 are the first primaries, R1 and R2 their replicas, and N is a node that comes or goes.
 */
class ProtocolSweepTest {

    private DurableCluster cluster;
    private DurableNode p1;
    private DurableNode r1;
    private KeyWriters writers;

    @BeforeEach
    void start() {
        cluster = new DurableCluster(Sweep.NODE_TIMEOUT_MS);
        p1 = cluster.p1;
        r1 = cluster.newReplica("R1", p1);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Swept(cases = 3)
    void slotMove() throws IOException {
        DurableNode r2 = cluster.newReplica("R2", cluster.p2);
        sweep(p1, r1, cluster.p2, r2)
                .step("the move begins", () -> cluster.beginsMoveTo(cluster.p2))
                .step("R1 has the deletions", () -> r1.ask("DBSIZE").equals("0"))
                .play();
    }

    /** The old primary goes on with a history of its own. P2 stands for the voters. */
    @Swept
    void failover() throws IOException {
        sweep(p1, r1, cluster.p2)
                .after(() -> cluster.cutOff(p1, true))
                .step("R1 is elected", () -> r1.view().isMine(DurableCluster.SLOT))
                .step("P1 is reachable", () -> {
                    cluster.cutOff(p1, false);
                    return true;
                })
                .play();
    }

    @Swept
    void plannedFailover() throws IOException {
        sweep(p1, r1, cluster.p2)
                .step("the failover begins", () -> r1.accepts("CLUSTER", "FAILOVER"))
                .step("R1 is elected", () -> r1.view().isMine(DurableCluster.SLOT))
                .play();
    }

    @Swept
    void fullSync() throws IOException {
        Sweep sweep = sweep(p1, r1);
        r1.fail(false);
        writers.overflowBacklog();
        sweep.after(r1::start)
                .step("R1 has the data", r1::isInSync)
                .step("the full sync is over", () -> hasRewritten(r1) && p1.ask("INFO", "stats").contains("sync_full:2"))
                .play();
    }

    @Swept
    void rewrite() throws IOException {
        sweep(p1, r1)
                .step("P1 begins to rewrite", () -> p1.ask("BGREWRITEAOF").contains("started"))
                .step("R1 begins to rewrite", () -> r1.ask("BGREWRITEAOF").contains("started"))
                .step("both have rewritten", () -> hasRewritten(p1) && hasRewritten(r1))
                .play();
    }

    @Swept
    void addingAReplica() throws IOException {
        DurableNode added = cluster.newNode("N");
        sweep(p1, r1, added)
                .repeatedStep("all know N", () -> cluster.joins(added))
                .repeatedStep("N is a replica", () -> cluster.follows(added, p1))
                .step("N has the data", () -> !added.view().myself().isPrimary() && added.isInSync() && hasRewritten(added))
                .play();
    }

    /** Its first slot makes the new primary a voter. */
    @Swept
    void addingAPrimary() throws IOException {
        DurableNode added = cluster.newNode("N");
        sweep(p1, added)
                .repeatedStep("all know N", () -> cluster.joins(added))
                .repeatedStep("N has a slot", () -> cluster.movesTo(added))
                .play();
    }

    /** A primary that gives its last slot away becomes a replica, so this also removes a replica. */
    @Swept
    void removingANode() throws IOException {
        DurableNode removed = cluster.newMember("N");
        Sweep sweep = sweep(removed, p1);
        cluster.await("N has a slot", () -> cluster.movesTo(removed));
        sweep.repeatedStep("the slot is back", () -> !cluster.isMember(removed) || cluster.movesTo(p1))
                .repeatedStep("N has no slot", () -> cluster.stepsDown(removed, p1))
                .repeatedStep("all forget N", () -> cluster.forgets(removed))
                .repeatedStep("N is reset", () -> removed.view().nodes().size() == 1 || removed.accepts("CLUSTER", "RESET", "SOFT"))
                .play();
    }

    private Sweep sweep(DurableNode... parties) throws IOException {
        cluster.awaitCountedReplicas();
        cluster.await("R1 has its files", () -> hasRewritten(r1));
        writers = new KeyWriters(cluster);
        return new Sweep(cluster, writers, parties);
    }

    private static boolean hasRewritten(DurableNode node) {
        String info = node.ask("INFO", "persistence");
        return info.contains("aof_rewrite_in_progress:0") && info.contains("aof_rewrite_scheduled:0");
    }
}
