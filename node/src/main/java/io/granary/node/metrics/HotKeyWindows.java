package io.granary.node.metrics;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/** The continuous tracking of hot keys that {@code hotkeys-top-k} enables: the access rates of the last complete window. For any thread. */
public final class HotKeyWindows {

    /** With more counters than reported keys, the rates are more exact. */
    private static final int COUNTERS_MIN = 256;

    private final int keys;
    private final int percentage;
    private final long windowMs;
    /** The number of the present window since the epoch. */
    private long window;
    private TopKeys present;
    private List<Rate> complete = List.of();

    /** The estimated accesses of a key per second. */
    public record Rate(byte[] key, int database, long perSecond) {}

    public HotKeyWindows(int keys, int percentage, long windowMs) {
        this.keys = keys;
        this.percentage = percentage;
        this.windowMs = windowMs;
        present = counters();
    }

    private TopKeys counters() {
        return new TopKeys(Math.max(COUNTERS_MIN, 2 * keys));
    }

    /** Whether the caller has to pass the keys of a call to {@link #add}. */
    public boolean samples() {
        return ThreadLocalRandom.current().nextInt(100) < percentage;
    }

    /** Counts an access. The key has at most {@link HotKeys#KEY_BYTES_MAX} bytes. */
    public synchronized void add(int database, byte[] key, long nowMs) {
        rotate(nowMs);
        present.add(ByteBuffer.allocate(Integer.BYTES + key.length).putInt(database).put(key).array(), 1);
    }

    /** The hottest keys of the last complete window, the hottest first. */
    public synchronized List<Rate> rates(long nowMs) {
        rotate(nowMs);
        return complete;
    }

    private void rotate(long nowMs) {
        long now = nowMs / windowMs;
        // the clock of another event loop may be a moment behind
        if (now != window && now != window - 1) {
            complete = now == window + 1 ? present.largest(keys).stream().map(this::rate).toList() : List.of();
            present = counters();
            window = now;
        }
    }

    private Rate rate(TopKeys.Counter counter) {
        byte[] name = counter.name();
        return new Rate(Arrays.copyOfRange(name, Integer.BYTES, name.length), ByteBuffer.wrap(name).getInt(),
                Math.round(counter.sure() * 100.0 / percentage * 1000 / windowMs));
    }
}
