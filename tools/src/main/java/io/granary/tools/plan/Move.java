package io.granary.tools.plan;

import io.granary.slots.SlotSet;

/** Slots that should move from one primary to another. The nodes are named by their IDs. */
public record Move(String source, String target, SlotSet slots) {

    public Move {
        if (source.equals(target) || slots.isEmpty()) {
            throw new IllegalArgumentException("not a move: " + slots.ranges() + " from " + source + " to " + target);
        }
    }
}
