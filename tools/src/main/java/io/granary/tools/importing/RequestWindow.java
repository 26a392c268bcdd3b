package io.granary.tools.importing;

/**
 * Decides how many values are requested at once. Redis keeps all replies in its memory until they are read, so large values need a small
 * window, and small ones need a large window to save round trips. SCAN returns keys in the order of their hashes, so the values that were
 * read are a random sample of their database. For one thread.
 */
final class RequestWindow {

    private static final int KEYS_MIN = 8;
    private static final int KEYS_MAX = 256;
    private static final long BYTES = 256 << 10;

    private long keys;
    private long bytes;

    /** Notes the length of a key and its payload. */
    void add(long length) {
        keys++;
        bytes += length;
    }

    /** The window grows no faster than the sample. */
    int keys() {
        long fitting = BYTES / Math.max(1, bytes / Math.max(1, keys));
        return Math.clamp(Math.min(keys, fitting), KEYS_MIN, KEYS_MAX);
    }

    /** Forgets the sample, because another database begins. */
    void reset() {
        keys = 0;
        bytes = 0;
    }
}
