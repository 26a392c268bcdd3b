package io.granary.node.features.following.link;

import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import java.util.Arrays;

/** The numbers of the copies of all slots as text, such as {@code 0-5460:17 5462-5462:19}. */
public final class SlotCopies {

    private SlotCopies() {}

    /** The same number for some slots. */
    public static long[] of(SlotSet slots, long copyNumber) {
        long[] copyNumbers = new long[Slot.COUNT];
        slots.forEach(slot -> copyNumbers[slot] = copyNumber);
        return copyNumbers;
    }

    public static String text(long[] copyNumbers) {
        StringBuilder text = new StringBuilder();
        int first = 0;
        for (int slot = 1; slot <= copyNumbers.length; slot++) {
            if (slot == copyNumbers.length || copyNumbers[slot] != copyNumbers[first]) {
                if (copyNumbers[first] != 0) {
                    text.append(text.isEmpty() ? "" : " ").append(first).append('-').append(slot - 1).append(':')
                            .append(copyNumbers[first]);
                }
                first = slot;
            }
        }
        return text.toString();
    }

    /** Reads what {@link #text} has written. */
    static long[] parse(String text) {
        long[] copyNumbers = new long[Slot.COUNT];
        for (String range : text.isEmpty() ? new String[0] : text.split(" ")) {
            String[] numbers = range.split("[-:]");
            Arrays.fill(copyNumbers, Integer.parseInt(numbers[0]), Integer.parseInt(numbers[1]) + 1, Long.parseLong(numbers[2]));
        }
        return copyNumbers;
    }
}
