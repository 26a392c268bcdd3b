package io.granary.gossip.state;

import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import java.util.BitSet;

/**
 * The slots of this node's shard that another node has taken, and whose keys must therefore be deleted.
 *
 * <p>If the new owner belongs to this node's own shard, the keys are not deleted at once: this primary has been replaced and is about to
 * follow its successor, although it may learn of its last slots a little later. Replication then replaces the data. The deletions would be
 * writes that no other node has. This node would appear to be ahead of its siblings, and could win the next election without any data.
 */
final class LostSlots {

    private static final int[] NONE = {};

    private final BitSet lost = new BitSet(Slot.COUNT);

    /** The slots that a successor has taken. {@code succeededMs} is when it took the last of them. */
    private final BitSet succeeded = new BitSet(Slot.COUNT);

    private long succeededMs;

    /** Schedules the deletion of the keys of these slots. */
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

    /** Keeps the keys of these slots, which this node owns again. */
    void regained(SlotSet slots) {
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
            // the usual case, after almost every input
            return NONE;
        }
        int[] slots = lost.stream().toArray();
        lost.clear();
        return slots;
    }
}
