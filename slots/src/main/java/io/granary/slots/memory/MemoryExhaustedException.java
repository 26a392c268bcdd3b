package io.granary.slots.memory;

/**
 * Thrown when the reserved region is full. The node then stores far more data than the machine has memory. Work that is repeated later
 * also throws it while other requests fill the Java heap.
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
