package io.granary.modules.tdigest;

import io.granary.modules.sketch.Header;
import io.granary.slots.command.CommandException;
import io.granary.slots.packed.NativeBytes;

/**
 * A t-digest in a buffer (Dunning, Ertl: Computing extremely accurate quantiles using t-digests, 2019). It summarizes observations as
 * centroids: a mean with the number of its observations, which is its weight. Centroids at both ends stay small, so extreme quantiles are
 * the most accurate.
 *
 * <pre>
 * header     compression 8 | min 8 | max 8 | merged centroids 4 | unmerged centroids 4 | merges 8 | merged weight 8 | unmerged weight 8
 * block      the merged centroids in the order of their means | the unmerged ones in the order in which they came
 *
 * centroid   mean 8 | weight 8
 * </pre>
 *
 * <p>If the buffer has only the header, {@link #add} appends the new centroids to this. That is enough as long as there is no merge.
 */
public final class TDigest extends Header {

    static final int CENTROID_BYTES = 16;

    private static final CommandException OVERFLOW = new CommandException("ERR T-Digest: overflow detected");

    private static final int COMPRESSION = 0;
    private static final int MIN = 8;
    private static final int MAX = 16;
    private static final int MERGED = 24;
    private static final int UNMERGED = 28;
    private static final int MERGES = 32;
    private static final int MERGED_WEIGHT = 40;
    private static final int UNMERGED_WEIGHT = 48;
    private static final int BYTES = 56;

    private static final int WEIGHT = 8;

    /** Longer ranges spread equal means over both sides when they are sorted. Otherwise many equal means take quadratic time. */
    private static final int SORTED_AS_IN_REDIS_MAX = 8192;

    public TDigest(NativeBytes bytes) {
        super(bytes);
    }

    /** Describes a digest without observations. */
    public TDigest begin(long compression) {
        clear();
        setLong(COMPRESSION, compression);
        setDouble(MIN, Double.MAX_VALUE);
        setDouble(MAX, -Double.MAX_VALUE);
        return this;
    }

    /** Sets the facts of a digest from a file. Its merged centroids must follow, with {@link #appendMerged}. */
    public void restore(double min, double max, long merges, long weight) {
        setDouble(MIN, min);
        setDouble(MAX, max);
        setLong(MERGES, merges);
        setLong(MERGED_WEIGHT, weight);
    }

    /** Adds a merged centroid without weight. */
    public void appendMerged(double mean) {
        append(mean, 0);
        setInt(MERGED, merged() + 1);
    }

    // -- the header

    @Override
    public long length() {
        return BYTES;
    }

    @Override
    public long blockLength(int block) {
        return ((long) merged() + unmerged()) * CENTROID_BYTES;
    }

    @Override
    public boolean isValid() {
        return compression() >= 1 && compression() <= BYTES_MAX && capacity() * CENTROID_BYTES <= BYTES_MAX - BYTES
                && merged() >= 0 && unmerged() >= 0 && (long) merged() + unmerged() <= capacity()
                && mergedWeight() >= 0 && unmergedWeight() >= 0 && observations() >= 0 && !Double.isNaN(min()) && !Double.isNaN(max());
    }

    public long compression() {
        return getLong(COMPRESSION);
    }

    /** The most centroids. */
    public long capacity() {
        return 6 * compression() + 10;
    }

    public double min() {
        return getDouble(MIN);
    }

    public double max() {
        return getDouble(MAX);
    }

    public int merged() {
        return getInt(MERGED);
    }

    int unmerged() {
        return getInt(UNMERGED);
    }

    /** How often centroids were merged. */
    public long merges() {
        return getLong(MERGES);
    }

    long mergedWeight() {
        return getLong(MERGED_WEIGHT);
    }

    long unmergedWeight() {
        return getLong(UNMERGED_WEIGHT);
    }

    public long observations() {
        return mergedWeight() + unmergedWeight();
    }

    // -- centroids

