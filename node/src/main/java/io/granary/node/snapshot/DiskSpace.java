package io.granary.node.snapshot;

/**
 * One measurement of the volume with a node's data files, and the rules of the {@link DiskBudget} that follow from it.
 *
 * @param freeBytes the free space, and the temporary file of a running save or rewrite
 * @param snapshotBytes the estimated length of the next RDB file or base file
 * @param garbageBytes the space that an automatic rewrite of the append-only file would free
 */
public record DiskSpace(long freeBytes, long totalBytes, long snapshotBytes, long garbageBytes) {

    private static final int MARGINS_IN_VOLUME = 20;
    private static final int MEASUREMENTS_IN_MARGIN = 8;
    private static final long MARGIN_BYTES = 64 << 20;

    /** The space for small files such as {@code nodes.conf}, for errors of the estimate, and for the writes between two measurements. */
    long marginBytes() {
        return Math.min(totalBytes / MARGINS_IN_VOLUME, Math.max(MARGIN_BYTES, snapshotBytes / 4));
    }

    /** What is free beside the next snapshot and the margin. */
    private long spareBytes() {
        return freeBytes - snapshotBytes - marginBytes();
    }

    public boolean fitsSnapshot() {
        return freeBytes >= snapshotBytes;
    }

    /** Whether the changes since the last rewrite have taken half of their space. The other half is for those during the rewrite. */
    public boolean needsRewrite() {
        return fitsSnapshot() && garbageBytes > Math.max(marginBytes() / 4, spareBytes());
    }

    /** How far the incremental files may grow during a rewrite that begins now. If the base does not fit anyway, no write waits for it. */
    public long incrementBytesMax() {
        return fitsSnapshot() ? Math.max(0, spareBytes()) : Long.MAX_VALUE;
    }

    /** How far the files may grow before the next measurement. A burst must not take the space of the rewrite that it makes due. */
    long unmeasuredBytesMax() {
        return Math.max(measurementStepBytes(), incrementBytesMax() / 2);
    }

    /** After so many appended bytes, the next measurement is due. */
    long measurementStepBytes() {
        return marginBytes() / MEASUREMENTS_IN_MARGIN;
    }

    /**
     * Whether a running save leaves the append-only file its space: now, and for the next rewrite. The next base file is at least as long
     * as what the save has written, so a high estimate alone stops no save.
     *
     * @param replacedBytes the length of the former RDB file
     */
    boolean allowsSave(long writtenBytes, long replacedBytes) {
        long leftBytes = freeBytes - writtenBytes;
        boolean crowdsOutBase = writtenBytes > replacedBytes && leftBytes + replacedBytes < writtenBytes + 2 * marginBytes();
        // Only one snapshot runs at a time. A save is slow to react under load, so it leaves the changes a quarter of their space.
        boolean delaysLastRewrite = needsRewrite() && spareBytes() < garbageBytes / 3;
        return leftBytes >= marginBytes() && !crowdsOutBase && !delaysLastRewrite;
    }

    /** Whether the operator should act. Garbage counts as free, so the answer does not change with each rewrite. */
    public boolean isScarce() {
        return !fitsSnapshot() || spareBytes() + garbageBytes < snapshotBytes / 2;
    }
}
