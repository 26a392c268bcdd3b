package io.granary.slots.keyspace;

import java.util.concurrent.atomic.AtomicLong;

/** Counts how much of a {@link HeapLimit} all clients together have taken. From any thread. */
public final class HeapShare {

    /** After clients have taken so many bytes, the share also asks whether the heap as a whole has room. */
    private static final long UNMEASURED_BYTES_MAX = 1 << 18;

    private final HeapLimit limit;
    private final long bytes;
    private final AtomicLong taken = new AtomicLong();
    private final AtomicLong unmeasured = new AtomicLong();

    public HeapShare(HeapLimit limit) {
        this(limit, limit.bytes());
    }

    /** A share for searches with a size of its own. */
    public HeapShare(long bytes) {
        this(HeapLimit.SEARCHES, bytes);
    }

    private HeapShare(HeapLimit limit, long bytes) {
        this.limit = limit;
        this.bytes = bytes;
    }

    public long bytes() {
        return bytes;
    }

    public long taken() {
        return taken.get();
    }

    /** Takes a part. Returns false, and takes nothing, if too little is left. */
    public boolean take(long part) {
        if (taken.addAndGet(part) <= bytes && heapHasRoom(part)) {
            return true;
        }
        give(part);
        return false;
    }

    private boolean heapHasRoom(long part) {
        if (limit.isOnHeap() && unmeasured.addAndGet(part) > UNMEASURED_BYTES_MAX) {
            if (!JavaHeap.hasRoom(part)) {
                return false;
            }
            unmeasured.set(0);
        }
        return true;
    }

    /** The error for a client that needs more than this share. */
    public String refusal() {
        return limit.refusal();
    }

    /** Gives a part back. */
    public void give(long part) {
        taken.addAndGet(-part);
    }
}
