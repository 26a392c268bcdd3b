package io.granary.node.features.source;

import io.granary.slots.Slot;
import java.nio.charset.StandardCharsets;

/** A short text for each slot: a key with this text in braces lies in the slot. */
final class SlotTags {

    private final String[] tags = new String[Slot.COUNT];

    SlotTags() {
        int missing = tags.length;
        for (int i = 0; missing > 0; i++) {
            String tag = Integer.toString(i, Character.MAX_RADIX);
            int slot = Slot.of(tag.getBytes(StandardCharsets.US_ASCII));
            if (tags[slot] == null) {
                tags[slot] = tag;
                missing--;
            }
        }
    }

    String of(int slot) {
        return tags[slot];
    }
}
