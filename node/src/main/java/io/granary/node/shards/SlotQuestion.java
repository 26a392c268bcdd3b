package io.granary.node.shards;

import io.granary.slots.SlotSet;
import io.granary.slots.command.CommandException;

/**
 * The slots that a request between nodes concerns.
 *
 * @param imported whether the node does not own the slots, but gets their keys one by one from their owner ({@code CLUSTER SETSLOT})
 */
public record SlotQuestion(SlotSet slots, boolean imported) {

    private static final String IMPORTED = "+";

    /** Reads the text of {@link #toString}. */
    public static SlotQuestion of(String text) {
        boolean imported = text.startsWith(IMPORTED);
        return new SlotQuestion(slots(imported ? text.substring(1) : text), imported);
    }

    /** Reads the text of {@link SlotSet#toString}. */
    static SlotSet slots(String text) {
        try {
            return text.isEmpty() ? SlotSet.EMPTY : SlotSet.parse(text);
        } catch (IllegalArgumentException _) {
            throw new CommandException("ERR Invalid slot");
        }
    }

    @Override
    public String toString() {
        return imported ? IMPORTED + slots : slots.toString();
    }
}
