package io.granary.slots.roster;

import io.granary.resp.Segments;
import io.granary.slots.memory.AllocationGate;
import io.granary.slots.memory.Heap;
import io.granary.slots.memory.NativeMemory;
import io.granary.slots.memory.OpenGate;
import java.lang.foreign.MemorySegment;

/** The memory and the hash function that all client tables of a node share. Any thread may use it. */
public final class TableMemory {

    /** The address of no cell. */
    public static final long NONE = 0;

    private static final long ODD_BITS = 0x9e3779b97f4a7c15L;

    private final Heap heap;
    private final MemorySegment segment;
    private final long secret0;
    private final long secret1;

    /** The secrets are random numbers, which prevent hash flooding. */
    public TableMemory(NativeMemory memory, long secret0, long secret1) {
        heap = new Heap(memory);
        segment = memory.segment();
        this.secret0 = secret0;
        this.secret1 = secret1;
    }

    public long usedBytes() {
        return heap.usedBytes();
    }

    /**
     * As {@link Heap#allocate}, but without the {@link AllocationGate}, which may read files while the caller holds a spin lock.
     * A command asks the memory budget for its names before it adds them.
     */
    public long allocate(long bytes) {
        if (bytes < AllocationGate.LARGE_BYTES) {
            return heap.allocate(bytes);
        }
        AllocationGate gate = AllocationGate.install(OpenGate.INSTANCE);
        try {
            return heap.allocate(bytes);
        } finally {
            AllocationGate.install(gate);
        }
    }

    public void free(long cell) {
        heap.free(cell);
    }

    public MemorySegment segment() {
        return segment;
    }

    public long getLong(long address) {
        return Segments.getLong(segment, address);
    }

    public void setLong(long address, long value) {
        Segments.setLong(segment, address, value);
    }

    public int getInt(long address) {
        return Segments.getInt(segment, address);
    }

    public void setInt(long address, int value) {
        Segments.setInt(segment, address, value);
    }

    /** Adds to the number at an address, and returns the sum. */
    public int addInt(long address, int added) {
        int sum = getInt(address) + added;
        setInt(address, sum);
        return sum;
    }

    /** The name with these bytes, which it does not copy. */
    public Name name(byte[] bytes) {
        long state = 0;
        for (int at = 0; at < bytes.length; at += Long.BYTES) {
            state = fold(Name.word(bytes, at) ^ secret1, state ^ secret0);
        }
        return new Name(bytes, hash(state, bytes.length));
    }

    /** The keyed hash of two numbers. */
    public int hash(long one, long other) {
        return (int) fold(fold(one ^ secret1, other ^ secret0), ODD_BITS);
    }

    private static long fold(long a, long b) {
        return (a * b) ^ Math.unsignedMultiplyHigh(a, b);
    }
}
