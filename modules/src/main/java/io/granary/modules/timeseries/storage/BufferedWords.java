package io.granary.modules.timeseries.storage;

import io.granary.slots.packed.NativeBytes;
import java.lang.foreign.MemorySegment;

/** The words of a value that is being built in a buffer. */
final class BufferedWords extends WritableWords {

    private final NativeBytes buffer;

    BufferedWords(NativeBytes buffer) {
        super(buffer.segment());
        this.buffer = buffer;
        select(0, buffer.length());
    }

    @Override
    void own(long index, long count) {}

    @Override
    void grow(int count) {
        replace(size(), 0, new long[count], count);
    }

    @Override
    void replace(long index, long removed, long[] words, int added) {
        long rest = (size() - index - removed) * Long.BYTES;
        memory = buffer.resize(bytes + (added - removed) * Long.BYTES);
        MemorySegment.copy(memory, (index + removed) * Long.BYTES, memory, (index + added) * Long.BYTES, rest);
        select(0, buffer.length());
        set(index, words, added);
    }
}
