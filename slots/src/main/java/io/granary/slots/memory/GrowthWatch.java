package io.granary.slots.memory;

import java.util.function.LongPredicate;

/**
 * Asks for memory while packed bytes become data. Their real size shows only then, and most values grow in allocations that are too small
 * for the {@link AllocationGate}. So the allocators report all new pages and buffers to the watch of their thread. For one thread.
 */
public final class GrowthWatch {

    /** The growth between two questions. */
    public static final long STEP_BYTES = 1 << 20;

    private static final ScopedValue<GrowthWatch> OF_THREAD = ScopedValue.newInstance();

    private final LongPredicate refuses;
    private long creditBytes;
    private boolean refused;

    /**
     * @param claimedBytes the growth that needs no question
     * @param refuses decides on the next allocation. It may wait
     */
    public GrowthWatch(long claimedBytes, LongPredicate refuses) {
        this.refuses = refuses;
        creditBytes = claimedBytes + STEP_BYTES;
    }

    /** A watch that refuses nothing. */
    public static GrowthWatch open() {
        return new GrowthWatch(0, _ -> false);
    }

    /**
     * Runs work whose allocations this watch sees.
     *
     * @throws MemoryExhaustedException if the work has failed after a refusal, whatever it has thrown
     */
    @SuppressWarnings("UnusedException")
    public <T, X extends Exception> T during(ScopedValue.CallableOp<T, X> work) throws X {
        try {
            return ScopedValue.where(OF_THREAD, this).call(work);
        } catch (Exception failure) {
            // some callers of the allocators take a refusal for a damaged value
            requireNoRefusal();
            throw failure;
        }
    }

    /** Called by an allocator before it takes memory. */
    static void beforeAllocation(long bytes) {
        if (OF_THREAD.isBound()) {
            OF_THREAD.get().add(bytes);
        }
    }

    /** Announces growth that no allocator of this thread reports. Throws a {@link MemoryExhaustedException} if it is refused. */
    public void add(long bytes) {
        creditBytes -= bytes;
        if (creditBytes < 0) {
            refused = refused || refuses.test(bytes);
            requireNoRefusal();
            creditBytes = STEP_BYTES;
        }
    }

    /** Throws a {@link MemoryExhaustedException} if an allocation has been refused. */
    public void requireNoRefusal() {
        if (refused) {
            throw new MemoryExhaustedException("the unpacked data do not fit into the memory of this node");
        }
    }
}
