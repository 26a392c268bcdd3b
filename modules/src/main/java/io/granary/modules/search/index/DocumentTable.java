package io.granary.modules.search.index;

import static io.granary.slots.memory.Layouts.INT;
import static io.granary.slots.memory.Layouts.LONG;

import io.granary.modules.search.storage.Dictionary;
import io.granary.modules.search.storage.DocumentColumn;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.storage.IndexMemory;
import io.granary.modules.search.storage.Scores;
import io.granary.modules.search.storage.Sweep;
import io.granary.slots.SlotSet;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * The documents of an index by their numbers, and the document of each key.
 *
 * <pre>
 * entry of a document   number of its key 4 | score 4 | time when it has to be read again 8 | hash of its fields 8
 * data of a key         number of its document + 1; 0 if it has none; -1 if it had none at the last sweep
 * </pre>
 */
final class DocumentTable {

    /** The hash of a document whose fields must be read in full when its key changes. */
    static final long NO_HASH = 0;

    private static final int KEY_BYTES = Integer.BYTES;
    private static final int NONE_AT_LAST_SWEEP = -1;
    private static final int KEYS_OF_A_STEP = 1 << 9;

    private static final int SCORE = Integer.BYTES;
    private static final int DEADLINE = 2 * Integer.BYTES;
    private static final int HASH = DEADLINE + Long.BYTES;
    private static final int DOCUMENT_BYTES = HASH + Long.BYTES;

    private final MemorySegment segment;
    private final Dictionary keys;
    private final DocumentColumn documents;
    /** Null if all keys lie in one slot. */
    private final @Nullable DocumentSlots slots;
    private final DocumentSet alive = new DocumentSet(0);
    private int end;
    private int count;
    /** The highest {@link #count} so far. */
    private int countMax;
    /** How many documents were freed. */
    private int freed;

    DocumentTable(IndexMemory memory, boolean hasManySlots) {
        segment = memory.segment();
        keys = new Dictionary(memory, KEY_BYTES);
        documents = new DocumentColumn(memory, DOCUMENT_BYTES);
        slots = hasManySlots ? new DocumentSlots(memory) : null;
    }

    // -- reading

    /** The documents that their keys still have. The caller does not change this set. */
    DocumentSet alive() {
        return alive;
    }

    /** The living documents that lie in some slots. The caller does not change this set. */
    DocumentSet within(SlotSet wanted) {
        return slots == null ? alive : slots.within(wanted, alive);
    }

    /** The slot of a document, or -1 if all keys lie in one slot. */
    int slot(int document) {
        return slots == null ? -1 : slots.slot(document);
    }

    /** The number of living documents. */
    int count() {
        return count;
    }

    /** The highest number of living documents so far. */
    int countMax() {
        return countMax;
    }

    /** The number of documents that are gone, and not freed yet. */
    int gone() {
        return end - count - freed;
    }

    /** The number after that of the last document. */
    int end() {
        return end;
    }

    /** The document of a key, or -1. */
    int find(String key) {
        int known = keys.find(key);
        return known < 0 ? -1 : Math.max(0, segment.get(INT, keys.data(known))) - 1;
    }

    /**
     * Loads what is needed to find the documents of some keys into the processor's cache. Returns the sum of what it has read.
     *
     * @param found gets the probable document of each key, or -1
     */
    long touch(String[] names, int count, int[] found) {
        long[] data = new long[count];
        keys.touch(names, count, data);
        for (int i = 0; i < count; i++) {
            found[i] = data[i] == 0 ? -1 : Math.max(0, segment.get(INT, data[i])) - 1;
        }
        long sum = 0;
        for (int i = 0; i < count; i++) {
            sum += found[i] < 0 ? 0 : segment.get(LONG, documents.at(found[i]) + HASH);
        }
        return sum;
    }

    String key(int document) {
        return keys.name(keyNumber(document));
    }

    private int keyNumber(int document) {
        return segment.get(INT, documents.at(document));
    }

    /** Opens the key of a document. Returns false if it is gone. */
    boolean open(int document, KeyReader reader) {
        int key = keyNumber(document);
        return reader.open(segment, keys.offset(key), keys.length(key));
    }

    /** The time when a document has to be read again, or {@link KeyReader#NEVER}. */
    long deadlineMs(int document) {
        return segment.get(LONG, documents.at(document) + DEADLINE);
    }

    /** The hash of the fields that the document had, or {@link #NO_HASH}. */
    long hash(int document) {
        return segment.get(LONG, documents.at(document) + HASH);
    }

    /** Multiplies the scores of a result with those of the documents. */
    void weigh(Scores scores) {
        DocumentSet found = scores.documents();
        for (int document = found.next(0); document != DocumentSet.END; document = found.next(document + 1)) {
            scores.multiply(document, Float.intBitsToFloat(segment.get(INT, documents.at(document) + SCORE)));
        }
    }

    // -- changes

    /** Begins a new document, which does not count yet. Returns its number. */
    int begin(String key, long hash) {
        int document = end++;
        long entry = documents.make(document);
        segment.set(INT, entry, keys.findOrAdd(key));
        segment.set(LONG, entry + HASH, hash);
        if (slots != null) {
            slots.make(document, key);
        }
        return document;
    }

    /** Sets what may change while a document keeps its number. */
    void set(int document, float score, long deadlineMs) {
        long entry = documents.at(document);
        segment.set(INT, entry + SCORE, Float.floatToIntBits(score));
        segment.set(LONG, entry + DEADLINE, deadlineMs);
    }

    /** Makes a new document that of its key, which has none. This needs no memory outside the heap. */
    void complete(int document) {
        alive.add(document);
        segment.set(INT, keys.data(keyNumber(document)), document + 1);
        count++;
        countMax = Math.max(countMax, count);
        if (slots != null) {
            slots.count(document, 1);
        }
    }

    void remove(int document) {
        alive.remove(document);
        segment.set(INT, keys.data(keyNumber(document)), 0);
        count--;
        if (slots != null) {
            slots.count(document, -1);
        }
    }

    // -- documents that are gone

    /** Frees what is kept of documents that are gone, as part of a sweep. */
    void sweep(Sweep sweep) {
        documents.sweep(sweep);
        if (slots != null) {
            slots.sweep(sweep);
        }
        int[] next = new int[1];
        sweep.add(() -> {
            for (int left = KEYS_OF_A_STEP; left > 0 && next[0] < keys.end(); left--, next[0]++) {
                sweepKey(next[0]);
            }
            return next[0] == keys.end();
        });
    }

    /** Notes that nothing is left of so many documents. */
    void freed(int gone) {
        alive.trim();
        freed += gone;
    }

    /** Removes the name of a key that had no document at the last sweep either. So no search reads it. */
    private void sweepKey(int key) {
        if (keys.has(key) && segment.get(INT, keys.data(key)) == NONE_AT_LAST_SWEEP) {
            keys.remove(key);
        } else if (keys.has(key) && segment.get(INT, keys.data(key)) == 0) {
            segment.set(INT, keys.data(key), NONE_AT_LAST_SWEEP);
        }
    }
}
