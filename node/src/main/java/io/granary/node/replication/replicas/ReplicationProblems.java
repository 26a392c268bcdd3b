package io.granary.node.replication.replicas;

import io.granary.gossip.ClusterView;
import io.granary.gossip.InSyncState;
import io.granary.gossip.NodeView;
import io.granary.gossip.ReplicationMode;
import io.granary.node.client.ReplyGate;
import io.granary.node.config.Configuration;
import io.granary.node.config.LongSetting;
import io.granary.node.network.PeerRefusal;
import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.ProblemReport;
import io.granary.node.problem.ProblemSource;
import io.granary.node.problem.WayOut;
import io.granary.node.replication.ReplicaMetrics;
import io.granary.node.replication.Replication;
import io.granary.node.replication.ReplicationLog;
import io.granary.node.replication.replicas.ReplicaFitness.Objection;
import io.granary.node.system.HumanBytes;
import io.granary.slots.Slot;
import io.granary.slots.keyspace.Keyspace;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Reports the problems between this node and its primary or its replicas. */
public final class ReplicationProblems implements ProblemSource {

    private static final String FEWER_COPIES = "accept writes with fewer copies";

    private final ReplyGate gate;
    private final ReplicationLog history;
    private final Supplier<@Nullable ClusterView> cluster;
    private final Replication replication;
    private final Replicas replicas;
    private final BooleanSupplier linearizable;
    private final Keyspace keyspace;
    private final LongSetting replicasWanted;
    private final LongSetting backlogBytes;
    private final LongSetting maxmemory;

    /**
     * @param cluster supplies null outside a cluster
     * @param linearizable whether reads need a confirmation now
     */
    public ReplicationProblems(
            Replication replication, Replicas replicas, ReplyGate gate, Supplier<@Nullable ClusterView> cluster,
            BooleanSupplier linearizable, Keyspace keyspace, Configuration configuration) {
        this.replication = replication;
        this.replicas = replicas;
        this.gate = gate;
        this.cluster = cluster;
        this.linearizable = linearizable;
        this.keyspace = keyspace;
        history = replicas.history();
        replicasWanted = configuration.number("min-replicas-to-write");
        backlogBytes = configuration.number("repl-backlog-size");
        maxmemory = configuration.number("maxmemory");
    }

    @Override
    public void report(ProblemReport report) {
        ReplicaMetrics own = ReplicaMetrics.of(replication);
        ClusterView view = cluster.get();
        // a node that has not joined a cluster yet needs no replica
        if (own == null && (view == null || view.size() > 0)) {
            refusedWrites(report, view);
        } else if (own != null && !own.linkUp()) {
            String reason = !own.downReason().isEmpty()
                    ? ": " + own.downReason() : own.sync() != null ? " yet: a full sync is running" : "";
            report.add(Problem.of(ProblemCode.REPLICA_LINK, Effect.AT_RISK, "has no link to its primary" + reason)
                    .with(List.of(own.primaryHost() + ":" + own.primaryPort())).fact("syncing", own.sync() == null ? 0 : 1)
                    .fact("forgotten", own.refusal() == PeerRefusal.LATER_WRITES ? 1 : 0));
        }
        replicas.tooSlow().forEach((name, bytes) -> slow(report, name, bytes));
        replicas.links().forEach(link -> small(report, link));
        replicas.links().stream().filter(ReplicaLink::slowsWriters).forEach(link -> throttled(report, link));
    }

    private void refusedWrites(ProblemReport report, @Nullable ClusterView view) {
        // a restarted primary that waits for its replicas has no quorum yet, and reports that wait
        if (view != null && replication.inSync().mandate().leads()) {
            quorum(report, view);
        }
        if (replicas.good() < replicasWanted.value()) {
            report.addForOwnSlots(Problem.of(ProblemCode.TOO_FEW_REPLICAS, Effect.NO_WRITES, "refuses writes, because "
                    + replicas.good() + " of its replicas are in sync, and min-replicas-to-write is " + replicasWanted.value())
                    .fact("in-sync", replicas.good()).endedBy(view == null ? null : withFewerCopies(view)));
        }
    }

    /** The way out if fewer replicas run than {@code min-replicas-to-write}; null if the others only have to catch up. */
    private @Nullable WayOut withFewerCopies(ClusterView view) {
        NodeView me = view.myself();
        Map<Boolean, List<NodeView>> byAbsence = view.nodes().stream()
                .filter(node -> !node.id().equals(me.id()) && node.shard().equals(me.shard()))
                .collect(Collectors.groupingBy(node -> node.isUnreachable() || !node.linked()));
        int running = byAbsence.getOrDefault(false, List.of()).size();
        return running >= replicasWanted.value() ? null : new WayOut(me, byAbsence.getOrDefault(true, List.of()), FEWER_COPIES, "call",
                "CONFIG SET min-replicas-to-write " + running + " --only-node " + me.address());
    }

