package io.granary.slots.keyspace;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntPredicate;
import java.util.random.RandomGenerator;

/**
 * Chooses slots at random for RANDOMKEY. The probability of a slot is proportional to the number of its keys at one moment. For any thread.
 */
final class SlotWeights {

    private static final int INITIAL = 16;

    /** The weights are outdated when this part of the keys has changed, or after so many choices since any change. */
    private static final int CHANGED_DIVISOR = 16;
    private static final int INEXACT_CHOICES_MAX = 1024;

    private final DatabaseTotals totals;
    private final long changes;
    private final AtomicInteger inexactChoices = new AtomicInteger();
    private int[] slots = new int[INITIAL];
    private long[] ends = new long[INITIAL];
    private int count;
    private long sum;

    SlotWeights(Database database, IntPredicate leftOut) {
        totals = database.totals();
        changes = totals.keys.changes();
        for (int slot = 0; (slot = database.nextOccupied(slot, false)) < database.slots(); slot++) {
            long keys = database.size(slot);
            if (keys > 0 && !leftOut.test(slot)) {
                add(slot, keys);
            }
        }
    }

    private void add(int slot, long keys) {
        if (count == slots.length) {
            slots = Arrays.copyOf(slots, count * 2);
            ends = Arrays.copyOf(ends, count * 2);
        }
        sum += keys;
        slots[count] = slot;
        ends[count++] = sum;
    }

    /** Whether the weights are good enough for one more choice in a database. */
    boolean serve(Database database) {
        long changed = totals.keys.changes() - changes;
        return database.totals() == totals
                && (changed == 0 || (changed <= sum / CHANGED_DIVISOR && inexactChoices.incrementAndGet() <= INEXACT_CHOICES_MAX));
    }

    boolean isEmpty() {
        return count == 0;
    }

    int pick(RandomGenerator random) {
        int found = Arrays.binarySearch(ends, 0, count, random.nextLong(sum) + 1);
        return slots[found >= 0 ? found : -found - 1];
    }
}
