package io.granary.tools.sites.plays;

import io.granary.slots.Slot;
import io.granary.slots.SlotTags;
import java.util.List;

/** A group of keys that the applications write together: in one slot of a database, or on the standalone server. */
record Place(int slot, int database, boolean standalone) {

    private static final SlotTags TAGS = new SlotTags();

    /** The owner of slot 0 is the runner, and has the standalone server. */
    static final Place HOME = new Place(0, 0, false);
    /** Also has the pages of a {@link FullCache}. */
    static final Place PAGES = new Place(9000, 0, false);
    static final List<Place> ALL = List.of(HOME, new Place(0, 2, true), new Place(6000, 1, false), PAGES,
            new Place(Slot.COUNT - 1, 1, false));

    String key(String name) {
        return "{" + TAGS.of(slot) + "}" + name;
    }

    @Override
    public String toString() {
        return standalone ? "the standalone server" : "slot " + slot;
    }
}
