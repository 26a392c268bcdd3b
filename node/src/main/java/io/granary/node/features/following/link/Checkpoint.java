package io.granary.node.features.following.link;

import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import java.util.BitSet;

/**
 * A point up to which the owners have all steps.
 *
 * @param copyNumbers the number of the copy of each slot that the link has; 0 for other slots
 * @param previous the position of the last step of each slot before the point; 0 if there was none, or if it is unknown
 */
public record Checkpoint(ResumePoint point, long[] copyNumbers, long[] previous, long timeNanos) {

    /** The same checkpoint, restricted to these slots. */
    public Checkpoint only(SlotSet kept) {
        long[] numbers = new long[copyNumbers.length];
        kept.forEach(slot -> numbers[slot] = copyNumbers[slot]);
        return new Checkpoint(point, numbers, previous, timeNanos);
    }

    /** The same checkpoint, without these slots and their steps. */
    Checkpoint without(SlotSet lost) {
        long[] otherCopyNumbers = copyNumbers.clone();
        long[] otherSteps = previous.clone();
        lost.forEach(slot -> {
            otherCopyNumbers[slot] = 0;
            otherSteps[slot] = 0;
        });
        return new Checkpoint(point, otherCopyNumbers, otherSteps, timeNanos);
    }

    /** The slots that the link has at this point. A lightly loaded link calls this after each write, so the loop has no calls. */
    public SlotSet slots() {
        long[] words = new long[Slot.COUNT / Long.SIZE];
        for (int slot = 0; slot < Slot.COUNT; slot++) {
            words[slot >> 6] |= copyNumbers[slot] != 0 ? 1L << slot : 0;
        }
        return SlotSet.of(BitSet.valueOf(words));
    }
}
