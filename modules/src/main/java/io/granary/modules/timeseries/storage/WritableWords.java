package io.granary.modules.timeseries.storage;

import static io.granary.slots.memory.Layouts.LONG;

import io.granary.resp.Segments;
import java.lang.foreign.MemorySegment;

/** The words of a value that can be changed. A method that runs out of memory has changed nothing. */
abstract class WritableWords extends Words {

    WritableWords(MemorySegment memory) {
        super(memory, 0, 0);
    }

    /** Must precede {@link #set} of these words, which then needs no memory. */
    abstract void own(long index, long count);

    /** Appends zeros. They are owned. */
    abstract void grow(int count);

    /** Replaces some words with the first {@code added} of an array. Owned words remain owned. */
    abstract void replace(long index, long removed, long[] words, int added);

    final void set(long index, long word) {
        long position = index * Long.BYTES;
        long address = address(position);
        if (position + Long.BYTES <= end) {
            Segments.setLong(memory, address, word);
            return;
        }
        for (int i = 0; i < Long.BYTES; i++) {
            Segments.setByte(memory, address(position + i), (byte) (word >>> (Byte.SIZE * i)));
        }
    }

    final void set(long index, long[] words, int count) {
        if (areContiguous(index, count)) {
            MemorySegment.copy(words, 0, memory, LONG, base + index * Long.BYTES, count);
            return;
        }
        for (int i = 0; i < count; i++) {
            set(index + i, words[i]);
        }
    }
}
