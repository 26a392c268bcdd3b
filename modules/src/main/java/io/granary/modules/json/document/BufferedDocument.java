package io.granary.modules.json.document;

import io.granary.slots.packed.NativeBytes;
import java.lang.foreign.MemorySegment;

/** A small document, which is changed in a copy. */
public final class BufferedDocument extends EditableDocument {

    private final NativeBytes bytes;

    /** @param bytes contains the document from offset 0 on */
    public BufferedDocument(NativeBytes bytes) {
        this.bytes = bytes;
        document.at(bytes);
    }

    @Override
    public void replace(long at, long removed, MemorySegment from, long offset, long added) {
        long length = bytes.length();
        long tailBytes = length - at - removed;
        MemorySegment memory = bytes.segment();
        if (added > removed) {
            memory = bytes.resize(length + added - removed);
        }
        MemorySegment.copy(memory, at + removed, memory, at + added, tailBytes);
        MemorySegment.copy(from, offset, memory, at, added);
        bytes.resize(length + added - removed);
        document.at(bytes);
    }

    @Override
    public void own(long at, long count) {
        // The copy belongs to the writer.
    }

    @Override
    public void write(long at, MemorySegment from, long offset, long count) {
        MemorySegment.copy(from, offset, bytes.segment(), at, count);
    }
}
