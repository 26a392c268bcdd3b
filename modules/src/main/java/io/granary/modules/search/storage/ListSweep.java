package io.granary.modules.search.storage;

import static io.granary.slots.memory.Layouts.BYTE;
import static io.granary.slots.memory.Layouts.INT;
import static io.granary.slots.memory.Layouts.LONG;

import io.granary.slots.memory.MemoryExhaustedException;
import java.lang.foreign.MemorySegment;
import java.util.function.IntConsumer;
import java.util.function.IntSupplier;
import java.util.function.IntToLongFunction;
import java.util.function.LongUnaryOperator;

/**
 * Takes the documents that are gone out of numbered lists, such as those of {@link Postings}. A list may grow between two steps. Each entry
 * begins with the difference to the document before, in groups of seven bits.
 *
 * <pre>
 * list   sequence 8 | last document + 1 4 | number of documents 4
 * </pre>
 */
public final class ListSweep {

    private static final int LAST = Long.BYTES;
    private static final int COUNT = LAST + Integer.BYTES;
    private static final int NUMBER_BYTES_MAX = 5;

    /** The entries and lists of a step. */
    private static final int STEP = 1 << 11;

    private final Sequences sequences;
    private final MemorySegment segment;
    private final Sweep sweep;
    private final IntSupplier end;
    private final IntToLongFunction lists;
    private final LongUnaryOperator entryEnd;
    private final IntConsumer changed;

    /** The number of the list that is being read, and where it is; 0 for none. */
    private int number = -1;
    private long list;
    /** The next entry, from the beginning of the sequence on, and the document before it. */
    private int offset;
    private int document;

    /** The last document that stays, and how many stay. */
    private int last;
    private int count;
    /** Whether a document is gone. The others are then copied. */
    private boolean isCopied;
    private long copy;
    private final byte[] buffer = new byte[1 << 12];
    private int buffered;

    /**
     * Begins with list 0.
     *
     * @param end the number after the last list; it may grow
     * @param lists the address of a list, or 0 if there is none with this number
     * @param entryEnd the end of an entry, for the position after its first number
     * @param changed gets the number of each list that has lost documents
     */
    public ListSweep(
            Sequences sequences, Sweep sweep, IntSupplier end, IntToLongFunction lists, LongUnaryOperator entryEnd, IntConsumer changed) {
        this.sequences = sequences;
        this.sweep = sweep;
        this.end = end;
        this.lists = lists;
        this.entryEnd = entryEnd;
        this.changed = changed;
        segment = sequences.segment();
    }

    /** Takes a step. Returns whether all lists are done. */
    public boolean step() {
        int left = STEP;
        while (left > 0) {
            if (list == 0) {
                if (++number >= end.getAsInt()) {
                    return true;
                }
                open(lists.applyAsLong(number));
                left--;
            } else {
                try {
                    left = read(left);
                } catch (MemoryExhaustedException _) {
                    // the list stays as it is until the next sweep
                    sequences.free(copy);
                    list = 0;
                }
            }
        }
        return false;
    }

    private void open(long opened) {
        list = opened;
        if (opened == 0 || (segment.get(INT, opened + COUNT) == 1 && sweep.keeps(segment.get(INT, opened + LAST) - 1))) {
            // most words and tags have few documents
            list = 0;
            return;
        }
        offset = 0;
        document = -1;
        last = -1;
        count = 0;
        isCopied = false;
        copy = 0;
        buffered = 0;
    }

    /** Reads entries. At the end of the list, the copy replaces it. Returns how many of {@code most} entries are left for other lists. */
    private int read(int most) {
        long sequence = segment.get(LONG, list);
        long start = sequences.start(sequence);
        long sequenceEnd = start + sequences.size(sequence);
        long at = start + offset;
        int left = most;
        for (; left > 0 && at < sequenceEnd; left--) {
            long entry = at;
            byte part = segment.get(BYTE, at++);
            int difference = part & 0x7F;
            for (int shift = 7; part < 0; shift += 7) {
                part = segment.get(BYTE, at++);
                difference |= (part & 0x7F) << shift;
            }
            document += difference;
            long rest = at;
            at = entryEnd.applyAsLong(rest);
            if (sweep.keeps(document)) {
                if (isCopied) {
                    write(document - last, rest, at);
                }
                last = document;
                count++;
            } else if (!isCopied) {
                isCopied = true;
                copy = entry == start ? 0 : sequences.append(0, segment, start, (int) (entry - start));
            }
        }
        offset = (int) (at - start);
        if (at == sequenceEnd) {
            finish(sequence);
        }
        return left;
    }

    private void write(int difference, long from, long to) {
        int bytes = (int) (to - from);
        if (buffered + NUMBER_BYTES_MAX + bytes > buffer.length) {
            flush();
        }
        int rest = difference;
        for (; rest > 0x7F; rest >>>= 7) {
            buffer[buffered++] = (byte) (rest | 0x80);
        }
        buffer[buffered++] = (byte) rest;
        if (buffered + bytes > buffer.length) {
            flush();
            copy = sequences.append(copy, segment, from, bytes);
            return;
        }
        for (long at = from; at < to; at++) {
            buffer[buffered++] = segment.get(BYTE, at);
        }
    }

    private void flush() {
        if (buffered > 0) {
            copy = sequences.append(copy, MemorySegment.ofArray(buffer), 0, buffered);
            buffered = 0;
        }
    }

    private void finish(long sequence) {
        if (isCopied) {
            flush();
            segment.set(LONG, list, copy);
            segment.set(INT, list + LAST, last + 1);
            segment.set(INT, list + COUNT, count);
            sequences.free(sequence);
            changed.accept(number);
        }
        list = 0;
    }
}
