package io.granary.slots.memory;

import io.granary.resp.Segments;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;

/**
 * Sorts 64-bit numbers in native memory, such as the addresses of elements. There may be more of them than the Java heap can
 * hold. This is a merge sort that uses runs which are already sorted. If all numbers are already in ascending or descending
 * order, it needs only one pass.
 */
public final class NativeSort {
    private static final ValueLayout.OfLong NUMBER = ValueLayout.JAVA_LONG;

    /** Insertion sort creates runs of this length. */
    private static final int SHORT_RUN = 8;

    private final MemorySegment numbers;
    private final Order order;

    private NativeSort(MemorySegment numbers, Order order) {
        this.numbers = numbers;
        this.order = order;
    }

    /** Compares two of the numbers, or the data that they refer to. */
    @FunctionalInterface
    public interface Order {

        /** Returns a negative number if the first one comes before the other. */
        int compare(long one, long other);
    }

    /** Sorts the first {@code count} numbers of an aligned segment. Equal numbers keep their order. */
    public static void sort(MemorySegment numbers, long count, Order order) {
        NativeSort sort = new NativeSort(numbers, order);
        if (!sort.isOneRun(count)) {
            for (long from = 0; from < count; from += SHORT_RUN) {
                sort.insert(from, Math.min(count, from + SHORT_RUN));
            }
            sort.mergeRuns(count);
        }
    }

    /**
     * As {@link #sort}, but only the first {@code wanted} numbers are right afterwards. If they are few, most others need one comparison:
     * with the last one that is wanted so far.
     */
    public static void sortFirst(MemorySegment numbers, long count, long wanted, Order order) {
        long room = Math.min(count, 2 * wanted + SHORT_RUN);
        sort(numbers, room, order);
        for (long next = room; next < count && wanted > 0; ) {
            long last = numbers.getAtIndex(NUMBER, wanted - 1);
            long kept = wanted;
            for (; next < count && kept < room; next++) {
                long number = numbers.getAtIndex(NUMBER, next);
                if (order.compare(number, last) < 0) {
                    numbers.setAtIndex(NUMBER, kept++, number);
                }
            }
            sort(numbers, kept, order);
        }
    }

    private long get(long index) {
        return numbers.getAtIndex(NUMBER, index);
    }

    private void set(long index, long number) {
        numbers.setAtIndex(NUMBER, index, number);
    }

    /** Whether all numbers are sorted. If they are in descending order, this method reverses them. */
    private boolean isOneRun(long count) {
        long ascending = 1;
        while (ascending < count && order.compare(get(ascending - 1), get(ascending)) <= 0) {
            ascending++;
        }
        long descending = 1;
        while (ascending == 1 && descending < count && order.compare(get(descending - 1), get(descending)) > 0) {
            descending++;
        }
        if (ascending < count && descending == count) {
            for (long low = 0, high = count - 1; low < high; low++, high--) {
                long number = get(low);
                set(low, get(high));
                set(high, number);
            }
        }
        return ascending >= count || descending == count;
    }

    private void insert(long from, long end) {
        for (long i = from + 1; i < end; i++) {
            long number = get(i);
            long place = i;
            for (; place > from && order.compare(get(place - 1), number) > 0; place--) {
                set(place, get(place - 1));
            }
            set(place, number);
        }
    }

    private void mergeRuns(long count) {
        try (Arena arena = new GatedArena()) {
            MemorySegment left = arena.allocate(NUMBER, Math.max(1, count));
            for (long run = SHORT_RUN; run < count; run *= 2) {
                for (long from = 0; from + run < count; from += 2 * run) {
                    merge(from, from + run, Math.min(count, from + 2 * run), left);
                }
            }
        }
    }

    /** Merges two neighbouring runs. The first run is copied to {@code left} before. */
    private void merge(long from, long middle, long end, MemorySegment left) {
        if (order.compare(get(middle - 1), get(middle)) <= 0) {
            return;
        }
        long leftCount = middle - from;
        Segments.copy(numbers, from * NUMBER.byteSize(), left, 0, leftCount * NUMBER.byteSize());
        long taken = 0;
        long right = middle;
        for (long at = from; taken < leftCount; at++) {
            long next = left.getAtIndex(NUMBER, taken);
            if (right < end && order.compare(next, get(right)) > 0) {
                set(at, get(right++));
            } else {
                set(at, next);
                taken++;
            }
        }
    }
}
