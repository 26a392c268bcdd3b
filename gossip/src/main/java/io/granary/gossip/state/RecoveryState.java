package io.granary.gossip.state;

import io.granary.gossip.DataChange;
import io.granary.gossip.LogPosition;
import io.granary.gossip.Output;
import io.granary.gossip.ReplicationStatus;

/**
 * How far this node trusts its files, and therefore whether it may serve, vote, allow syncs and report an offset. Other classes find out
 * when a state ends. Only this class changes it, and informs replication. docs/internals/protocols/recovery.md lists all states.
 *
 * <p>The state has three independent parts. Any other transition is a bug, and stops the node.
 *
 * <pre>{@code
 * the nodes file (NodesFileRecovery)   LOADED    -> UNCHECKED, RECOVERING, TRUSTED
 *                           UNCHECKED -> RECOVERING, TRUSTED
 *                           RECOVERING -> TRUSTED
 * the keys (StepDown)       LOADED    -> PRESUMED, BEHIND
 *                           PRESUMED  -> BEHIND, ACCEPTED
 *                           BEHIND    -> BEHIND, ACCEPTED
 *                           ACCEPTED  -> BEHIND
 * their shard (OwnRole)     any       -> NEWCOMER -> ARRIVED -> SETTLED
 * }</pre>
 */
public final class RecoveryState {

    /** How far this node trusts its nodes file. The state only advances through this list. */
    public enum NodesFileState {
        LOADED,
        /** This node has no write quorum, and does not know yet whether the cluster has enabled {@code cluster-promise} since. */
        UNCHECKED,
        /** This node queries its peers for what the file may lack. */
        RECOVERING,
        TRUSTED
    }

    private enum Keys {
        /** This node has not had to compare its keys with those of another node. */
        LOADED,
        /**
         * This primary has the files of a clean shutdown, but does not know yet whether the cluster has enabled {@code cluster-promise}.
         */
        PRESUMED,
        /** Another node of the shard may have more data than this primary. */
        BEHIND,
        ACCEPTED;

        boolean leadsTo(Keys next) {
            return switch (next) {
                case LOADED -> false;
                case PRESUMED -> this == LOADED;
                case BEHIND -> true;
                case ACCEPTED -> this == PRESUMED || this == BEHIND;
            };
        }
    }

    private final Node myself;
    private final Outbox out;

    private NodesFileState nodesFile = NodesFileState.LOADED;
    private Keys keys = Keys.LOADED;
    private boolean newcomer;

    /** The generation of the save which records that this node is no longer a newcomer. */
    private long settledFrom;

    private DataChange publishedShard = DataChange.SETTLED;
    private boolean starting;

    private ReplicationStatus replication = ReplicationStatus.NONE;

    /** The status from which the advertised offset is computed. */
    private ReplicationStatus basis = ReplicationStatus.NONE;

    /** The writes of {@link #basis} after this offset have diverged from the history of the shard. */
    private long offsetLimit = Long.MAX_VALUE;

    RecoveryState(Node myself, Outbox out) {
        this.myself = myself;
        this.out = out;
    }

    // -- what this node may do

    /** Whether this primary may hold a lease, acquire slots, and be re-elected. */
    public boolean mayServe() {
        return !isBehind() && !isRecovering();
    }

    /** Whether this node may vote, pledge and confirm. This does not depend on its keys. */
    public boolean mayVote() {
        return !isRecovering();
    }

    /** Whether this primary may work towards a hand-over or a greater epoch. No majority confirms either while it may not vote. */
    public boolean mayChangeClaim() {
        return !isBehind();
    }

    // -- the nodes file

    public NodesFileState nodesFile() {
        return nodesFile;
    }

    public boolean isRecovering() {
        return nodesFile == NodesFileState.RECOVERING;
    }

    public void enter(NodesFileState next) {
        require(next.compareTo(nodesFile) > 0, nodesFile, next);
        nodesFile = next;
    }

    // -- the keys

    public boolean isBehind() {
        return keys == Keys.BEHIND;
    }

    public boolean isPresumed() {
        return keys == Keys.PRESUMED;
    }

    /** Whether this primary still waits for replies about its keys. */
    public boolean isInDoubt() {
        return isBehind() || isPresumed();
    }

    public void restartedAlone() {
        publish(DataChange.RESTARTED_ALONE);
    }

    /** Called before a promotion that an operator has forced. */
    public void forced() {
        publish(DataChange.FORCED);
    }

