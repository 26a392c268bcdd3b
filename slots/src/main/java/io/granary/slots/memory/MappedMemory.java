package io.granary.slots.memory;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/** Memory for long buffers, straight from the operating system. Pages cost nothing until they are used, and can go back one by one. */
public final class MappedMemory {

    /** A multiple of the size of a page, and of a huge one. */
    public static final long STEP_BYTES = 2 << 20;

    private static final SystemMemory SYSTEM = new SystemMemory();

    private MappedMemory() {}

    /** Allocates zeros, which the arena frees. */
    public static MemorySegment allocate(long bytes, Arena arena) {
        return NativeMemory.map(SYSTEM, bytes, arena);
    }

    /**
     * A view of a mapping for buffers of sockets and codecs, which may refuse memory that another thread can close. The caller must not use
     * the view after the mapping is closed.
     */
    public static MemorySegment withoutScope(MemorySegment mapping) {
        return NativeMemory.withoutScope(mapping);
    }

    /**
     * Gives the whole steps between two offsets of an allocation back. Returns where the last of them ends; {@code from} if there is none.
     */
    public static long release(MemorySegment allocation, long from, long to) {
        long first = (from + STEP_BYTES - 1) & -STEP_BYTES;
        long end = to & -STEP_BYTES;
        if (first >= end) {
            return from;
        }
        SYSTEM.decommit(allocation.asSlice(first, end - first).address(), end - first);
        return end;
    }
}
