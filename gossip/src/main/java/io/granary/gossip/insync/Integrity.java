package io.granary.gossip.insync;

import io.granary.gossip.BusHeader;
import io.granary.gossip.InSyncRecord;
import io.granary.gossip.Intact;
import io.granary.gossip.LogPosition;
import io.granary.gossip.PingExtension;
import io.granary.gossip.ReplicationStatus;
import io.granary.gossip.failover.UnresolvedElections;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Link;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import io.granary.gossip.state.RecoveryState.NodesFileState;
import org.jspecify.annotations.Nullable;

/**
 * Tracks whether this node is {@link Intact}, and maintains the mark from which its next process determines that.
 *
 * <p>A replica recovers as in Viewstamped Replication. It first learns from the voters who leads its shard ({@code NodesFileRecovery}), and
 * then requests that primary's log position. No earlier process of the replica can have confirmed a later write, so the replica is intact
 * when it has reached that position.
 */
final class Integrity {

    /** A rolled-back directory has a valid mark, so a node that is ahead gets this time to reply before the mark counts. */
    private static final long MARK_DELAY_MS = 2000;
    private static final long RETRY_INTERVAL_MS = 90;

    private final ClusterState state;
    private final Messages messages;
    private Intact intact = Intact.NO;
    private Intact.Mark mark = Intact.Mark.NONE;

    /** Whether the mark comes from the nodes file, and has not been compared with the data files yet. */
    private boolean unchecked;

    /** The generation of the save that has removed {@link Intact.Mark#SYNCED}. */
    private long unmarkedFrom;

    /** This node may have confirmed the log up to this offset before it was on disk; -1 unless it is intact and syncs each write. */
    private long unsyncedOffset = -1;
    private long lastTerm = ReplicationStatus.NO_EPOCH;
    private boolean wasEmpty = true;

    /** The primary's copy that this replica must catch up with; null until the primary has reported it. */
    private PingExtension.@Nullable Copy target;

    Integrity(ClusterState state, Messages messages) {
        this.state = state;
        this.messages = messages;
    }

    void restore(Intact.Mark stored) {
        mark = stored;
        unchecked = true;
    }

    /** Called when this node has loaded its data files. {@code cleanShutdown} says whether they are those of a clean shutdown. */
    void started(boolean cleanShutdown) {
        if (unchecked && (cleanShutdown ? mark != Intact.Mark.NONE : mark == Intact.Mark.SYNCED && syncedOffset() >= 0)) {
            intact = Intact.RESTARTED;
        }
        unchecked = false;
    }

    Intact.Mark mark() {
        return mark;
    }

    /** See {@code InSyncState.marked}. */
    boolean isMarked() {
        return mark == Intact.Mark.SYNCED || !state.out.isStored(unmarkedFrom);
    }

    /** Handles the log position of a node. Only a position in a reply is certain to be later than the start of this process. */
    void onCopy(Node node, PingExtension.Copy copy, BusHeader header) {
        InSyncRecord record = state.records.own();
        if (!needsTarget() || node != state.myself.primary || !header.isPrimary() || state.records.intact(node) != Intact.YES
                || UnresolvedElections.isContested(node, header.configEpoch())
                || (record != null && record.term() > copy.position().term())) {
            return;
        }
        Link link = node.openLink();
        if (header.stamp() != null && header.stamp().replyTo() != 0) {
            target = copy;
        } else if (link != null && node.pendingPings.isEmpty()) {
            messages.probe(link, false);
        }
    }

    private boolean needsTarget() {
        return intact != Intact.YES && target == null && state.data.nodesFile() == NodesFileState.TRUSTED;
    }

    void tick() {
        Node primary = state.myself.primary;
        Link link = primary == null ? null : primary.openLink();
        if (primary != null && link != null && intact != Intact.YES && state.records.intact(primary) == Intact.YES
                && state.data.replication().linked()) {
            state.keepTicking();
            if (needsTarget() && !primary.isFailing() && state.nowMs - primary.lastPingMs > RETRY_INTERVAL_MS) {
                messages.probe(link, false);
            }
        }
    }

    /** Called after every input. {@code complete} says whether this primary has every acknowledged write. */
    void step(boolean complete) {
        if (unchecked) {
            return;
        }
        LogPosition position = state.data.position();
        // a full sync from a replaced primary leads to an earlier term
        boolean lost = position.isEmpty() ? !wasEmpty : position.hasTerm() && position.term() < lastTerm;
        wasEmpty = position.isEmpty();
        if (lost || (target != null && !target.shard().equals(state.myself.shard()))) {
            target = null;
        }
        if (lost || position.isEmpty()) {
            intact = Intact.NO;
        } else if (complete || (target != null && position.reaches(target.position()))) {
            intact = Intact.YES;
        }
        lastTerm = position.hasTerm() ? position.term() : lastTerm;
        updateMark(position);
        advertise(position);
    }

    private void updateMark(LogPosition position) {
        boolean syncs = intact != Intact.NO && syncedOffset() >= 0;
        unsyncedOffset = !syncs ? -1 : unsyncedOffset < 0 ? position.offset() : Math.min(unsyncedOffset, position.offset());
        boolean synced = syncs && (mark == Intact.Mark.SYNCED || syncedOffset() >= unsyncedOffset);
        Intact.Mark next = synced ? Intact.Mark.SYNCED : intact == Intact.NO ? Intact.Mark.NONE : Intact.Mark.SAVED;
        if (next != mark) {
            unmarkedFrom = mark == Intact.Mark.SYNCED ? state.out.nextGeneration() : unmarkedFrom;
            mark = next;
            state.changedDurably();
        }
    }

    private long syncedOffset() {
        return state.data.replication().log().syncedOffset();
    }

    private void advertise(LogPosition position) {
        Node me = state.myself;
        boolean early = intact == Intact.RESTARTED
                && (state.nowMs - state.startedMs < MARK_DELAY_MS || state.data.replication().log().loading());
        Intact advertised = position.hasTerm() && !early ? intact : Intact.NO;
        boolean changed = advertised != state.records.intact(me);
        me.copy = new PingExtension.Copy(me.shard(), position, advertised);
        if (changed) {
            state.changed();
            for (Node node : state.nodes()) {
                Link link = node.openLink();
                if (link != null && node.copy != null && node.shard().equals(me.shard())) {
                    messages.pong(link);
                }
            }
        }
    }
}