    /** Null if no replica is silent, or if the primary would need a new replica in another zone afterwards. */
    private @Nullable WayOut withoutReplicas(ClusterView view, List<String> silent) {
        if (silent.isEmpty() || replicas.quorum().countsOtherZones()) {
            return null;
        }
        WayOut lower = withFewerCopies(view);
        return lower != null ? lower : WayOut.removing(
                view.myself(), view.nodes().stream().filter(node -> silent.contains(node.address())).toList(), FEWER_COPIES);
    }

    private void quorum(ProblemReport report, ClusterView view) {
        WriteQuorumGate.Shortfall shortfall = replicas.quorum().shortfall();
        if (shortfall != null) {
            List<String> silent = shortfall.silent();
            String reason = silent.isEmpty() ? reasonWithoutSilentReplica()
                    : String.join(" and ", silent) + (silent.size() == 1 ? " does" : " do") + " not confirm them";
            boolean unreadable = refusesAllReads();
            String reads = unreadable ? " and reads"
                    : shortfall.unconfirmed() && linearizable.getAsBoolean() ? " and the reads of slots with an unconfirmed write" : "";
            (shortfall.refusing() ? report : report.ifLasting()).addForOwnSlots(Problem.of(
                    ProblemCode.NO_QUORUM, unreadable ? Effect.NO_SERVICE : Effect.NO_WRITES,
                    "refuses writes" + reads + ", because " + reason + " (cluster-promise)").with(silent)
                    .endedBy(withoutReplicas(view, silent)));
        } else if (replicas.quorum().isActive() && !replicas.quorum().delaysReplies()) {
            oneCopy(report, view);
        }
    }

    private String reasonWithoutSilentReplica() {
        InSyncState inSync = replication.inSync();
        if (inSync.latest() != null && inSync.mandate().stored() == null) {
            return "the voters have not stored its in-sync set";
        }
        return replicas.quorum().countsOtherZones() ? "no replica in another availability zone can confirm them"
                : "too few replicas have confirmed them";
    }

    /** A shard without any replica is assumed to be intentional. Redis and Valkey members are a problem of their own. */
    private static void oneCopy(ProblemReport report, ClusterView view) {
        List<String> uncounted = view.replicasOf(view.myself().id()).stream()
                .filter(replica -> replica.replicationMode() != ReplicationMode.FOREIGN).map(NodeView::address).toList();
        if (uncounted.isEmpty() || view.ownedBy(view.myself()).isEmpty()) {
            return;
        }
        report.ifLasting().addForOwnSlots(Problem.of(ProblemCode.ONE_COPY, Effect.AT_RISK, "has the only copy of new writes, because "
                + String.join(" and ", uncounted) + (uncounted.size() == 1 ? " does" : " do") + " not count for the write quorum")
                .with(uncounted));
    }

    /** A linearizable read needs the last change of its slot on the disk and at the replicas. */
    public boolean refusesAllReads() {
        return linearizable.getAsBoolean() && !isAnySlotConfirmed();
    }

    /** Without a connected replica, no part of the log is confirmed, however old it is. */
    private boolean isAnySlotConfirmed() {
        return history.active() ? IntStream.range(0, Slot.COUNT).anyMatch(slot -> gate.isSafe(history.endOf(slot)))
                : !gate.awaitsFirstReplica();
    }

    private void slow(ProblemReport report, String replica, long waitingBytes) {
        boolean online = replicas.links().stream().anyMatch(link -> link.isOnline() && link.name().equals(replica));
        report.add(Problem.of(ProblemCode.REPLICA_SLOW, online ? Effect.NONE : Effect.AT_RISK,
                        "repeats the full sync of " + replica + ", because clients write faster than this replica receives")
                .with(List.of(replica)).fact("waiting-bytes", waitingBytes).fact("backlog-bytes", backlogBytes.value()));
    }

    private void throttled(ProblemReport report, ReplicaLink replica) {
        report.ifLasting().add(Problem.of(ProblemCode.WRITES_THROTTLED, Effect.NONE,
                "slows its writers down, because " + replica.name() + " does not keep up with them (repl-throttle-lag)")
                .with(List.of(replica.name())).fact("behind-bytes", history.offset() - replica.ackedOffset()));
    }

    private void small(ProblemReport report, ReplicaLink replica) {
        long limit = replica.maxMemory();
        if (limit == 0) {
            return;
        }
        long used = keyspace.usedMemory();
        long needed = maxmemory.value() == 0 ? used : maxmemory.value();
        if (limit < needed) {
            boolean tooSmall = replicas.objection(replica, 0) == Objection.TOO_SMALL;
            String cause = "has a replica with less memory: " + replica.name() + " has maxmemory " + HumanBytes.of(limit) + (tooSmall
                    ? " for " + HumanBytes.of(used) + " of data. After a failover it would evict keys or refuse writes"
                    : ", not " + HumanBytes.of(needed));
            report.ifLasting().add(Problem.of(ProblemCode.REPLICA_SMALL, tooSmall ? Effect.AT_RISK : Effect.NONE, cause)
                    .with(List.of(replica.name())).fact("maxmemory", limit).fact("needed-bytes", needed));
        }
    }
}
