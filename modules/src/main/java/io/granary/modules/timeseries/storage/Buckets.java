package io.granary.modules.timeseries.storage;

/** A division of time into buckets of one duration, one of which starts at {@code alignment}. The first one may start before 0. */
public record Buckets(long duration, long alignment) {

    /** The start of the bucket with a timestamp. */
    public long startOf(long timestamp) {
        return timestamp - Math.floorMod(timestamp - alignment, duration);
    }

    public boolean contains(long start, long timestamp) {
        return Long.compareUnsigned(timestamp - start, duration) < 0;
    }

    /** The start of the next bucket, but at most the highest timestamp. */
    public long end(long start) {
        return start > Long.MAX_VALUE - duration ? Long.MAX_VALUE : start + duration;
    }

    /** The last timestamp of a bucket. */
    public long last(long start) {
        return start > Long.MAX_VALUE - duration ? Long.MAX_VALUE : start + duration - 1;
    }

    /** The first timestamp of a bucket. */
    public static long first(long start) {
        return Math.max(0, start);
    }
}
