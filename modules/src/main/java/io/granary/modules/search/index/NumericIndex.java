package io.granary.modules.search.index;

import static io.granary.slots.memory.Layouts.LONG;

import io.granary.modules.search.storage.DocumentColumn;
import io.granary.modules.search.storage.DocumentEntries;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.storage.IndexMemory;
import io.granary.modules.search.storage.Sweep;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * The numbers of a NUMERIC field, by document. A range looks at the number of each document: a million of them take about a millisecond and
 * 8 MB, and a search tree would take several times as much memory. The further numbers of an array in JSON have a list of their own.
 */
final class NumericIndex implements FieldIndex<double[]> {

    private final Source source;
    private final MemorySegment segment;
    /** The first number of each document as bits, reversed, so that 0 stands for a missing one. */
    private final DocumentColumn firsts;
    /** Each has a number. */
    private final DocumentEntries further;
    private int end;
    /** What {@link #hash} has read; null if it was not one number. */
    private double @Nullable [] read;

    NumericIndex(Source source, IndexMemory memory) {
        this.source = source;
        segment = memory.segment();
        firsts = new DocumentColumn(memory, Long.BYTES);
        further = new DocumentEntries(memory, Long.BYTES);
    }

    @Override
    public Source source() {
        return source;
    }

    /** A hash of the field in the open key. It is the same for all single numbers, which {@link #set} changes in place. */
    long hash(KeyReader key) throws InvalidFieldException {
        double[] found = key.numbers(source);
        read = found != null && found.length == 1 ? found : null;
        return read == null ? key.hash(source) : Long.MAX_VALUE;
    }

    /** As {@link #hash}. Returns whether {@link #set} can then change the document in place. */
    boolean reread(int document, KeyReader key) throws InvalidFieldException {
        double[] found = key.numbers(source);
        read = found != null && found.length == 1 ? found : null;
        return Double.isNaN(first(document)) ? found == null : read != null;
    }

    /** Loads the numbers of some documents into the processor's cache. Returns the sum of what it has read. */
    long touch(int[] documents, int count) {
        long sum = 0;
        for (int i = 0; i < count; i++) {
            sum += documents[i] >= 0 && firsts.has(documents[i]) ? segment.get(LONG, firsts.at(documents[i])) : 0;
        }
        return sum;
    }

    /** Gives a document the number that {@link #hash} has read, if it was one. The document has a number already. */
    void set(int document) {
        if (read != null) {
            segment.set(LONG, firsts.at(document), ~Double.doubleToLongBits(read[0]));
        }
    }

    @Override
    public double @Nullable [] read(KeyReader key) throws InvalidFieldException {
        return key.numbers(source);
    }

    @Override
    public void add(int document, double[] value) {
        if (value.length == 0) {
            return;
        }
        segment.set(LONG, firsts.make(document), ~Double.doubleToLongBits(value[0]));
        end = document + 1;
        for (int i = 1; i < value.length; i++) {
            segment.set(LONG, further.add(document), Double.doubleToLongBits(value[i]));
        }
    }

    @Override
    public void sweep(Sweep sweep) {
        firsts.sweep(sweep);
        further.sweep(sweep);
    }

    /** The first number of a document, or NaN. */
    double first(int document) {
        return document < end && firsts.has(document) ? Double.longBitsToDouble(~segment.get(LONG, firsts.at(document))) : Double.NaN;
    }

    /** The documents with a number in a range, among those that are alive. */
    DocumentSet find(double min, boolean includesMin, double max, boolean includesMax, DocumentSet alive) {
        double least = includesMin ? min : Math.nextUp(min);
        double most = includesMax ? max : Math.nextDown(max);
        DocumentSet found = new DocumentSet(end);
        if ((!includesMin && min == Double.POSITIVE_INFINITY) || (!includesMax && max == Double.NEGATIVE_INFINITY)) {
            return found;
        }
        for (int document = alive.next(0); document < end; document = alive.next(document + 1)) {
            double number = first(document);
            if (number >= least && number <= most) {
                found.add(document);
            }
        }
        for (int i = 0; i < further.count(); i++) {
            double number = Double.longBitsToDouble(segment.get(LONG, further.data(i)));
            if (number >= least && number <= most) {
                found.add(further.document(i));
            }
        }
        return found;
    }
}
