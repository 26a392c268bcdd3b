package io.granary.node.condition;

import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.keyspace.Eviction;
import io.granary.slots.keyspace.EvictionPolicy;
import java.util.concurrent.atomic.LongAdder;

/** What all threads share of the eviction of one memory group, or of all keys: its settings, its latest result, and the refused writes. */
final class GroupEviction {

    /** The part of a limit that an eviction frees in advance. */
    private static final long SPARE_DIVISOR = 4096;
    private static final long SPARE_BYTES_MAX = 64 << 10;

    private final LongAdder refused = new LongAdder();
    private volatile Eviction.Settings settings = new Eviction.Settings(EvictionPolicy.NOEVICTION, 1, 0, 0);
    private volatile boolean exhausted;
    private volatile boolean leftOnlyBlessed;
    private volatile CommandException full = Errors.OUT_OF_MEMORY;

    void configure(EvictionPolicy policy, int samples, int decayMinutes, long limitBytes) {
        settings = new Eviction.Settings(policy, samples, decayMinutes, Math.min(limitBytes / SPARE_DIVISOR, SPARE_BYTES_MAX));
    }

    void name(String group) {
        full = new CommandException(Errors.OUT_OF_MEMORY.text() + " Memory group: " + group);
    }

    Eviction.Settings settings() {
        return settings;
    }

    /** Notes the result of an eviction. It writes only a change, because all threads read these fields. */
    void ended(boolean foundNoKey, boolean foundBlessed) {
        if (exhausted != foundNoKey || leftOnlyBlessed != foundBlessed) {
            leftOnlyBlessed = foundBlessed;
            exhausted = foundNoKey;
        }
    }

    /** Whether the last eviction has ended because it found no key. */
    boolean isExhausted() {
        return exhausted;
    }

    /** Whether the latest search without success has found blessed keys. */
    boolean leftOnlyBlessed() {
        return leftOnlyBlessed;
    }

    /** The error for writes while the group is full. */
    CommandException full() {
        return full;
    }

    void countRefused() {
        refused.increment();
    }

    long refused() {
        return refused.sum();
    }

    void resetRefused() {
        refused.reset();
    }
}
