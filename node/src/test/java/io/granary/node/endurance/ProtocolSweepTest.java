package io.granary.node.endurance;

import io.granary.node.simulation.Simulation;
import io.granary.node.simulation.Swept;
import io.granary.node.simulation.Threshold;
import io.granary.node.trial.JvmNode;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

/**
 * Whichever nodes fail at whichever moment of a protocol: when they have returned, the cluster heals and has all acknowledged writes. P1 to
 * P3 are the first primaries, R1 and R2 their replicas, and N is a node that comes or goes. With an even seed, P1, R1 and P2
 * are named voters.
 */
class ProtocolSweepTest {

    private DurableCluster cluster;
    private JvmNode p1;
    private JvmNode r1;
    private KeyWriters writers;

    private void start(String... directives) {
        cluster = new DurableCluster(Sweep.NODE_TIMEOUT_MS, directives);
        p1 = cluster.p1;
        r1 = cluster.newReplica("R1", p1);
        if (VoterChanges.areNamed(Simulation.seed() % 2 == 0)) {
            cluster.await("the voters are named", () -> p1.setsVoters(List.of(p1, r1, cluster.p2)));
        }
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Swept(cases = 3)
    void slotMove() throws IOException {
        start();
        JvmNode r2 = cluster.newReplica("R2", cluster.p2);
        sweep(p1, r1, cluster.p2, r2)
                .step("the move begins", () -> cluster.beginsMoveTo(cluster.p2))
                .step("R1 has the deletions", () -> r1.ask("DBSIZE").equals("0"))
                .play();
    }

    /** The target needs a new epoch. Clients must find each key also before the operator goes on. */
    @Swept(cases = 2)
    @Tag("system")
    void moveKeyByKey() throws IOException {
        start();
        JvmNode r2 = cluster.newReplica("R2", cluster.p2);
        p1.ask("CLUSTER", "BUMPEPOCH");
        KeyByKeyMove move = new KeyByKeyMove(cluster, p1, cluster.p2);
        sweep(p1, r1, cluster.p2, r2)
                .step("the slot is open", move::opens)
                .step("some keys have moved", () -> move.moves(10))
                .repeatedStep("no key is hidden", writers::findsEachKey)
                .repeatedStep("the move ends", move::ends)
                .play();
    }

    /** The old primary goes on with a history of its own. P2 stands for the voters. */
    @Swept
    void failover() throws IOException {
        start();
        sweep(p1, r1, cluster.p2)
                .after(() -> cluster.isolate(p1))
                .step("R1 is elected", () -> r1.view().isMine(DurableCluster.SLOT))
                .step("P1 is reachable", () -> {
                    cluster.heal(p1);
                    return true;
                })
                .play();
    }

    @Swept
    @Tag("system")
    void plannedFailover() throws IOException {
        start();
        sweep(p1, r1, cluster.p2)
                .step("the failover begins", () -> r1.accepts("CLUSTER", "FAILOVER"))
                .step("R1 is elected", () -> r1.view().isMine(DurableCluster.SLOT))
                .play();
    }

    /** P3 is cut off with R1, so P2 is the only other voter that knows of the exclusion. */
    @Swept(cases = 2)
    @Tag("system")
    void exclusion() throws IOException {
        start("--cluster-require-full-coverage", "no");
        sweep(p1, r1, cluster.p2)
                .after(() -> cluster.isolate(r1, cluster.p3))
                .step("P1 goes on alone", p1::writesAlone)
                .step("P1 has acknowledged writes", () -> {
                    writers.burst(2);
                    return true;
                })
                .step("all are reachable", this::heals)
                .play();
    }

    /** P1 has asked the voters for a new epoch in vain, and reaches them again at the moment when R1 asks for their votes. */
    @Swept
    @Tag("system")
    void exclusionAgainstElection() throws IOException {
        start();
        sweep(p1, r1, cluster.p2)
                .after(() -> cluster.isolate(p1))
                .step("P1 reaches the voters", () -> {
                    Simulation.awaitLogged("Start of election", Simulation.lines().size());
                    cluster.heal(cluster.p2);
                    cluster.heal(cluster.p3);
                    return true;
                })
                .step("one side has won", () -> r1.view().isMine(DurableCluster.SLOT) || p1.writesAlone())
                .step("all are reachable", this::heals)
                .play();
    }

    @Swept
    @Tag("system")
    void fullSync() throws IOException {
        start();
        Sweep sweep = sweep(p1, r1);
        r1.kill(false);
        writers.overflowBacklog();
        sweep.after(r1::start)
                .step("R1 has the data", r1::isInSync)
                .step("the full sync is over", () -> hasRewritten(r1) && p1.ask("INFO", "stats").contains("sync_full:2"))
                .play();
    }

    /** R1 has all acknowledged writes when it deletes its data to load a file. */
    @Swept
    @Tag("system")
    void fullSyncThroughAFile() throws IOException {
        start(LoadingReplicaTest.throughAFile());
        repeatFullSync(sweep(p1, r1));
    }

    /** The copies of the snapshot and the log wait on disk. */
    @Swept
    @Tag("system")
    void fullSyncThroughSpools() throws IOException {
        List<Threshold> thresholds = List.of(Threshold.SPOOLING, Threshold.SPOOL_BATCH, Threshold.SPOOL_FETCH, Threshold.SPOOL_FILE);
        Simulation.lower(thresholds);
        start();
        JvmNode second = cluster.newReplica("N", p1);
        sweep(p1, r1, second)
                .step("the snapshots are slow", () -> p1.accepts("CONFIG", "SET", "rdb-key-save-delay", "6000"))
                .step("R1 loses its history", () -> r1.accepts("DEBUG", "CHANGE-REPL-ID"))
                .step("R1 connects again", () -> r1.ask("CLIENT", "KILL", "TYPE", "master").equals("1"))
                .step("the snapshot runs", () -> !p1.ask("INFO", "persistence").contains("current_save_keys_processed:0"))
                .step("the log grows", () -> p1.accepts("SET", "{b}large", "x".repeat(100_000)))
                .step("the spools have several files", () -> thresholds.stream().allMatch(Simulation::hasCrossed))
                .step("R1 has the data", () -> r1.isInSync() && hasRewritten(r1))
                .play();
    }

    /** Without files, only one node of the shard may fail. */
    @Swept
    @Tag("system")
    void fullSyncThroughAFileWithoutPersistence() throws IOException {
        start(LoadingReplicaTest.throughAFile("--appendonly", "no"));
        repeatFullSync(sweep(p1, r1).ofSingleNodes());
    }

    private void repeatFullSync(Sweep sweep) throws IOException {
        cluster.await("the snapshot is not small", () -> p1.accepts("SET", "{b}large", "x".repeat(2000)));
        // so the steps before and after each sync are different moments
        r1.disk().syncMs(1);
        sweep.after(() -> LoadingReplicaTest.forceFullSync(p1))
                .step("the full sync begins", () -> p1.ask("INFO", "stats").contains("sync_full:2"))
                .step("R1 has the data", () -> r1.isInSync() && hasRewritten(r1))
                .play();
    }

    @Swept
    @Tag("system")
    void rewrite() throws IOException {
        start();
        sweep(p1, r1)
                .step("P1 begins to rewrite", () -> p1.ask("BGREWRITEAOF").contains("started"))
                .step("R1 begins to rewrite", () -> r1.ask("BGREWRITEAOF").contains("started"))
                .step("both have rewritten", () -> hasRewritten(p1) && hasRewritten(r1))
                .play();
    }

    @Swept
    @Tag("system")
    void addingAReplica() throws IOException {
        start();
        JvmNode added = cluster.newNode("N");
        sweep(p1, r1, added)
                .repeatedStep("all know N", () -> cluster.joins(added))
                .repeatedStep("N is a replica", () -> cluster.follows(added, p1))
                .step("N has the data", () -> !added.view().myself().isPrimary() && added.isInSync() && hasRewritten(added))
                .play();
    }

    /** R1 brings files with the data of P1 into the shard of P2, where it is the only replica. */
    @Swept
    @Tag("system")
    void changingTheShard() throws IOException {
        start();
        Sweep sweep = sweep(cluster.p2, r1);
        cluster.await("P2 has the slot", () -> cluster.movesTo(cluster.p2));
        sweep.repeatedStep("R1 follows P2", () -> cluster.follows(r1, cluster.p2))
                .step("R1 counts", () -> cluster.p2.ask("INFO", "replication").contains("write_quorum_replicas:1") && hasRewritten(r1))
                .play();
    }

    /** Its first slot makes the new primary a voter. */
    @Swept
    @Tag("system")
    void addingAPrimary() throws IOException {
        start();
        JvmNode added = cluster.newNode("N");
        sweep(p1, added)
                .repeatedStep("all know N", () -> cluster.joins(added))
                .repeatedStep("N has a slot", () -> cluster.movesTo(added))
                .play();
    }

    /** A primary that gives its last slot away becomes a replica, so this also removes a replica. */
    @Swept
    @Tag("system")
    void removingANode() throws IOException {
        start();
        JvmNode removed = cluster.newMember("N");
        Sweep sweep = sweep(removed, p1);
        cluster.await("N has a slot", () -> cluster.movesTo(removed));
        sweep.repeatedStep("the slot is back", () -> !cluster.isMember(removed) || cluster.movesTo(p1))
                .repeatedStep("N has no slot", () -> cluster.stepsDown(removed, p1))
                .repeatedStep("all forget N", () -> cluster.forgets(removed))
                .repeatedStep("N is reset", () -> removed.view().nodes().size() == 1 || removed.accepts("CLUSTER", "RESET", "SOFT"))
                .play();
    }

    private Sweep sweep(JvmNode... parties) throws IOException {
        cluster.awaitCountedReplicas();
        cluster.await("R1 has its files", () -> hasRewritten(r1));
        writers = new KeyWriters(cluster);
        return new Sweep(cluster, writers, parties);
    }

    private boolean heals() {
        cluster.heal();
        return true;
    }

    private static boolean hasRewritten(JvmNode node) {
        String info = node.ask("INFO", "persistence");
        return info.contains("aof_rewrite_in_progress:0") && info.contains("aof_rewrite_scheduled:0");
    }
}
