package io.granary.modules.timeseries.storage;

import java.util.Arrays;

/** A list of samples that can be cleared and filled again. */
public final class Samples {

    private static final int INITIAL_CAPACITY = 64;

    private long[] timestamps = new long[INITIAL_CAPACITY];
    private double[] values = new double[INITIAL_CAPACITY];
    private int size;

    public int size() {
        return size;
    }

    public long timestamp(int index) {
        return timestamps[index];
    }

    public double value(int index) {
        return values[index];
    }

    public void add(long timestamp, double value) {
        if (size == timestamps.length) {
            timestamps = Arrays.copyOf(timestamps, 4 * size);
            values = Arrays.copyOf(values, 4 * size);
        }
        timestamps[size] = timestamp;
        values[size++] = value;
    }

    public void clear() {
        size = 0;
    }

    /** The index of the first sample at or after a timestamp. The samples must be sorted. */
    public int ceiling(long timestamp) {
        int found = Arrays.binarySearch(timestamps, 0, size, timestamp);
        return found < 0 ? -found - 1 : found;
    }

    /** The index of the first sample after a timestamp. The samples must be sorted. */
    public int higher(long timestamp) {
        return timestamp == Long.MAX_VALUE ? size : ceiling(timestamp + 1);
    }

    /** Inserts a sample into sorted samples, or replaces the one with its timestamp. */
    void put(long timestamp, double value) {
        int index = ceiling(timestamp);
        if (index == size || timestamps[index] != timestamp) {
            add(timestamp, value);
            System.arraycopy(timestamps, index, timestamps, index + 1, size - index - 1);
            System.arraycopy(values, index, values, index + 1, size - index - 1);
        }
        timestamps[index] = timestamp;
        values[index] = value;
    }

    /** Removes the samples from one index up to another one, which stays. */
    void remove(int from, int to) {
        System.arraycopy(timestamps, to, timestamps, from, size - to);
        System.arraycopy(values, to, values, from, size - to);
        size -= to - from;
    }
}
