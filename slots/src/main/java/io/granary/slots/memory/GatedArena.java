package io.granary.slots.memory;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/** A confined arena for temporary buffers whose size depends on data. Its allocations pass the {@link AllocationGate}. */
public final class GatedArena implements Arena {

    private final Arena arena = Arena.ofConfined();

    @Override
    public MemorySegment allocate(long bytes, long alignment) {
        AllocationGate.require(AllocationGate.Use.BUFFER, bytes);
        MemorySegment spilled = SpilledBuffers.allocate(bytes, arena);
        if (spilled != null) {
            return spilled;
        }
        AllocationGate.requireWithinLimit(bytes, bytes);
        return arena.allocate(bytes, alignment);
    }

    @Override
    public MemorySegment.Scope scope() {
        return arena.scope();
    }

    @Override
    public void close() {
        arena.close();
    }
}
