package io.granary.slots.memory;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/** A confined arena for the temporary buffers of a command. Its allocations pass the {@link AllocationGate}. */
public final class GatedArena implements Arena {

    private final Arena arena = Arena.ofConfined();

    @Override
    public MemorySegment allocate(long bytes, long alignment) {
        AllocationGate.require(AllocationGate.Use.BUFFER, bytes);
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
