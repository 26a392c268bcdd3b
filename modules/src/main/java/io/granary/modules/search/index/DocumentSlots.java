package io.granary.modules.search.index;

import static io.granary.slots.memory.Layouts.INT;
import static io.granary.slots.memory.Layouts.SHORT;

import io.granary.modules.search.storage.DocumentColumn;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.storage.IndexMemory;
import io.granary.modules.search.storage.Sweep;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;

/** In which slot each document of an index lies, and how many documents each slot has. */
final class DocumentSlots {

    private final MemorySegment segment;
    private final DocumentColumn slots;
    /** A number for each slot. */
    private final long counts;
    /** A bit for each slot that has documents. */
    private final long[] occupied = new long[Slot.COUNT / Long.SIZE];

    DocumentSlots(IndexMemory memory) {
        segment = memory.segment();
        slots = new DocumentColumn(memory, Short.BYTES);
        counts = memory.allocate((long) Slot.COUNT * Integer.BYTES);
    }

    /** Notes the slot of a new document, which does not count yet. */
    void make(int document, String key) {
        segment.set(SHORT, slots.make(document), (short) Slot.of(key.getBytes(StandardCharsets.ISO_8859_1)));
    }

    /** Changes the number of documents in the slot of a document. */
    void count(int document, int change) {
        int slot = slot(document);
        long at = counts + (long) slot * Integer.BYTES;
        int count = segment.get(INT, at) + change;
        segment.set(INT, at, count);
        long bit = 1L << slot;
        occupied[slot >> 6] = count == 0 ? occupied[slot >> 6] & ~bit : occupied[slot >> 6] | bit;
    }

    void sweep(Sweep sweep) {
        slots.sweep(sweep);
    }

    int slot(int document) {
        return segment.get(SHORT, slots.at(document));
    }

    /** The documents of a set that lie in some slots. This is the set itself if no document of the index lies elsewhere. */
    DocumentSet within(SlotSet wanted, DocumentSet documents) {
        long[] words = wanted.toWords();
        boolean elsewhere = false;
        for (int i = 0; i < words.length; i++) {
            elsewhere |= (occupied[i] & ~words[i]) != 0;
        }
        if (!elsewhere) {
            return documents;
        }
        DocumentSet found = documents.copy();
        for (int document = found.next(0); document != DocumentSet.END; document = found.next(document + 1)) {
            if (!wanted.contains(slot(document))) {
                found.remove(document);
            }
        }
        return found;
    }
}
