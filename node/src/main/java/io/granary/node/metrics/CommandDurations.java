package io.granary.node.metrics;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The {@link LatencyHistogram} of each command on one event loop.
 *
 * <p>The histograms of a mixed workload do not fit into the CPU caches. So the event loop appends each duration to a short list, which is
 * counted when it is full or when any thread reads a histogram. The cache misses of the whole list then overlap.
 */
final class CommandDurations {

    static final int NOTES = 128;
    private static final int COMMAND_BITS = Character.SIZE;

    @GuardedBy("this")
    private final @Nullable LatencyHistogram[] histograms;
    /** Each has the nanoseconds above the index of the command. */
    private final long[] notes = new long[NOTES];
    /** Only the event loop writes it. */
    private final AtomicInteger noted = new AtomicInteger();
    @GuardedBy("this")
    private int counted;

    CommandDurations(int commandCount) {
        histograms = new LatencyHistogram[commandCount];
    }

    /** Only the event loop calls this. */
    void note(int command, long nanos) {
        int at = noted.getPlain();
        notes[at] = (nanos << COMMAND_BITS) | command;
        noted.setRelease(at + 1);
        if (at + 1 == NOTES) {
            emptyNotes();
        }
    }

    private synchronized void emptyNotes() {
        try {
            countNotes();
        } finally {
            counted = 0;
            noted.setRelease(0);
        }
    }

    @GuardedBy("this")
    private void countNotes() {
        int end = noted.getAcquire();
        while (counted < end) {
            long note = notes[counted++];
            int command = (char) note;
            LatencyHistogram histogram = histograms[command];
            if (histogram == null) {
                histogram = new LatencyHistogram();
                histograms[command] = histogram;
            }
            histogram.record(note >>> COMMAND_BITS);
        }
    }

    synchronized void addTo(LatencyHistogram sum, int command) {
        countNotes();
        LatencyHistogram part = histograms[command];
        if (part != null) {
            sum.add(part);
        }
    }

    synchronized void clear() {
        counted = noted.getAcquire();
        Arrays.fill(histograms, null);
    }
}
