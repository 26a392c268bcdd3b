package io.granary.node.replication.replicas;

import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeView;
import io.granary.gossip.ReplicaPriority;
import org.jspecify.annotations.Nullable;

/**
 * The assessment of a replica for all automatic mechanisms: whether it may replace a primary that is still running, and whether writers are
 * throttled for it. Elections and the write quorum do not use it, because they protect acknowledged writes. For elections, a replica
 * assesses itself ({@code SyncCapacity}), which only breaks ties between equal data.
 *
 * <p>A replica's disk is compared with that of its primary, which must have stalled twice as long. A node remembers its longest stall for a
 * while. Two slow disks therefore cause no failover, and each further failover needs a stall that is twice as long as the last.
 *
 * @param node null outside a cluster, and for a Redis or Valkey replica, which does not send its ID to its primary
 * @param maxMemory 0 if it has no limit, or has not announced it
 * @param diskStallMs its longest recent disk stall; 0 if there was none, and {@link Long#MAX_VALUE} if it cannot write its files
 * @param ackedPriority the priority in its acknowledgements, which counts only without {@code node}
 */
public record ReplicaFitness(@Nullable NodeView node, long maxMemory, long diskStallMs, int ackedPriority) {

    /** For a replica that has announced no priority. */
    public ReplicaFitness(@Nullable NodeView node, long maxMemory, long diskStallMs) {
        this(node, maxMemory, diskStallMs, ReplicaPriority.DEFAULT);
    }

    /** Why a replica should not take over, the least serious reason first. */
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

        /** The predicate of a sentence whose subject is the address of the replica. */
        public String clause() {
            return clause;
        }
    }

    /** The most serious objection that the bus alone shows. */
    public static Objection objection(NodeView node) {
        return new ReplicaFitness(node, 0, 0).objection(0, 0);
    }

    /**
     * The most serious objection.
     *
     * @param neededBytes see {@link #neededBytes}
     * @param primaryWaitMs how long the primary has been waiting for its own disk
     */
    public Objection objection(long neededBytes, long primaryWaitMs) {
        if (maxMemory > 0 && maxMemory < neededBytes) {
            return Objection.TOO_SMALL;
        }
        if (is(NodeFlag.PFAIL) || is(NodeFlag.FAIL)) {
            return Objection.SILENT;
        }
        if (!isElectable()) {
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

    /** Whether the replica can be elected when its primary fails, despite any objection. */
    public boolean isElectable() {
        return !is(NodeFlag.NOFAILOVER);
    }

    /** Writers are throttled so that a failover loses little. They gain nothing from a replica that is not meant to take over. */
    boolean maySlowWriters() {
        return node == null ? ackedPriority != ReplicaPriority.NEVER : ReplicaPriority.isMeantToTakeOver(node.priority(), node.flags());
    }

    public int priority() {
        return node == null ? ackedPriority : node.priority();
    }

    private boolean is(NodeFlag flag) {
        return node != null && node.is(flag);
    }
}
