package io.granary.node.features.following.link;

import io.granary.slots.SlotSet;

/**
 * A place up to which the owners have all steps.
 *
 * @param copyNumbers the number of the copy of each slot that the link has; 0 for other slots
 * @param previous the position of the last step of each slot before the place; 0 if there was none, or if it is not known
 */
public record Checkpoint(Place place, long[] copyNumbers, long[] previous, long timeNanos) {

    /** The same place, without other slots than these. */
    public Checkpoint only(SlotSet kept) {
        long[] numbers = new long[copyNumbers.length];
        kept.forEach(slot -> numbers[slot] = copyNumbers[slot]);
        return new Checkpoint(place, numbers, previous, timeNanos);
    }

    /** The slots that the link has at this place. */
    public SlotSet slots() {
        return SlotSet.ALL.filter(slot -> copyNumbers[slot] != 0);
    }
}
