package io.granary.slots.bitmap;

import static io.granary.resp.Segments.setByte;
import static io.granary.resp.Segments.setShort;

import io.granary.slots.command.GrowingResult;
import io.granary.slots.keyspace.SlotStore;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/** Computes the result of a BITOP as a compressed bitmap, one chunk after the other. */
final class CompressedResult implements BitOperation.Sources {
    private final BitOperation operation;
    private final Bits[] sources;
    private final long length;

    /** The chunk that is being computed, and memory for a chunk of a source. */
    private long index;
    private MemorySegment room = MemorySegment.NULL;

    /** @param length the bytes of the longest source */
    CompressedResult(BitOperation operation, Bits[] sources, long length) {
        this.operation = operation;
        this.sources = sources;
        this.length = length;
    }

    @Override
    public int count() {
        return sources.length;
    }

    @Override
    public BitString get(int source) {
        return sources[source].chunk(index, room);
    }

    /** Returns the head of a new tree for the slot. */
    long create(SlotStore store, GrowingResult growth) {
        try (Arena arena = Arena.ofConfined()) {
            room = arena.allocate(Container.BYTES);
            MemorySegment chunk = arena.allocate(Container.BYTES);
            return CompressedBitmap.create(store, arena.allocate(CompressedBitmap.ROOM_BYTES), made -> fill(made, chunk, growth));
        }
    }

    private void fill(CompressedBitmap made, MemorySegment memory, GrowingResult growth) {
        made.extend(length * Byte.SIZE - 1);
        for (index = next(0); index * Container.BYTES < length; index = next(index + 1)) {
            long bytes = Math.min(Container.BYTES, length - index * Container.BYTES);
            if (operation == BitOperation.NOT && bytes == Container.BYTES && sources[0].nextChunk(index) != index) {
                addOnes(made, memory);
                continue;
            }
            BitString chunk = new BitString(memory, 0, bytes);
            operation.compute(this, chunk);
            made.add(index, chunk, growth);
        }
    }

    /** Adds a chunk in which all bits are 1. */
    private void addOnes(CompressedBitmap made, MemorySegment memory) {
        setByte(memory, 0, Container.RUNS);
        setShort(memory, 1, (short) 0);
        setShort(memory, 1 + Short.BYTES, (short) (Container.BITS - 1));
        made.add(index, memory, 0, 1 + Container.RUN_BYTES);
    }

    /** The first chunk from {@code from} on that may have bits in the result. */
    private long next(long from) {
        if (operation == BitOperation.NOT) {
            return from;
        }
        long next = Bits.NO_CHUNK / Container.BYTES;
        boolean needsFirst = operation == BitOperation.AND || operation == BitOperation.DIFF || operation == BitOperation.ANDOR;
        for (int i = 0; i < (needsFirst ? 1 : sources.length); i++) {
            next = Math.min(next, sources[i].nextChunk(from));
        }
        return next;
    }
}
