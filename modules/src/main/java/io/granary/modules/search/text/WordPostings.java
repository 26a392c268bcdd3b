package io.granary.modules.search.text;

import static io.granary.slots.memory.Layouts.BYTE;
import static io.granary.slots.memory.Layouts.INT;
import static io.granary.slots.memory.Layouts.LONG;

import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.storage.IndexMemory;
import io.granary.modules.search.storage.ListSweep;
import io.granary.modules.search.storage.Sequences;
import io.granary.modules.search.storage.Sweep;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;

/**
 * Where each word stands: its documents in ascending order, and its places in each of them. A place has the number of the field above 24
 * bits with the number of the word within the document.
 *
 * <pre>
 * list (kept by the caller)   sequence 8 | last document + 1 4 | number of documents 4 | how often it has lost documents 4
 * entry of a document         difference to the last document | field * 2 + 1 | number of the word             with one place
 *                             difference to the last document | number of places * 2 | places                with more
 * place                       difference to the last place * 2, or field * 2 + 1 | number of the word
 * </pre>
 *
 * The numbers of an entry have groups of seven bits. So an entry with one place takes three or four bytes.
 */
final class WordPostings {

    /** The bytes that the caller keeps for a list. They begin as zeros. */
    static final int BYTES = Long.BYTES + 3 * Integer.BYTES;

    static final int FIELD_SHIFT = 24;
    static final int POSITION_MAX = (1 << FIELD_SHIFT) - 1;

    private static final int LAST = Long.BYTES;
    private static final int COUNT = LAST + Integer.BYTES;
    private static final int LOSSES = COUNT + Integer.BYTES;
    private static final int NUMBER_BYTES_MAX = 5;

    private final Sequences sequences;
    private final MemorySegment segment;

    private byte[] entry = new byte[64];
    private int length;

    WordPostings(IndexMemory memory) {
        sequences = new Sequences(memory);
        segment = memory.segment();
    }

    /**
     * Adds a document, whose number is higher than all before.
     *
     * @param tokens the places of the word are the lower halves of these numbers, in ascending order
     */
    void add(long list, int document, long[] tokens, int from, int to) {
        length = 0;
        write(document + 1 - segment.get(INT, list + LAST));
        if (to - from > 1) {
            write((to - from) << 1);
        }
        int field = -1;
        int position = 0;
        for (int i = from; i < to; i++) {
            int place = (int) tokens[i];
            if (place >>> FIELD_SHIFT == field) {
                write(((place & POSITION_MAX) - position) << 1);
            } else {
                field = place >>> FIELD_SHIFT;
                write(field << 1 | 1);
                write(place & POSITION_MAX);
            }
            position = place & POSITION_MAX;
        }
        segment.set(LONG, list, sequences.append(segment.get(LONG, list), MemorySegment.ofArray(entry), 0, length));
        segment.set(INT, list + LAST, document + 1);
        segment.set(INT, list + COUNT, segment.get(INT, list + COUNT) + 1);
    }

    private void write(int number) {
        if (length + NUMBER_BYTES_MAX > entry.length) {
            entry = Arrays.copyOf(entry, entry.length * 2);
        }
        int rest = number;
        for (; rest > 0x7F; rest >>>= 7) {
            entry[length++] = (byte) (rest | 0x80);
        }
        entry[length++] = (byte) rest;
    }

    /** The number of documents of a list, with those that are gone. */
    int count(long list) {
        return segment.get(INT, list + COUNT);
    }

    /**
     * Takes the documents that are gone out of the lists of all words, as part of a sweep. A word that has lost all of them is removed by
     * the next sweep: searches that have begun before may still read its list.
     */
    void sweep(Sweep sweep, Vocabulary words) {
        sweep.add(new ListSweep(sequences, sweep, words::end, number -> {
            if (words.exists(number) && !words.isUsed(number)) {
                words.remove(number);
            }
            return words.exists(number) ? words.postings(number) : 0;
        }, this::entryEnd, number -> {
            long losses = words.postings(number) + LOSSES;
            segment.set(INT, losses, segment.get(INT, losses) + 1);
        })::step);
    }

    /** The end of an entry, for the position after its difference. */
    private long entryEnd(long header) {
        int number = 0;
        long at = header;
        byte part;
        int shift = 0;
        do {
            part = segment.get(BYTE, at++);
            number |= (part & 0x7F) << shift;
            shift += 7;
        } while (part < 0);
        if ((number & 1) != 0) {
            return numberEnd(at);
        }
        for (int left = number >>> 1; left > 0; left--) {
            boolean hasField = (segment.get(BYTE, at) & 1) != 0;
            at = numberEnd(at);
            at = hasField ? numberEnd(at) : at;
        }
        return at;
    }

    private long numberEnd(long number) {
        long at = number;
        while (segment.get(BYTE, at) < 0) {
            at++;
        }
        return at + 1;
    }

    Cursor cursor(long list) {
        return new Cursor(list);
    }

    /** The documents of a word, one after the other, with the places of the word. */
    final class Cursor {

        private final long list;
        private long start;
        private long at;
        private long end;
        /** The document of the entry before the next one. */
        private int former = -1;
        private int document = -1;
        private int losses;
        private int count;
        private int[] places = new int[4];

        private Cursor(long list) {
            this.list = list;
            open();
        }

        private void open() {
            start = sequences.start(segment.get(LONG, list));
            at = start;
            end = at + sequences.size(segment.get(LONG, list));
            former = -1;
            losses = segment.get(INT, list + LOSSES);
        }

        /**
         * Continues after other commands have run, which may have moved the postings. Of the documents that they have added, the cursor
         * sees none, or all if the list has lost others.
         */
        void resume() {
            if (at >= end) {
                // the word may be gone
                return;
            }
            if (segment.get(INT, list + LOSSES) == losses) {
                long moved = sequences.start(segment.get(LONG, list)) - start;
                start += moved;
                at += moved;
                end += moved;
                return;
            }
            open();
            while (at < end) {
                long entry = at;
                int next = former + read();
                if (next > document) {
                    at = entry;
                    return;
                }
                at = entryEnd(at);
                former = next;
            }
        }

        /** Moves to the next document. Returns false after the last one. */
        boolean next() {
            if (at >= end) {
                document = DocumentSet.END;
                return false;
            }
            former += read();
            document = former;
            int header = read();
            if ((header & 1) != 0) {
                count = 1;
                places[0] = header >>> 1 << FIELD_SHIFT | read();
            } else {
                count = header >>> 1;
                readPlaces();
            }
            return true;
        }

        private void readPlaces() {
            if (count > places.length) {
                places = new int[count];
            }
            int place = 0;
            for (int i = 0; i < count; i++) {
                int number = read();
                place = (number & 1) == 0 ? place + (number >>> 1) : number >>> 1 << FIELD_SHIFT | read();
                places[i] = place;
            }
        }

        /** Moves to the first document that is not before another one. Returns it, or {@link DocumentSet#END}. */
        int moveTo(int wanted) {
            while (document < wanted) {
                next();
            }
            return document;
        }

        private int read() {
            byte part = segment.get(BYTE, at++);
            int number = part & 0x7F;
            for (int shift = 7; part < 0; shift += 7) {
                part = segment.get(BYTE, at++);
                number |= (part & 0x7F) << shift;
            }
            return number;
        }

        int document() {
            return document;
        }

        /** The number of places in the document. */
        int count() {
            return count;
        }

        /** A place in the document. They are in ascending order. */
        int place(int index) {
            return places[index];
        }
    }
}
