package io.granary.node.slotmigration;

import io.granary.resp.Request;
import io.granary.slots.Slot;
import io.granary.slots.SlotRange;
import io.granary.slots.SlotSet;
import io.granary.slots.command.Arguments;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads and writes sets of slots as arguments of requests. */
final class SlotRanges {

    private SlotRanges() {}

    /** The first and last slot of each range. */
    static List<String> words(SlotSet slots) {
        List<String> words = new ArrayList<>();
        for (SlotRange range : slots.ranges()) {
            words.add(Integer.toString(range.first()));
            words.add(Integer.toString(range.last()));
        }
        return words;
    }

    /** Reads a text such as {@code 0-5460 7000}. Returns null if it is invalid. */
    static @Nullable SlotSet parse(String text) {
        try {
            return SlotSet.parse(text);
        } catch (IllegalArgumentException _) {
            return null;
        }
    }

    /** The slot in this argument if it belongs to the set, else -1. */
    static int among(SlotSet slots, Request request, int argument) {
        long slot = argument < request.count() ? Arguments.integerOr(request, argument, -1) : -1;
        return slot >= 0 && slot < Slot.COUNT && slots.contains((int) slot) ? (int) slot : -1;
    }
}
