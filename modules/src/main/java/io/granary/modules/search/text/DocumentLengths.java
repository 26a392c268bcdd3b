package io.granary.modules.search.text;

import static io.granary.slots.memory.Layouts.INT;

import io.granary.modules.search.storage.DocumentColumn;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.storage.IndexMemory;
import io.granary.modules.search.storage.Sweep;
import org.jspecify.annotations.Nullable;

/**
 * The number of words in each document, and how often it has its most frequent word. Both count each word with the weight of its field.
 * They are stored as {@code float}s.
 */
final class DocumentLengths {

    private static final int HIGHEST = Float.BYTES;
    private static final int ENTRY_BYTES = 2 * Float.BYTES;

    private final DocumentColumn documents;
    private double sum;
    private int added;
    private boolean hasRemoved;

    DocumentLengths(IndexMemory memory) {
        documents = new DocumentColumn(memory, ENTRY_BYTES);
    }

    void add(int document, double length, double highestFrequency) {
        long entry = documents.make(document);
        documents.segment().set(INT, entry, Float.floatToIntBits((float) length));
        documents.segment().set(INT, entry + HIGHEST, Float.floatToIntBits((float) highestFrequency));
        sum += length(document);
        added++;
    }

    /** Notes that some words may have a document that was not added. */
    void giveUp() {
        hasRemoved = true;
    }

    /** Subtracts a document from the sum. */
    void remove(int document) {
        sum -= length(document);
        documents.segment().set(INT, documents.at(document), 0);
        hasRemoved = true;
    }

    void sweep(Sweep sweep) {
        documents.sweep(sweep);
    }

    /** Whether a set has all documents that were ever added. */
    boolean areAll(DocumentSet documents) {
        return !hasRemoved && documents.count() == added;
    }

    double length(int document) {
        return Float.intBitsToFloat(documents.segment().get(INT, documents.at(document)));
    }

    double highestFrequency(int document) {
        return Float.intBitsToFloat(documents.segment().get(INT, documents.at(document) + HIGHEST));
    }

    /** The length of the documents of a set together, or of all living documents for null. */
    double sum(@Nullable DocumentSet some) {
        if (some == null) {
            return sum;
        }
        double length = 0;
        for (int document = some.next(0); document != DocumentSet.END; document = some.next(document + 1)) {
            length += length(document);
        }
        return length;
    }
}
