package io.granary.gossip.state;

import io.granary.gossip.DataChange;
import io.granary.gossip.LogPosition;
import io.granary.gossip.Output;
import io.granary.gossip.ReplicationStatus;

/**
 * How far this node relies on its files, and what it may do therefore: serve, vote, be copied, and tell an offset. Other classes find out
 * when a state ends. Only this class changes it, and tells replication. docs/internals/protocols/recovery.md lists all states.
 *
 * <p>The state has three independent parts. Any other transition is a bug, and stops the node.
 *
 * <pre>{@code
 * the nodes file (Recall)   LOADED    -> UNCHECKED, RECALLING, TRUSTED
 *                           UNCHECKED -> RECALLING, TRUSTED
 *                           RECALLING -> TRUSTED
 * the keys (StepDown)       LOADED    -> PRESUMED, BEHIND
 *                           PRESUMED  -> BEHIND, ACCEPTED
 *                           BEHIND    -> BEHIND, ACCEPTED
 *                           ACCEPTED  -> BEHIND
 * their shard (OwnRole)     any       -> NEWCOMER -> ARRIVED -> SETTLED
 * }</pre>
 */
public final class RecoveryState {

    /** How far this node relies on its nodes file. It only moves forward in this list. */
    public enum NodesFileState {
        LOADED,
        /** This node has no write quorum, and has not heard yet whether the cluster has got the promise since. */
        UNCHECKED,
        /** This node asks the others what it may have forgotten. */
        RECALLING,
        TRUSTED
    }

    private enum Keys {
        /** This node has not had to compare its keys with those of another node. */
        LOADED,
        /** This primary has the files of an orderly shutdown, but does not know yet whether the cluster has got the promise since. */
        PRESUMED,
        /** Another node of the shard may have more than this primary. */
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

    /** The save which says that this node is no newcomer any more. */
    private long settledFrom;

    private DataChange toldShard = DataChange.SETTLED;
    private boolean starting;

    private ReplicationStatus replication = ReplicationStatus.NONE;

    /** The status on which the told offset rests. */
    private ReplicationStatus basis = ReplicationStatus.NONE;

    /** The shard has given up the writes of {@link #basis} after this offset. */
    private long offsetLimit = Long.MAX_VALUE;

    RecoveryState(Node myself, Outbox out) {
        this.myself = myself;
        this.out = out;
    }

    // -- what this node may do

    /** Whether this primary may have a lease, take slots, and be elected anew. */
    public boolean mayServe() {
        return !isBehind() && !recalls();
    }

    /** Whether this node may vote, pledge and confirm. This does not depend on its keys. */
    public boolean mayVote() {
        return !recalls();
    }

    /** Whether this primary may work towards a hand-over or a greater epoch. No majority confirms either while it may not vote. */
    public boolean mayChangeClaim() {
        return !isBehind();
    }

    // -- the nodes file

    public NodesFileState nodesFile() {
        return nodesFile;
    }

    public boolean recalls() {
        return nodesFile == NodesFileState.RECALLING;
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

    /** Whether this primary still waits for answers about its keys. */
    public boolean isInDoubt() {
        return isBehind() || isPresumed();
    }

    public void restartedAlone() {
        tell(DataChange.RESTARTED_ALONE);
    }

    /** This node knows what its files contain. {@code doubted}: they may lack acknowledged writes. */
    public void start(boolean doubted) {
        starting = true;
        tell(doubted ? DataChange.DOUBTED : DataChange.PRESUMED);
    }

    public void presume() {
        enter(Keys.PRESUMED);
    }

    public void fallBehind() {
        enter(Keys.BEHIND);
    }

    /** This primary goes on with the keys that it has. {@code alone}: no other node could be asked. */
    public void accept(boolean alone) {
        if (isPresumed()) {
            // clients may have written since the start
            forgetOffset();
        }
        enter(Keys.ACCEPTED);
        tell(alone ? DataChange.ACCEPTED_ALONE : DataChange.ACCEPTED);
    }

    /** This primary was behind, and has become a replica. */
    public void steppedDown() {
        require(isBehind(), keys, Keys.ACCEPTED);
        enter(Keys.ACCEPTED);
    }

    private void enter(Keys next) {
        require(keys.leadsTo(next), keys, next);
        keys = next;
        updateToldOffset();
    }

    // -- their shard

    /** Whether the keys may be those of another shard. */
    public boolean isNewcomer() {
        return newcomer;
    }

    public void becomeNewcomer() {
        newcomer = true;
    }

    /** This newcomer has the keys of its new shard. The caller saves the nodes file. */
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

    /** Where the log of this node ends. Unlike the told offset, it includes writes that the shard has given up. */
    public LogPosition position() {
        return basis.synced() && !newcomer ? new LogPosition(basis.log().term(), basis.offset()) : LogPosition.NONE;
    }

    /** Notes the state of replication. The writes after {@code forkedAt} belong to a history that does not continue. */
    public void replicated(ReplicationStatus status, long forkedAt) {
        replication = newcomer ? ReplicationStatus.UNLINKED : status;
        // a primary in doubt compares the offset of its start, because later changes belong to another history
        if (!isInDoubt()) {
            basis = replication;
            offsetLimit = forkedAt;
            updateToldOffset();
        }
    }

    /** The link to the former primary says nothing about the new one, from which no data has arrived yet. */
    public void primaryChanged() {
        replication = replication.unlinked();
    }

    /** This node tells less than a node with a later history, but more than a node without data. */
    public void yieldTo(Node later) {
        offsetLimit = Math.min(offsetLimit, Math.max(1, later.offset - 1));
        updateToldOffset();
    }

    /** The last status does not describe the data of this shard. */
    public void forgetOffset() {
        basis = ReplicationStatus.NONE;
        updateToldOffset();
    }

    /**
     * Computes the offset that this node tells others. Without a completed sync, no offset describes its data. A presumed primary tells
     * none either: a replica that has just started would conclude that its own data after that offset were given up.
     */
    private void updateToldOffset() {
        myself.offset = basis.synced() && !isPresumed() ? Math.min(basis.offset(), offsetLimit) : 0;
        myself.historyEpoch = myself.offset > 0 ? basis.epoch() : ReplicationStatus.NO_EPOCH;
    }

    // -- what replication is told after each input

    /** To be called before replication gets another role. */
    public void tellShard() {
        if (shard() != toldShard) {
            toldShard = shard();
            tell(toldShard);
        }
    }

    /** To be called after replication has got its role. Even a replica may learn that it has become a primary since its nodes file. */
    public void tellEndOfStart() {
        if (starting && !isInDoubt() && nodesFile == NodesFileState.TRUSTED) {
            starting = false;
            tell(DataChange.STARTED);
        }
    }

    private void tell(DataChange change) {
        out.add(new Output.DataChanged(change));
    }

    private static void require(boolean allowed, Enum<?> from, Enum<?> to) {
        if (!allowed) {
            throw new IllegalStateException("The state of this node cannot change from " + from + " to " + to);
        }
    }
}
