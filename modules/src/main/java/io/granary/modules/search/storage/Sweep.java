package io.granary.modules.search.storage;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BooleanSupplier;

/**
 * Frees what the parts of an index keep of documents that are gone, in short steps between which other commands run. The other documents
 * keep their numbers.
 *
 * <p>Documents that go while the sweep runs stay until the next one, because searches that have begun meanwhile may still read them. A
 * search that has begun before the sweep must begin again.
 */
public final class Sweep {

    private final DocumentSet kept;
    private final int end;
    /** Each of them takes a step, and returns true when it is complete. */
    private final Deque<BooleanSupplier> work = new ArrayDeque<>();

    /**
     * Begins without any work.
     *
     * @param alive the documents that stay
     * @param end the number after the last document; all from there on stay, too
     */
    public Sweep(DocumentSet alive, int end) {
        kept = alive.copy();
        this.end = end;
    }

    /** Whether a document stays. */
    public boolean keeps(int document) {
        return document >= end || kept.contains(document);
    }

    /** The documents before {@link #end} that stay. */
    DocumentSet kept() {
        return kept;
    }

    int end() {
        return end;
    }

    /** Adds the work for a part of the index. Each call takes a step, and returns true when the work is complete. */
    public void add(BooleanSupplier steps) {
        work.add(steps);
    }

    /** Takes a step. Returns whether there is more to do. */
    public boolean step() {
        BooleanSupplier first = work.peekFirst();
        if (first != null && first.getAsBoolean()) {
            work.removeFirst();
        }
        return !work.isEmpty();
    }
}
