package io.granary.modules.search.storage;

import static io.granary.slots.memory.Layouts.INT;

import io.granary.slots.memory.Layouts;
import java.lang.foreign.MemorySegment;

/**
 * Sequences of bytes outside the heap that grow at their end, such as the documents with one word. A sequence is known by its address, and
 * 0 is the empty one. It moves when it grows, so the caller keeps the address that {@link #append} returns.
 *
 * <pre>
 * cell   bytes in use 4 | size of the cell 4 | bytes
 * </pre>
 */
public final class Sequences {

    private static final int HEADER_BYTES = 2 * Integer.BYTES;

    private final IndexMemory memory;
    private final MemorySegment segment;

    public Sequences(IndexMemory memory) {
        this.memory = memory;
        segment = memory.segment();
    }

    public MemorySegment segment() {
        return segment;
    }

    /** Where the bytes of a sequence begin. */
    public long start(long sequence) {
        return sequence + HEADER_BYTES;
    }

    /** The number of bytes of a sequence. */
    public int size(long sequence) {
        return sequence == 0 ? 0 : segment.get(INT, sequence);
    }

    /** Adds bytes. Returns the new address of the sequence. If there is no memory, the sequence does not change. */
    public long append(long sequence, MemorySegment from, long offset, int length) {
        int size = size(sequence);
        long needed = (long) HEADER_BYTES + size + length;
        long target = sequence;
        if (sequence == 0 || needed > segment.get(INT, sequence + Integer.BYTES)) {
            long room = memory.rounded(size == 0 ? needed : needed + needed / 4);
            target = memory.allocate(room);
            segment.set(INT, target + Integer.BYTES, Math.toIntExact(room));
            if (sequence != 0) {
                Layouts.copy(segment, start(sequence), segment, start(target), size);
                free(sequence);
            }
        }
        Layouts.copy(from, offset, segment, start(target) + size, length);
        segment.set(INT, target, size + length);
        return target;
    }

    public void free(long sequence) {
        if (sequence != 0) {
            memory.free(sequence, segment.get(INT, sequence + Integer.BYTES));
        }
    }
}
