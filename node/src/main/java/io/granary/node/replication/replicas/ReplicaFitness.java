package io.granary.node.replication.replicas;

import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeView;
import io.granary.gossip.ReplicaPriority;
import org.jspecify.annotations.Nullable;

/**
 * The judgement of a replica for all mechanisms that act without an operator: whether it may replace a primary that still runs, and whether
 * writers wait for it. Elections and the write quorum do not ask, because they protect acknowledged writes. For
 * elections, a replica judges itself ({@code SyncRoom}), which only decides between equal data.
 *
 * <p>A replica's disk is compared with that of its primary, which must have waited twice as long. A node remembers its longest wait for a
 * while. So two slow disks cause no failover, and each further one needs a wait that is twice as long as the one before.
 *
 * @param node null outside a cluster, and for a replica of Redis or Valkey, which does not tell its primary who it is
 * @param maxMemory 0 if it has no limit, or has not told it
 * @param diskStallMs its longest recent wait for its disk; 0 if there was none, and {@link Long#MAX_VALUE} if it cannot write its files
 * @param toldPriority the priority in its acknowledgements, which counts only without {@code node}
 */
public record ReplicaFitness(@Nullable NodeView node, long maxMemory, long diskStallMs, int toldPriority) {

    /** Of a replica that has told no priority. */
    public ReplicaFitness(@Nullable NodeView node, long maxMemory, long diskStallMs) {
        this(node, maxMemory, diskStallMs, ReplicaPriority.DEFAULT);
    }

    /** Why a replica should not take over, the most harmless reason first. */
    public enum Objection {
        NONE("may take over"),
        BAD_DISK("has no better disk"),
        PRIORITY_ZERO("has replica-priority 0"),
        NO_FAILOVER("has cluster-replica-no-failover yes"),
        SILENT("does not answer on the bus"),
        TOO_SMALL("has too little maxmemory for the data");

        private final String clause;

        Objection(String clause) {
            this.clause = clause;
        }

        /** Continues the address of the replica. */
        public String clause() {
            return clause;
        }
    }

    /** The worst objection that the bus alone shows. */
    public static Objection objection(NodeView node) {
        return new ReplicaFitness(node, 0, 0).objection(0, 0);
    }

    /**
     * The worst objection.
     *
     * @param neededBytes see {@link #neededBytes}
     * @param primaryWaitMs for how long the primary has been waiting for its own disk
     */
    public Objection objection(long neededBytes, long primaryWaitMs) {
        if (maxMemory > 0 && maxMemory < neededBytes) {
            return Objection.TOO_SMALL;
        }
        if (is(NodeFlag.PFAIL) || is(NodeFlag.FAIL)) {
            return Objection.SILENT;
        }
        if (!standsForElection()) {
            return Objection.NO_FAILOVER;
        }
        if (priority() == ReplicaPriority.NEVER) {
            return Objection.PRIORITY_ZERO;
        }
        return diskStallMs > primaryWaitMs / 2 ? Objection.BAD_DISK : Objection.NONE;
    }

    /** The memory that the successor of a primary needs. A full cache is often a little above its own limit. */
    public static long neededBytes(long usedBytes, long maxMemory) {
        return maxMemory == 0 ? usedBytes : Math.min(usedBytes, maxMemory);
    }

    /** Whether the replica can be elected when its primary fails, in spite of any objection. */
    public boolean standsForElection() {
        return !is(NodeFlag.NOFAILOVER);
    }

    /** Writers wait so that a failover loses little. They gain nothing from a replica that the operator keeps for another purpose. */
    boolean maySlowWriters() {
        return node == null ? toldPriority != ReplicaPriority.NEVER : ReplicaPriority.isMeantToTakeOver(node.priority(), node.flags());
    }

    public int priority() {
        return node == null ? toldPriority : node.priority();
    }

    private boolean is(NodeFlag flag) {
        return node != null && node.is(flag);
    }
}
