package io.granary.node.cluster;

import io.granary.gossip.BusHeader;
import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.gossip.ReplicationStatus;
import io.granary.slots.SlotSet;

/**
 * The slots whose keys a replica has because its primary has owned these slots. If such a slot goes to another shard, the primary deletes
 * the keys. It may fail before that, and then its successor has to delete them.
 *
 * <p>But keys may also come back one by one ({@code CLUSTER SETSLOT IMPORTING}), and then the shard has their only copy. A replica gets
 * keys from the replication stream and owners from the bus, in any order. So a slot is held no more when the stream opens it. After a full
 * sync, only the slots that the snapshot names are held. A slot is held again when the primary claims it at a later offset.
 */
final class HeldSlots {

    private static final long UNKNOWN = Long.MAX_VALUE;

    private SlotSet held = SlotSet.EMPTY;
    /** Claims from before this offset of the primary may be older than keys that have come back. */
    private long claimsFrom;

    /** Whether another shard owns the slot, and this shard does not move it key by key. */
    static boolean isElsewhere(ClusterView view, int slot) {
        NodeView owner = view.owner(slot);
        return owner != null && !owner.shard().equals(view.myself().shard())
                && view.importingFrom(slot) == null && view.migratingTo(slot) == null;
    }

    /** This node is a replica after its start, or has just become one. It has the keys that it had in this view. */
    void begin(ClusterView view) {
        held = SlotSet.ALL.filter(view::isOfMyShard);
    }

    /** The data of this replica are now a snapshot of its primary, which owned these slots. */
    void synced(SlotSet ofPrimary, ClusterView view) {
        // a view that is older than the snapshot would show a slot that has just arrived as one that has left
        held = ofPrimary.filter(view::isOfMyShard);
    }

    /** Any node has sent a heartbeat. */
    void heard(BusHeader header, ClusterView view, ReplicationStatus own) {
        if (claimsFrom == UNKNOWN && own.linked()) {
            claimsFrom = own.offset();
        }
        boolean ofPrimary = header.isPrimary() && header.sender().equals(view.myself().primary());
        if (ofPrimary && header.offset() >= claimsFrom && !held.containsAll(header.slots())) {
            held = held.plus(header.slots());
        }
    }

    /** Keys of these slots may arrive although the shard does not own them. */
    void doubt(SlotSet slots) {
        held = held.minus(slots);
        claimsFrom = UNKNOWN;
    }

    /**
     * Returns the slots that another shard has got, and holds them no more. The keys of a slot that was migrating key by key must stay. A
     * primary goes on holding only slots without an owner, which its predecessor had given up.
     */
    SlotSet takeMoved(ClusterView before, ClusterView next) {
        held = held.filter(slot -> before.migratingTo(slot) == null && !next.isMine(slot));
        SlotSet moved = held.filter(slot -> isElsewhere(next, slot));
        held = held.minus(moved);
        return moved;
    }
}
