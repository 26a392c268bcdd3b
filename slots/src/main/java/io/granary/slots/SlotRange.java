package io.granary.slots;

/** A range of neighbouring slots, including both ends. */
public record SlotRange(int first, int last) {

    public SlotRange {
        if (first < 0 || last < first || last >= Slot.COUNT) {
            throw new IllegalArgumentException("not a range of slots: " + first + "-" + last);
        }
    }

    /**
     * Reads what {@link #toString} writes.
     *
     * @throws IllegalArgumentException if the text is no range of slots
     */
    public static SlotRange parse(String text) {
        int dash = text.indexOf('-');
        int last = Integer.parseInt(text.substring(dash + 1));
        return new SlotRange(dash < 0 ? last : Integer.parseInt(text.substring(0, dash)), last);
    }

    public int size() {
        return last - first + 1;
    }

    public boolean contains(int slot) {
        return slot >= first && slot <= last;
    }

    /** The range as Redis prints it: {@code 7} or {@code 0-5460}. */
    @Override
    public String toString() {
        return first == last ? Integer.toString(first) : first + "-" + last;
    }
}
