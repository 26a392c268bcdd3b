package io.granary.node.metrics;

import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * A session of HOTKEYS: the keys that take most of the time and of the network. Event loops add their calls at the same time, so the
 * keys are divided into parts, each with its own lock.
 */
public final class HotKeys {

    /** A longer key is not counted, because the counters keep the keys on the heap. */
    public static final int KEY_BYTES_MAX = 4096;
    private static final int PART_BITS = 3;
    private static final int PARTS = 1 << PART_BITS;
    /** The counters in each part for each key that is wanted, and the least of them. With more counters the sums are more exact. */
    private static final int COUNTERS = 4;
    private static final int COUNTERS_MIN = 128;

    private final Options options;
    private final long startedMs;
    /** In nanoseconds, because many calls take less than a microsecond. */
    private final Sums time = new Sums();
    private final Sums bytes = new Sums();
    private final @Nullable Top byTime;
    private final @Nullable Top byBytes;
    private volatile boolean active = true;
    private volatile long durationMs;

    /**
     * What is counted.
     *
     * @param keys how many keys GET returns for each metric
     * @param durationMs after this time the session ends by itself; 0 for never
     * @param ratio only one of so many calls counts for its keys
     * @param slots null for all slots
     */
    public record Options(boolean time, boolean bytes, int keys, long durationMs, int ratio, @Nullable SlotSet slots) {}

    /** The sums of all calls, of those in the selected slots, and of those that were counted for their keys. */
    public record Totals(long all, long selected, long sampled) {}

    public record Key(byte[] name, long sum) {}

    public HotKeys(Options options, long nowMs) {
        this.options = options;
        startedMs = nowMs;
        byTime = options.time() ? new Top(options.keys()) : null;
        byBytes = options.bytes() ? new Top(options.keys()) : null;
    }

    private static final class Sums {

        private final LongAdder all = new LongAdder();
        private final LongAdder selected = new LongAdder();
        private final LongAdder sampled = new LongAdder();

        void add(long amount, boolean isSelected, boolean isSampled) {
            all.add(amount);
            if (isSelected) {
                selected.add(amount);
            }
            if (isSelected && isSampled) {
                sampled.add(amount);
            }
        }

        Totals totals(long unit) {
            return new Totals(all.sum() / unit, selected.sum() / unit, sampled.sum() / unit);
        }
    }

    /** The keys of one metric. */
    private static final class Top {

        private final TopKeys[] parts = new TopKeys[PARTS];
        private final LongAdder sum = new LongAdder();

        Top(int keys) {
            for (int i = 0; i < PARTS; i++) {
                parts[i] = new TopKeys(Math.max(COUNTERS_MIN, COUNTERS * keys));
            }
        }

        void add(byte[] key, int part, long amount) {
            sum.add(amount);
            TopKeys keys = parts[part];
            synchronized (keys) {
                keys.add(key, amount);
            }
        }

        List<Key> largest(int count) {
            List<Key> largest = new ArrayList<>();
            for (TopKeys part : parts) {
                synchronized (part) {
                    part.largest(count).forEach(counter -> largest.add(new Key(counter.name(), counter.sure())));
                }
            }
            largest.sort(Comparator.comparingLong(Key::sum).reversed());
            return largest.subList(0, Math.min(count, largest.size()));
        }
    }

    /** Adds a call with keys. Returns whether the caller has to pass its keys to {@link #add}. */
    public boolean called(int slot, long nanos, long netBytes) {
        boolean selected = options.slots() == null || options.slots().contains(slot);
        boolean sampled = options.ratio() == 1 || ThreadLocalRandom.current().nextInt(options.ratio()) == 0;
        time.add(nanos, selected, sampled);
        bytes.add(netBytes, selected, sampled);
        return selected && sampled;
    }

    /** Adds the share of a key in a call. The key has at most {@link #KEY_BYTES_MAX} bytes. */
    public void add(byte[] key, long nanos, long netBytes) {
        int part = (Arrays.hashCode(key) * 0x9E3779B9) >>> (Integer.SIZE - PART_BITS);
        if (byTime != null) {
            byTime.add(key, part, nanos);
        }
        if (byBytes != null) {
            byBytes.add(key, part, netBytes);
        }
    }

    /** Whether calls are counted. The session ends here if its time is over. */
    public boolean isActive(long nowMs) {
        if (active && options.durationMs() > 0 && nowMs - startedMs >= options.durationMs()) {
            stop(nowMs);
        }
        return active;
    }

    /** Ends the session. Its figures remain. */
    public synchronized void stop(long nowMs) {
        if (active) {
            long passedMs = nowMs - startedMs;
            // without calls, the end is noticed later
            durationMs = options.durationMs() > 0 ? Math.min(passedMs, options.durationMs()) : passedMs;
            active = false;
        }
    }

    public Options options() {
        return options;
    }

    /** In Unix milliseconds. */
    public long startedMs() {
        return startedMs;
    }

    public long durationMs(long nowMs) {
        return isActive(nowMs) ? nowMs - startedMs : durationMs;
    }

    /** In microseconds. */
    public Totals time() {
        return time.totals(TimeUnit.MICROSECONDS.toNanos(1));
    }

    public Totals bytes() {
        return bytes.totals(1);
    }

    /** The keys with the most time in nanoseconds, largest first. */
    public List<Key> byTime() {
        return byTime == null ? List.of() : byTime.largest(options.keys());
    }

    /** The keys with the most bytes in requests and replies, largest first. */
    public List<Key> byBytes() {
        return byBytes == null ? List.of() : byBytes.largest(options.keys());
    }

    /** The share of the key with the most time, from 0 to 1. */
    public double timeOfHottest() {
        return share(byTime(), time.sampled.sum());
    }

    /** The share of the key with the most bytes, from 0 to 1. */
    public double bytesOfHottest() {
        return share(byBytes(), bytes.sampled.sum());
    }

    private static double share(List<Key> keys, long sum) {
        return keys.isEmpty() || sum == 0 ? 0 : Math.min(1, (double) keys.getFirst().sum() / sum);
    }

    /** The bytes of all keys that were counted. */
    public long countedBytes() {
        return byBytes == null ? 0 : byBytes.sum.sum();
    }
}
