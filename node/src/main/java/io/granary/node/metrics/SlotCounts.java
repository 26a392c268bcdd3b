package io.granary.node.metrics;

import io.granary.slots.Slot;
import java.util.Arrays;

/**
 * The counters of one event loop for the commands of each slot. Only that event loop writes them. Other threads read them
 * without a lock, so a sum may miss the last few commands. A single counter never decreases: see {@link SlotStatistics#forget}.
 *
 * <p>The counters of a slot lie side by side and take half a cache line. Neighbouring slots share a page, which is created when
 * one of its slots is first used. All counters together do not fit into the nearest caches. So the event loop first
 * {@link #note notes} the costs of its commands in a short list, and adds them up after the batch. Then the cache misses
 * overlap, because they do not depend on each other. If each command updated its counter itself, the next reading of the clock
 * would wait for every single miss.
 */
public final class SlotCounts {

    /** Time in commands, in nanoseconds. */
    static final int NANOS = 0;
    /** Bytes of requests. */
    static final int BYTES_IN = 1;
    /** Bytes of replies. */
    static final int BYTES_OUT = 2;

    private static final int WIDTH_LOG = 2;
    private static final int PAGE_LOG = 8;
    private static final int PAGE_MASK = (1 << PAGE_LOG) - 1;
    private static final int NOTES = 64;

    private final long[][] pages = new long[Slot.COUNT >> PAGE_LOG][];
    private final int[] slots = new int[NOTES];
    private final long[] costs = new long[NOTES * 3];
    private int noted;

    /** Notes the costs of a command. {@link #settle} adds them to the counters of its slot. */
    public void note(int slot, long nanos, long bytesIn, long bytesOut) {
        if (noted == NOTES) {
            settle();
        }
        int i = noted++;
        slots[i] = slot;
        costs[3 * i + NANOS] = nanos;
        costs[3 * i + BYTES_IN] = bytesIn;
        costs[3 * i + BYTES_OUT] = bytesOut;
    }

    /** Adds the noted costs to the counters. */
    public void settle() {
        for (int i = 0; i < noted; i++) {
            add(slots[i], costs[3 * i + NANOS], costs[3 * i + BYTES_IN], costs[3 * i + BYTES_OUT]);
        }
        noted = 0;
    }

    void add(int slot, long nanos, long bytesIn, long bytesOut) {
        long[] page = pages[slot >> PAGE_LOG];
        if (page == null) {
            page = new long[1 << PAGE_LOG + WIDTH_LOG];
            pages[slot >> PAGE_LOG] = page;
        }
        int at = (slot & PAGE_MASK) << WIDTH_LOG;
        page[at + NANOS] += nanos;
        page[at + BYTES_IN] += bytesIn;
        page[at + BYTES_OUT] += bytesOut;
    }

    /** Drops all counters. Any thread may do this. Costs that the event loop adds meanwhile may be dropped, too. */
    void clear() {
        Arrays.fill(pages, null);
    }

    long of(int slot, int kind) {
        long[] page = pages[slot >> PAGE_LOG];
        return page == null ? 0 : page[((slot & PAGE_MASK) << WIDTH_LOG) + kind];
    }
}
