package io.granary.modules.search.storage;

import static io.granary.slots.memory.Layouts.INT;

import io.granary.slots.memory.Layouts;
import java.lang.foreign.MemorySegment;

/**
 * Entries with a fixed number of bytes, of which a document may have several. They are in the order of the documents. A {@link Sweep} moves
 * them up to the places of those that are gone. Meanwhile, some of them are there twice.
 *
 * <pre>
 * entry   document 4 | data of the caller
 * </pre>
 */
public final class DocumentEntries {

    private static final int ENTRIES_OF_A_STEP = 1 << 10;

    private final MemorySegment segment;
    private final int entryBytes;
    private final Column entries;
    private int count;

    public DocumentEntries(IndexMemory memory, int dataBytes) {
        segment = memory.segment();
        entryBytes = Integer.BYTES + dataBytes;
        entries = new Column(memory, entryBytes);
    }

    public int count() {
        return count;
    }

    public int document(int entry) {
        return segment.get(INT, entries.at(entry));
    }

    /** The address of the caller's data. */
    public long data(int entry) {
        return entries.at(entry) + Integer.BYTES;
    }

    /** Adds an entry for the latest document. Returns the address of the caller's data, which is undefined. */
    public long add(int document) {
        long entry = entries.make(count);
        segment.set(INT, entry, document);
        count++;
        return entry + Integer.BYTES;
    }

    public void sweep(Sweep sweep) {
        int[] next = new int[2];
        sweep.add(() -> {
            int from = next[0];
            int to = next[1];
            for (int left = ENTRIES_OF_A_STEP; left > 0 && from < count; left--) {
                if (sweep.keeps(document(from))) {
                    if (to < from) {
                        Layouts.copy(segment, entries.at(from), segment, entries.at(to), entryBytes);
                    }
                    to++;
                }
                from++;
            }
            next[0] = from;
            next[1] = to;
            if (from == count) {
                count = to;
                return true;
            }
            return false;
        });
    }
}
