package io.granary.tools.move;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** The progress of a move. The threads that move slots update it, and the threads that display it read it. */
public final class Progress {

    /** All keys may have moved while empty slots have not. */
    private static final double UNFINISHED_SHARE_MAX = 0.99;

    private final int slotsInAll;
    private final long keysInAll;
    private final AtomicInteger slots = new AtomicInteger();
    private final AtomicLong keys = new AtomicLong();
    private volatile String awaited = "the targets have taken over their slots";

    /** @param keysInAll the number of keys before the move; clients may add and delete keys meanwhile */
    public Progress(int slotsInAll, long keysInAll) {
        this.slotsInAll = slotsInAll;
        this.keysInAll = keysInAll;
    }

    /** Counts slots and keys that have moved. Negative numbers take back those of a failed move. */
    void moved(int someSlots, long someKeys) {
        slots.addAndGet(someSlots);
        keys.addAndGet(someKeys);
    }

    void awaits(String condition) {
        awaited = condition;
    }

    /** What the move waits for after all slots are copied; empty before that. */
    public String awaited() {
        return slots() == slotsInAll ? awaited : "";
    }

    public int slotsInAll() {
        return slotsInAll;
    }

    public long keysInAll() {
        return keysInAll;
    }

    public int slots() {
        return slots.get();
    }

    public long keys() {
        return keys.get();
    }

    /** The completed part of the work, from 0 to 1. It is based on the keys, or on the slots if there are no keys. */
    public double share() {
        double share = keysInAll > 0 ? (double) keys() / keysInAll : slotsInAll > 0 ? (double) slots() / slotsInAll : 1;
        return slots() == slotsInAll ? 1 : Math.min(share, UNFINISHED_SHARE_MAX);
    }
}
