package io.granary.node.features.compression;

/**
 * The memory for values that stay uncompressed because they keep being edited. They may take half of the free memory. A cache has none,
 * so it gives them up to an eighth of its limit, and evicts keys for them in small steps.
 */
final class ReopenedBudget {

    private static final int CACHE_DIVISOR = 8;
    private static final int STEP_DIVISOR = 128;
    private static final long STEP_BYTES_MAX = 8 << 20;
    /** The list of these values takes up to a tenth of their budget from the Java heap. */
    private static final long BYTES_MAX = Math.min(512 << 20, Runtime.getRuntime().maxMemory());

    private ReopenedBudget() {}

    /**
     * The budget until the next tick.
     *
     * @param reopenedBytes the part of the data that these values take now
     * @param headroomBytes the limit less the data; may be negative
     */
    static long bytes(long reopenedBytes, long dataBytes, long headroomBytes, boolean isCache) {
        long headroom = Math.min(headroomBytes, Long.MAX_VALUE / 4);
        long bytes = (reopenedBytes + headroom) / 2;
        if (isCache) {
            long limit = dataBytes + headroom;
            long step = Math.min(limit / STEP_DIVISOR, STEP_BYTES_MAX);
            bytes = Math.max(bytes, Math.min(limit / CACHE_DIVISOR, reopenedBytes + headroom + step));
        }
        return Math.clamp(bytes, 0, BYTES_MAX);
    }
}
