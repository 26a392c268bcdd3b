package io.granary.node;

import static io.granary.node.problem.ProblemCode.AOF_FAILED;
import static io.granary.node.problem.ProblemCode.DISK_STALLED;
import static io.granary.node.problem.ProblemCode.FILES_SCARCE;
import static io.granary.node.problem.ProblemCode.LOADING;
import static io.granary.node.problem.ProblemCode.NODES_FILE_FAILED;
import static io.granary.node.problem.ProblemCode.PAUSED;
import static io.granary.node.problem.ProblemCode.SAVE_FAILED;
import static io.granary.node.problem.ProblemCode.SLOT_OPEN;

import io.granary.node.cluster.Cluster;
import io.granary.node.cluster.DiskWatch;
import io.granary.node.cluster.Succession;
import io.granary.node.config.Configuration;
import io.granary.node.formation.PrimarySpread;
import io.granary.node.network.EventLoops;
import io.granary.node.network.WaitProbe;
import io.granary.node.problem.Effect;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.Problems;
import io.granary.node.replication.Replication;
import java.util.Set;
import java.util.function.Supplier;

/** The parts that order planned failovers without an operator. */
record Roles(Succession succession, DiskWatch diskWatch, PrimarySpread spread) {

    private static final Set<ProblemCode> AGAINST_FAILOVER =
            Set.of(LOADING, PAUSED, FILES_SCARCE, SLOT_OPEN, AOF_FAILED, SAVE_FAILED, DISK_STALLED, NODES_FILE_FAILED);

    static Roles of(Parts node, Supplier<EventLoops> loops, Supplier<Problems> problems) {
        Foundation base = node.base();
        Configuration configuration = base.configuration();
        Cluster cluster = node.peers().cluster();
        Succession succession = new Succession(
                node.peers()::view, node.copies().replicas(), node.peers().nodes(), configuration.text("cluster-preferred-zone"),
                base.clock(), base.log());
        DiskWatch diskWatch = new DiskWatch(
                cluster, succession, node.copies().appendOnlyFile()::diskWaitMs, () -> new WaitProbe(loops.get(), base.clock()),
                configuration.number("cluster-node-timeout"), base.condition(), base.clock(), base.log(), base.threads());
        PrimarySpread.OwnState own = new PrimarySpread.OwnState(
                () -> isWell(problems.get()) && isReady(node), diskWatch::hangs, base.condition()::diskStallMs,
                node.storage().keyspace()::usedMemory);
        return new Roles(succession, diskWatch, new PrimarySpread(
                cluster, own, node.peers().nodes(), configuration, base.surroundings().disk(), base.clock(), base.log(), base.threads()));
    }

    private static boolean isWell(Problems problems) {
        return problems.now().stream().map(Problems.Open::problem)
                .noneMatch(problem -> AGAINST_FAILOVER.contains(problem.code()) && problem.effect() != Effect.NONE);
    }

    /**
     * A failover ends the slot moves of a primary. A replica that is not in sync would make its primary pause the writes in vain, and one
     * that still warms up would be slow.
     */
    private static boolean isReady(Parts node) {
        Replication replication = node.copies().replication();
        if (!replication.isReplica()) {
            return !node.moves().migrations().isUrgent();
        }
        return replication.state().connected() && !node.base().condition().warmingUp()
                && (!replication.knowsInSyncSet() || replication.isInSyncSet());
    }

    /** Only in cluster mode. */
    void start(RegularTasks tasks) {
        diskWatch.start();
        tasks.every(PrimarySpread.PERIOD_MS, "the spreading of primaries", spread::tick);
    }

    void close() {
        diskWatch.close();
        spread.close();
    }
}
