package io.granary.node.shards;

import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.slots.command.CommandException;
import java.util.List;
import java.util.stream.IntStream;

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
        return text.isEmpty() ? SlotSet.EMPTY : SlotSet.of(List.of(text.split(" ")).stream().flatMapToInt(range -> {
            int dash = range.indexOf('-');
            int first = slot(dash < 0 ? range : range.substring(0, dash));
            return IntStream.rangeClosed(first, dash < 0 ? first : slot(range.substring(dash + 1)));
        }));
    }

    private static int slot(String digits) {
        try {
            int slot = Integer.parseInt(digits);
            if (Slot.isValid(slot)) {
                return slot;
            }
        } catch (NumberFormatException _) {
            // refused below
        }
        throw new CommandException("ERR Invalid slot");
    }

    @Override
    public String toString() {
        return imported ? IMPORTED + slots : slots.toString();
    }
}
