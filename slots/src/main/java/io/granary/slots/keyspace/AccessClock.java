package io.granary.slots.keyspace;

import java.util.random.RandomGenerator;

/**
 * Computes the access clock: 24 bits in each record that tell when, or how often, clients have used the key.
 *
 * <p>Under an LRU policy the clock is the time of the last access in seconds, modulo 2^24 (194 days). Under an LFU policy the
 * upper 16 bits are the minute of the last access, modulo 2^16, and the lower 8 bits are a counter. The counter grows with the
 * logarithm of the number of accesses and falls by one every {@code lfu-decay-time} minutes. Redis's evict.c uses the same clock.
 */
public final class AccessClock {

    /** The LFU counter of a new key. It is high enough that the key is not evicted before its first accesses are counted. */
    public static final int LFU_INITIAL = 5;

    private static final int LRU_MASK = 0xFFFFFF;
    private static final int MINUTE_MASK = 0xFFFF;
    private static final int COUNTER_MAX = 255;

    /**
     * An access up to this far in the future counts as the most recent, not as one before the clock wrapped. A snapshot or a slot
     * migration reads the time once, while clients continue to access the keys.
     */
    private static final int LEAD_MINUTES = 24 * 60;
    private static final int LEAD_SECONDS = 60 * LEAD_MINUTES;

    private AccessClock() {}

    public static int lru(long nowMs) {
        return (int) (nowMs / 1000) & LRU_MASK;
    }

    /** The time since the LRU clock was set, in milliseconds. The clock counts only whole seconds. */
    public static long idleMs(int clock, long nowMs) {
        return 1000L * elapsed(clock, lru(nowMs), LEAD_SECONDS, LRU_MASK);
    }

    private static int elapsed(int then, int now, int lead, int mask) {
        return Math.max(0, ((now + lead - then) & mask) - lead);
    }

    public static int lfu(long nowMs) {
        return lfu(nowMs, LFU_INITIAL);
    }

    public static int lfu(long nowMs, int counter) {
        return minute(nowMs) << 8 | counter;
    }

    private static int minute(long nowMs) {
        return (int) (nowMs / 60_000) & MINUTE_MASK;
    }

    /** The LFU counter at this time, after its decay since the last access. */
    public static int lfuCounter(int clock, long nowMs, int decayMinutes) {
        int counter = clock & COUNTER_MAX;
        if (decayMinutes == 0) {
            return counter;
        }
        return Math.max(0, counter - elapsed(clock >>> 8, minute(nowMs), LEAD_MINUTES, MINUTE_MASK) / decayMinutes);
    }

    /** The LFU clock after another access at this time. */
    public static int lfuAccessed(int clock, long nowMs, int decayMinutes, int logFactor, RandomGenerator random) {
        int counter = lfuCounter(clock, nowMs, decayMinutes);
        if (counter < COUNTER_MAX) {
            double probability = 1.0 / ((double) Math.max(0, counter - LFU_INITIAL) * logFactor + 1);
            if (random.nextDouble() < probability) {
                counter++;
            }
        }
        return lfu(nowMs, counter);
    }
}