    private static long at(int centroid) {
        return BYTES + (long) centroid * CENTROID_BYTES;
    }

    public double mean(int centroid) {
        return getDouble(at(centroid));
    }

    public long weight(int centroid) {
        return getLong(at(centroid) + WEIGHT);
    }

    public void weight(int centroid, long weight) {
        setLong(at(centroid) + WEIGHT, weight);
    }

    private void set(int centroid, double mean, long weight) {
        setDouble(at(centroid), mean);
        weight(centroid, weight);
    }

    private void append(double mean, long weight) {
        long end = bytes.length();
        bytes.resize(end + CENTROID_BYTES);
        setDouble(end, mean);
        setLong(end + WEIGHT, weight);
    }

    /** Whether there is a merge while so many centroids are added. */
    boolean mergesWithin(int added) {
        return (long) merged() + unmerged() + added >= capacity();
    }

    /** @throws CommandException if the digest cannot count so much */
    public void add(double mean, long weight) {
        if (mergesWithin(1)) {
            merge();
        }
        if (mergesWithin(0) || weight > Long.MAX_VALUE - observations()) {
            throw OVERFLOW;
        }
        append(mean, weight);
        setDouble(MIN, mean < min() ? mean : min());
        setDouble(MAX, mean > max() ? mean : max());
        setInt(UNMERGED, unmerged() + 1);
        setLong(UNMERGED_WEIGHT, unmergedWeight() + weight);
    }

    /** Sorts all centroids, and joins neighbours as far as their place allows. Returns false if all were merged already. */
    public boolean merge() {
        if (unmerged() == 0) {
            return false;
        }
        int count = merged() + unmerged();
        sort(0, count - 1);
        double total = (double) mergedWeight() + (double) unmergedWeight();
        double scale = compression() / (2 * Math.PI * total * StrictMath.log(total));
        int last = 0;
        double before = 0;
        for (int next = 1; next < count; next++) {
            double joined = (double) weight(last) + (double) weight(next);
            if (fits(joined * scale, before / total) && fits(joined * scale, (before + joined) / total)) {
                long weight = weight(last) + Math.min(weight(next), Long.MAX_VALUE - weight(last));
                set(last, mean(last) + (mean(next) - mean(last)) * weight(next) / weight, weight);
            } else {
                before += (double) weight(last);
                set(++last, mean(next), weight(next));
            }
        }
        bytes.resize(at(last + 1));
        setInt(MERGED, last + 1);
        setInt(UNMERGED, 0);
        restore(min(), max(), merges() + 1, (long) total);
        setLong(UNMERGED_WEIGHT, 0);
        return true;
    }

    private static boolean fits(double size, double quantile) {
        return size <= quantile * (1 - quantile);
    }

    /** Quicksort with the pivot from the middle. The order of equal means decides which centroids are joined, so it is that of Redis. */
    private void sort(int from, int to) {
        int low = from;
        int high = to;
        while (high - low > 1) {
            int pivot = partition(low, high);
            // The shorter side is sorted by recursion, so the stack stays small.
            if (pivot - low < high - pivot) {
                sort(low, pivot - 1);
                low = pivot + 1;
            } else {
                sort(pivot + 1, high);
                high = pivot - 1;
            }
        }
        if (high > low && mean(low) > mean(high)) {
            swap(low, high);
        }
    }

    /** Returns the new place of the pivot. */
    private int partition(int low, int high) {
        swap((low + high) >>> 1, high);
        double pivot = mean(high);
        boolean spreads = high - low > SORTED_AS_IN_REDIS_MAX;
        int lower = low;
        for (int i = low; i < high; i++) {
            if (spreads && i % 2 == 0 ? !(mean(i) > pivot) : mean(i) < pivot) {
                swap(lower++, i);
            }
        }
        swap(lower, high);
        return lower;
    }

    private void swap(int one, int other) {
        double mean = mean(one);
        long weight = weight(one);
        set(one, mean(other), weight(other));
        set(other, mean, weight);
    }
}