    /** Called when this node has loaded its files. {@code doubted} says whether they may lack acknowledged writes. */
    public void start(boolean doubted) {
        starting = true;
        publish(doubted ? DataChange.DOUBTED : DataChange.PRESUMED);
    }

    public void presume() {
        enter(Keys.PRESUMED);
    }

    public void fallBehind() {
        enter(Keys.BEHIND);
    }

    /** Makes this primary continue with the keys that it has. {@code alone} says that no other node was reachable. */
    public void accept(boolean alone) {
        if (isPresumed()) {
            // clients may have written since the start
            forgetOffset();
        }
        enter(Keys.ACCEPTED);
        publish(alone ? DataChange.ACCEPTED_ALONE : DataChange.ACCEPTED);
    }

    /** Called when this primary was behind, and has become a replica. */
    public void steppedDown() {
        require(isBehind(), keys, Keys.ACCEPTED);
        enter(Keys.ACCEPTED);
    }

    private void enter(Keys next) {
        require(keys.leadsTo(next), keys, next);
        keys = next;
        updateAdvertisedOffset();
    }

    // -- their shard

    /** Whether the keys may be those of another shard. */
    public boolean isNewcomer() {
        return newcomer;
    }

    public void becomeNewcomer() {
        newcomer = true;
    }

    /** Called when this newcomer has the keys of its new shard. The caller saves the nodes file. */
    public void arrive() {
        require(newcomer, shard(), DataChange.ARRIVED);
        newcomer = false;
        settledFrom = out.nextGeneration();
    }

    private DataChange shard() {
        return newcomer ? DataChange.NEWCOMER : out.isStored(settledFrom) ? DataChange.SETTLED : DataChange.ARRIVED;
    }

    // -- the offset

    /** The last known state of this node's replication. That of a newcomer says nothing about its shard. */
    public ReplicationStatus replication() {
        return replication;
    }

    /** Where the log of this node ends. Unlike the advertised offset, this includes divergent writes. */
    public LogPosition position() {
        return basis.synced() && !newcomer ? new LogPosition(basis.log().term(), basis.offset()) : LogPosition.NONE;
    }

    /** Records the replication status. The writes after {@code forkOffset} have diverged from the history of the shard. */
    public void replicated(ReplicationStatus status, long forkOffset) {
        replication = newcomer ? ReplicationStatus.UNLINKED : status;
        // a primary in doubt compares the offset of its start, because later changes belong to another history
        if (!isInDoubt()) {
            basis = replication;
            offsetLimit = forkOffset;
            updateAdvertisedOffset();
        }
    }

    /** Resets the link status, which says nothing about the new primary: no data has arrived from it yet. */
    public void primaryChanged() {
        replication = replication.unlinked();
    }

    /** Makes this node advertise a lower offset than a node with a later history, but a higher one than a node without data. */
    public void capOffsetBelow(Node later) {
        offsetLimit = Math.min(offsetLimit, Math.max(1, later.offset - 1));
        updateAdvertisedOffset();
    }

    /** Discards the last status, which does not describe the data of this shard. */
    public void forgetOffset() {
        basis = ReplicationStatus.NONE;
        updateAdvertisedOffset();
    }

    /**
     * Computes the offset that this node advertises. Without a completed sync, no offset describes its data. A presumed primary advertises
     * none either: a replica that has just started would conclude that its own data after that offset has diverged.
     */
    private void updateAdvertisedOffset() {
        myself.offset = basis.synced() && !isPresumed() ? Math.min(basis.offset(), offsetLimit) : 0;
        myself.historyEpoch = myself.offset > 0 ? basis.epoch() : ReplicationStatus.NO_EPOCH;
    }

    // -- the outputs to replication after each input

    /** Called before replication gets another role. */
    public void publishShard() {
        if (shard() != publishedShard) {
            publishedShard = shard();
            publish(publishedShard);
        }
    }

    /** Called after replication has got its role. Even a replica may learn that it has become a primary since its nodes file was saved. */
    public void publishEndOfStart() {
        if (starting && !isInDoubt() && nodesFile == NodesFileState.TRUSTED) {
            starting = false;
            publish(DataChange.STARTED);
        }
    }

    private void publish(DataChange change) {
        out.add(new Output.DataChanged(change));
    }

    private static void require(boolean allowed, Enum<?> from, Enum<?> to) {
        if (!allowed) {
            throw new IllegalStateException("The state of this node cannot change from " + from + " to " + to);
        }
    }
}
