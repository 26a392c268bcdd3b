package io.granary.modules.search.storage;

import static io.granary.slots.memory.Layouts.BYTE;
import static io.granary.slots.memory.Layouts.INT;
import static io.granary.slots.memory.Layouts.LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.function.IntConsumer;
import java.util.function.IntPredicate;
import java.util.function.IntSupplier;
import java.util.function.IntToLongFunction;

/**
 * Lists of documents in ascending order, such as those with one tag. Each entry is the difference to the one before, in groups of seven
 * bits. The caller keeps {@link #BYTES} bytes for each list, which begin as zeros:
 *
 * <pre>
 * sequence 8 | last document + 1 4 | number of documents 4
 * </pre>
 */
public final class Postings {

    /** The bytes that the caller keeps for a list. */
    public static final int BYTES = Long.BYTES + 2 * Integer.BYTES;

    private static final int LAST = Long.BYTES;
    private static final int COUNT = LAST + Integer.BYTES;
    private static final int NUMBER_BYTES_MAX = 5;

    private final Sequences sequences;
    private final MemorySegment segment;
    private final MemorySegment number = Arena.ofAuto().allocate(NUMBER_BYTES_MAX);

    public Postings(IndexMemory memory) {
        sequences = new Sequences(memory);
        segment = memory.segment();
    }

    /** Adds a document to a list. Its number is at least that of the last one; the same one is not added again. */
    public void add(long list, int document) {
        int last = segment.get(INT, list + LAST) - 1;
        if (document == last) {
            return;
        }
        int rest = document - last;
        int length = 0;
        for (; rest > 0x7F; rest >>>= 7) {
            number.set(BYTE, length++, (byte) (rest | 0x80));
        }
        number.set(BYTE, length++, (byte) rest);
        segment.set(LONG, list, sequences.append(segment.get(LONG, list), number, 0, length));
        segment.set(INT, list + LAST, document + 1);
        segment.set(INT, list + COUNT, count(list) + 1);
    }

    /**
     * Takes the documents that are gone out of some lists, as part of a sweep.
     *
     * @param end the number after the last list
     * @param lists the address of a list, or 0 if there is none with this number
     * @param changed gets the number of each list that has lost documents
     */
    public void sweep(Sweep sweep, IntSupplier end, IntToLongFunction lists, IntConsumer changed) {
        sweep.add(new ListSweep(sequences, sweep, end, lists, entry -> entry, changed)::step);
    }

    /** The number of documents of a list, with those that are gone. */
    public int count(long list) {
        return segment.get(INT, list + COUNT);
    }

    public void addTo(DocumentSet set, long list) {
        visit(list, document -> {
            set.add(document);
            return true;
        });
    }

    /** Whether a set contains one of the documents of a list. */
    public boolean hasAny(long list, DocumentSet set) {
        return !visit(list, document -> !set.contains(document));
    }

    /** Visits the documents of a list while the visitor returns true. Returns whether it has seen all of them. */
    private boolean visit(long list, IntPredicate visitor) {
        long sequence = segment.get(LONG, list);
        long at = sequences.start(sequence);
        long end = at + sequences.size(sequence);
        int document = -1;
        while (at < end) {
            int difference = 0;
            byte part;
            int shift = 0;
            do {
                part = segment.get(BYTE, at++);
                difference |= (part & 0x7F) << shift;
                shift += 7;
            } while (part < 0);
            document += difference;
            if (!visitor.test(document)) {
                return false;
            }
        }
        return true;
    }
}
