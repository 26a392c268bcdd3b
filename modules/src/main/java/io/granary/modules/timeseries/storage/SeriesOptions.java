package io.granary.modules.timeseries.storage;

/**
 * The options of {@code TS.CREATE}, except for the labels.
 *
 * @param retentionMs samples expire when the newest one is later by more than this; 0 for never
 * @param chunkBytes only reported, and written to RDB files
 * @param uncompressed as {@code chunkBytes}
 * @param ignoredMs with the policy {@code LAST}, a sample is ignored if it is within this time and within {@code ignoredDifference}
 *     of the newest one
 */
public record SeriesOptions(
        long retentionMs, int chunkBytes, boolean uncompressed, DuplicatePolicy policy, long ignoredMs, double ignoredDifference) {

    public boolean isValid() {
        return retentionMs >= 0 && chunkBytes > 0 && chunkBytes % Long.BYTES == 0 && ignoredMs >= 0 && ignoredDifference >= 0;
    }
}
