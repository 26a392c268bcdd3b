package io.granary.slots.keyspace;

import io.granary.slots.SlotSet;
import java.util.function.IntPredicate;
import java.util.function.IntToLongFunction;

/**
 * The slots that this node is importing. Commands that name one of their keys find the key. Scans, counts and random choices
 * leave these keys out. The keys do not expire here and are not evicted, because the node that exports the slot still decides
 * about that.
 */
public final class HiddenSlots {

    /** The hidden slots; null if there are none. */
    private volatile SlotSet slots;

    private volatile IntPredicate served = _ -> false;

    HiddenSlots() {}

    /** Sets the test for the slots that this node serves. Their keys are visible at once, although their import ends a moment later. */
    public void exempt(IntPredicate servedSlots) {
        served = servedSlots;
    }

    /** Hides more slots. */
    public synchronized void add(SlotSet more) {
        SlotSet next = slots == null ? more : slots.plus(more);
        slots = next.isEmpty() ? null : next;
    }

    /** Makes hidden slots visible again. */
    public synchronized void remove(SlotSet shown) {
        if (slots != null) {
            SlotSet next = slots.minus(shown);
            slots = next.isEmpty() ? null : next;
        }
    }

    /** Whether the slot is hidden. Any thread may call this method. */
    public boolean contains(int slot) {
        SlotSet now = slots;
        return now != null && now.contains(slot) && !served.test(slot);
    }

    /** Whether no slot is hidden. Any thread may call this method. */
    public boolean isEmpty() {
        return slots == null;
    }

    long sum(IntToLongFunction ofSlot) {
        SlotSet now = slots;
        long sum = 0;
        for (int slot = now == null ? -1 : now.next(0); slot >= 0; slot = now.next(slot + 1)) {
            sum += served.test(slot) ? 0 : ofSlot.applyAsLong(slot);
        }
        return sum;
    }
}
