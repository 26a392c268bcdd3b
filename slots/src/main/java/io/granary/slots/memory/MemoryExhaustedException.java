package io.granary.slots.memory;

/**
 * Thrown when the reserved region is full, or when the {@link AllocationGate} refuses an allocation. Work that is repeated later also
 * throws it while other requests fill the Java heap.
 */
public final class MemoryExhaustedException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    MemoryExhaustedException(long bytes) {
        this("no room for " + bytes + " bytes in the reserved memory");
    }

    public MemoryExhaustedException(String reason) {
        super(reason);
    }
}
