package io.granary.node.cluster;

import io.granary.gossip.BusHeader;
import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.gossip.ReplicationStatus;
import io.granary.slots.SlotSet;

/**
 * The slots whose keys a replica holds because its primary has owned them. If such a slot moves to another shard, the primary deletes the
 * keys. It may fail before that, and its successor must then delete them.
 *
 * <p>But keys may also come back one by one ({@code CLUSTER SETSLOT IMPORTING}), and the shard then has their only copy. A replica gets
 * keys from the replication stream and owners from the bus, in any order. A slot is therefore no longer held once the stream opens it.
 * After a full sync, only the slots that the snapshot lists are held. A slot is held again when the primary claims it at a later offset.
 */
final class HeldSlots {

    private static final long UNKNOWN = Long.MAX_VALUE;

    private SlotSet held = SlotSet.EMPTY;
    /** Claims from before this offset of the primary may be older than keys that have come back. */
    private long claimsFrom;

    /** Whether another shard owns the slot, and this shard does not migrate it key by key. */
    static boolean isElsewhere(ClusterView view, int slot) {
        NodeView owner = view.owner(slot);
        return owner != null && !owner.shard().equals(view.myself().shard())
                && view.importingFrom(slot) == null && view.migratingTo(slot) == null;
    }

    /** Called when this node has started as a replica, or has just become one. It has the keys that it had in this view. */
    void begin(ClusterView view) {
        held = SlotSet.ALL.filter(view::isOfMyShard);
    }

    /** Called when this replica has loaded a snapshot of its primary, which owned these slots. */
    void synced(SlotSet ofPrimary, ClusterView view) {
        // a view that is older than the snapshot would show a slot that has just arrived as one that has left
        held = ofPrimary.filter(view::isOfMyShard);
    }

    /** Handles a heartbeat from any node. */
    void onHeartbeat(BusHeader header, ClusterView view, ReplicationStatus own) {
        if (claimsFrom == UNKNOWN && own.linked()) {
            claimsFrom = own.offset();
        }
        boolean ofPrimary = header.isPrimary() && header.sender().equals(view.myself().primary());
        if (ofPrimary && header.offset() >= claimsFrom && !held.containsAll(header.slots())) {
            held = held.plus(header.slots());
        }
    }

    /** Stops holding slots whose keys may arrive although the shard does not own them. */
    void release(SlotSet slots) {
        held = held.minus(slots);
        claimsFrom = UNKNOWN;
    }

    /**
     * Removes and returns the slots that another shard has acquired. The keys of a slot that was migrating key by key must stay. A primary
     * continues to hold only unassigned slots, which its predecessor had released.
     */
    SlotSet takeMoved(ClusterView before, ClusterView next) {
        held = held.filter(slot -> before.migratingTo(slot) == null && !next.isMine(slot));
        SlotSet moved = held.filter(slot -> isElsewhere(next, slot));
        held = held.minus(moved);
        return moved;
    }
}
