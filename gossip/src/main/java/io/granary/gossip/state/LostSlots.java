package io.granary.gossip.state;

import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import java.util.BitSet;

/**
 * Slots of this node's shard that another node has taken, and whose keys must therefore be deleted.
 *
 * <p>If the new owner belongs to this node's own shard, the keys are not deleted at once: this primary has been replaced
 * and is about to follow its successor, though it may hear of the last of its slots a little later. Replication then
 * replaces the data. Deletions would be writes that no other node has. So this node would seem to have more data than its
 * siblings, and the next election could choose it, with no data.
 */
final class LostSlots {

    private static final int[] NONE = {};

    private final BitSet lost = new BitSet(Slot.COUNT);

    /** The slots that a successor has taken. {@code succeededMs} is when it took the last of them. */
    private final BitSet succeeded = new BitSet(Slot.COUNT);

    private long succeededMs;

    /** Keys of these slots are to be deleted here. */
    void add(SlotSet slots) {
        lost.or(slots.toBitSet());
    }

    void addSucceeded(SlotSet slots, long nowMs) {
        succeeded.or(slots.toBitSet());
        succeededMs = nowMs;
    }

    /** Returns and removes the slots that a successor has taken, if it took the last of them before this time. */
    SlotSet takeSucceeded(long beforeMs) {
        if (succeeded.isEmpty() || succeededMs >= beforeMs) {
            return SlotSet.EMPTY;
        }
        SlotSet taken = SlotSet.of(succeeded);
        succeeded.clear();
        return taken;
    }

    /** This node owns these slots now, so it keeps their keys. */
    void foundHere(SlotSet slots) {
        lost.andNot(slots.toBitSet());
        succeeded.andNot(slots.toBitSet());
    }

    /** Cancels all deletions, because this node follows another primary now and replication replaces its data. */
    void keep() {
        lost.clear();
        succeeded.clear();
    }

    /** The slots whose keys are to be deleted now. */
    int[] take() {
        if (lost.isEmpty()) {
            // the usual case, with each input of the machine
            return NONE;
        }
        int[] slots = lost.stream().toArray();
        lost.clear();
        return slots;
    }
}
