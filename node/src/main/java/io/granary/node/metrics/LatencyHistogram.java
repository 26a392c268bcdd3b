package io.granary.node.metrics;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Durations, counted with an error below 1 %.
 *
 * <p>Every doubling of the duration has {@value #STEPS} counters of equal width, and short durations have one counter for each
 * nanosecond. These are the counters of an HdrHistogram with two significant digits, which Redis uses, so percentiles are rounded
 * as in Redis. The counters up to a second would take 24 KB for each command and event loop, so they are allocated in small pages.
 *
 * <p>Not thread-safe.
 */
public final class LatencyHistogram {

    private static final int STEP_BITS = 7;
    private static final int STEPS = 1 << STEP_BITS;
    /** Durations below this value have one counter for each nanosecond. */
    private static final int EXACT = 2 * STEPS;
    private static final double NANOS_PER_MICRO = 1000;
    /** The upper end of the first bucket of LATENCY HISTOGRAM; each of the others ends at twice the one before. */
    private static final long FIRST_BUCKET_NANOS = 1024;
    private static final int PAGE_BITS = 4;
    private static final int PAGE_COUNTERS = 1 << PAGE_BITS;
    private static final long[] EMPTY = {};

    private long[][] pages = {};

    /**
     * A bucket of LATENCY HISTOGRAM that is not empty.
     *
     * @param micros its upper end
     * @param calls the calls in it and in all buckets below
     */
    public record Bucket(long micros, long calls) {}

    /** Counts a duration. */
    void record(long nanos) {
        int index = index(nanos);
        page(index >> PAGE_BITS)[index & (PAGE_COUNTERS - 1)]++;
    }

    private static int index(long nanos) {
        int widthBits = Long.numberOfLeadingZeros(EXACT - 1) - Long.numberOfLeadingZeros(nanos | (EXACT - 1));
        return (widthBits << STEP_BITS) + (int) (nanos >>> widthBits);
    }

    /** The width in nanoseconds of the durations that a counter counts, as a power of two. */
    private static int widthBits(int index) {
        return Math.max(0, (index >> STEP_BITS) - 1);
    }

    /** The shortest duration that a counter counts. */
    private static long least(int index) {
        int widthBits = widthBits(index);
        return (long) (index - (widthBits << STEP_BITS)) << widthBits;
    }

    /** The longest duration that a counter counts. */
    private static long most(int index) {
        return least(index + 1) - 1;
    }

    private long[] page(int number) {
        if (number >= pages.length) {
            int before = pages.length;
            pages = Arrays.copyOf(pages, number + 1);
            Arrays.fill(pages, before, pages.length, EMPTY);
        }
        if (pages[number].length == 0) {
            pages[number] = new long[PAGE_COUNTERS];
        }
        return pages[number];
    }

    /** Adds the counts of another histogram. */
    void add(LatencyHistogram other) {
        for (int number = other.pages.length - 1; number >= 0; number--) {
            long[] part = other.pages[number];
            long[] sums = part.length == 0 ? part : page(number);
            for (int i = 0; i < part.length; i++) {
                sums[i] += part[i];
            }
        }
    }

    /** How many durations were counted. */
    public long count() {
        long sum = 0;
        for (long[] page : pages) {
            for (long count : page) {
                sum += count;
            }
        }
        return sum;
    }

    /** The duration in microseconds that the given percentage of all {@link #count} durations does not exceed; 0 if there are none. */
    public double microsAt(double percentile, long count) {
        long wanted = Math.max(1, (long) (count * Math.min(percentile, 100) / 100 + 0.5));
        long seen = 0;
        for (int number = 0; number < pages.length; number++) {
            long[] page = pages[number];
            for (int i = 0; i < page.length; i++) {
                seen += page[i];
                if (seen >= wanted) {
                    int index = (number << PAGE_BITS) + i;
                    return (percentile == 0 ? least(index) : most(index)) / NANOS_PER_MICRO;
                }
            }
        }
        return 0;
    }

    /** What LATENCY HISTOGRAM tells. As in Redis, a bucket includes the counter that begins at its upper end. */
    public List<Bucket> buckets() {
        List<Bucket> buckets = new ArrayList<>();
        long seen = 0;
        long told = 0;
        int end = index(FIRST_BUCKET_NANOS);
        for (int i = 0; i >> PAGE_BITS < pages.length || seen > told; i++) {
            long[] page = i >> PAGE_BITS < pages.length ? pages[i >> PAGE_BITS] : EMPTY;
            seen += page.length == 0 ? 0 : page[i & (PAGE_COUNTERS - 1)];
            if (i == end) {
                if (seen > told) {
                    buckets.add(new Bucket((long) (most(i) / NANOS_PER_MICRO), seen));
                    told = seen;
                }
                end += STEPS;
            }
        }
        return buckets;
    }
}
