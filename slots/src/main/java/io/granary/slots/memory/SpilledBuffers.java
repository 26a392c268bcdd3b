package io.granary.slots.memory;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * Backs a long buffer with a {@link Spill} if its work can neither be refused nor get the memory: a save, a load, a change from a
 * primary, or a write that has begun. Such work copies whole elements, and a node may have accepted one that is longer than its free memory
 * is now.
 */
public final class SpilledBuffers {

    private static final int ZERO_BYTES = 64 << 10;

    private static final ScopedValue<Spill.Source> SOURCE = ScopedValue.newInstance();

    private SpilledBuffers() {}

    /** Runs work whose buffers may be spilled. They are far from any object of their node, so the thread carries the source. */
    public static ScopedValue.Carrier to(Spill.Source source) {
        return ScopedValue.where(SOURCE, source);
    }

    /** Allocates zeros, which the arena frees; null if the buffer belongs into memory. */
    public static @Nullable MemorySegment allocate(long bytes, Arena arena) {
        Spill spill = bytes < AllocationGate.UNCLAIMED_BYTES ? null : open(bytes);
        if (spill == null) {
            return null;
        }
        // takes the disk space now, because a write to the mapping cannot report an error
        MemorySegment zeros = MemorySegment.ofArray(new byte[ZERO_BYTES]);
        for (long at = 0; at < bytes; at += ZERO_BYTES) {
            spill.append(zeros, 0, Math.min(ZERO_BYTES, bytes - at));
        }
        if (!spill.commit()) {
            spill.close();
            return null;
        }
        return NativeMemory.contentOf(spill, arena);
    }

    private static @Nullable Spill open(long bytes) {
        AllocationGate gate = AllocationGate.active();
        return gate != null ? gate.spill(bytes) : SOURCE.isBound() ? SOURCE.get().openIfShort(bytes) : null;
    }
}
