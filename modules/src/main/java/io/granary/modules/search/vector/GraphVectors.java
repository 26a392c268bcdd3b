package io.granary.modules.search.vector;

import static io.granary.slots.memory.Layouts.INT;

import io.granary.modules.search.schema.VectorForm;
import io.granary.modules.search.storage.BestDocuments;
import io.granary.modules.search.storage.Column;
import io.granary.modules.search.storage.DocumentColumn;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.storage.IndexMemory;
import io.granary.modules.search.storage.Sweep;
import io.granary.modules.vector.graph.GraphSearch;
import io.granary.modules.vector.graph.Probe;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.packed.NativeBytes;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.ToIntFunction;

/**
 * The vectors of a field with HNSW. Each component takes a byte, so distances are not exact; the caller measures the best results again.
 *
 * <p><b>The graph follows later.</b> A new vector can be found at once, because a search measures all vectors that are not in the graph
 * yet. {@link #improve} links them one by one. So writers and searches never wait for the graph.
 *
 * <p><b>The filter comes first.</b> If few documents match, the search measures each of them. Otherwise it follows the links until it has
 * found enough documents that match. If this takes longer than to measure all of them, it does that.
 *
 * <p><b>A new index takes over the graph.</b> While an index is being replaced, the new one has the vectors of the old one, under its own
 * numbers of documents. Only the old index changes them, and always before the new one.
 */
public final class GraphVectors implements Vectors {

    private static final int EFFORT_DEFAULT = 100;

    /** The number of elements that a search measures, approximately, for each one whose links it follows. */
    private static final int MEASURED_OF_FOLLOWED = 10;

    /** Further vectors of a document get new links after a restart. */
    private static final int SAVED_PLACES = 64;

    private final IndexMemory memory;
    private final MemorySegment segment;
    private final LinkedVectors vectors;
    /** For each document, the number of its first vector, or 0. */
    private final DocumentColumn firsts;
    /** For each vector, its document + 1, or 0. */
    private final Column documents;
    /** Whether this index changes the vectors. */
    private boolean leads;

    public GraphVectors(VectorForm form, IndexMemory memory) {
        this(memory, new LinkedVectors(form, memory.part()), true);
    }

    private GraphVectors(IndexMemory memory, LinkedVectors vectors, boolean leads) {
        this.memory = memory;
        this.vectors = vectors;
        this.leads = leads;
        segment = memory.segment();
        firsts = new DocumentColumn(memory, Integer.BYTES);
        documents = new Column(memory, Integer.BYTES);
    }

    // -- documents and their vectors

    private int first(int document) {
        return firsts.has(document) ? segment.get(INT, firsts.at(document)) : 0;
    }

    private int document(int vector) {
        return documents.has(vector) ? segment.get(INT, documents.at(vector)) - 1 : -1;
    }

    /** A vector of a document, or 0 if it is gone. The index that leads may have removed it. */
    private int checked(int vector, int document) {
        return vector != 0 && document(vector) == document && vectors.element(vector) != 0 ? vector : 0;
    }

    private void link(int document, int first) {
        segment.set(INT, firsts.make(document), first);
        for (int vector = first; vector != 0; vector = vectors.next(vector)) {
            segment.set(INT, documents.make(vector), document + 1);
        }
    }

    private void forget(int document) {
        if (firsts.has(document)) {
            segment.set(INT, firsts.at(document), 0);
        }
    }

    // -- changes

    @Override
    public void add(int document, List<double[]> added) {
        if (!leads) {
            return;
        }
        long first = firsts.make(document);
        for (double[] vector : added) {
            int number = vectors.add(vector, segment.get(INT, first));
            try {
                segment.set(INT, documents.make(number), document + 1);
            } catch (MemoryExhaustedException full) {
                vectors.remove(number);
                throw full;
            }
            segment.set(INT, first, number);
        }
    }

    @Override
    public void remove(int document) {
        int vector = checked(first(document), document);
        while (leads && vector != 0) {
            int next = vectors.next(vector);
            segment.set(INT, documents.at(vector), 0);
            vectors.remove(vector);
            vector = checked(next, document);
        }
        forget(document);
    }

    /** If both documents have the same vectors, the new one takes over the place of the old one in the graph. */
    @Override
    public void replace(int former, int document) {
        int first = checked(first(former), former);
        if (leads && first != 0 && vectors.areEqual(first, first(document))) {
            remove(document);
            link(document, first);
            forget(former);
        } else {
            remove(former);
        }
    }

    @Override
    public void sweep(Sweep sweep) {
        firsts.sweep(sweep);
    }

    /**
     * Takes a step of the work that makes searches faster, in less than a millisecond. Searches need not wait for it. Returns whether there
     * is more.
     */
    public boolean improve() {
        return vectors.improve();
    }

    // -- links in a file

    /** Whether there are so many vectors that searches follow links. */
    public boolean needGraph() {
        return vectors.needGraph();
    }

    /** Whether {@link #improve} still takes links from a file. */
    public boolean takeLinks() {
        return vectors.takeLinks();
    }

    /**
     * Takes links from a file, in the next steps of {@link #improve}.
     *
     * @param name that of the graph in the file
     * @param documentOfKey -1 if a key has none
     */
    public void restore(SavedLinks saved, String name, ToIntFunction<String> documentOfKey) {
        SavedLinks.Part part = leads ? saved.graph(name + vectors.formName()) : null;
        if (part != null) {
            vectors.restore(part, (key, place) -> {
                int document = documentOfKey.applyAsInt(key);
                int vector = document < 0 ? 0 : checked(first(document), document);
                for (int i = 0; i < Math.min(place, SAVED_PLACES) && vector != 0; i++) {
                    vector = checked(vectors.next(vector), document);
                }
                return vector;
            });
        }
    }

    /** Whether enough links have changed since they were saved. */
    public boolean haveNewLinks() {
        return leads && vectors.haveNewLinks();
    }

    /** Begins to write the links to a file. */
    public void beginLinks(String name, NativeBytes into) {
        SavedLinks.graph(name + vectors.formName(), into);
        vectors.saved();
    }

    /** Writes the links of some vectors, from a number on. Returns the next number, or {@link DocumentSet#END}. */
    public int writeLinks(int from, IntFunction<String> keyOfDocument, NativeBytes into) {
        return vectors.write(Math.max(1, from), vector -> document(vector) < 0 ? null : keyOfDocument.apply(document(vector)),
                this::place, into);
    }

    /** The place of a vector among the first ones of its document, or -1. */
    private int place(int vector) {
        int each = first(document(vector));
        for (int place = 0; place < SAVED_PLACES && each != 0; place++) {
            if (each == vector) {
                return place;
            }
            each = vectors.next(each);
        }
        return -1;
    }

    // -- a new index in place of this one

    /** The vectors of an index that is being made from the keys of this one, and will replace it. */
    public GraphVectors successor(IndexMemory itsMemory) {
        return new GraphVectors(itsMemory, vectors, false);
    }

    /** Makes a new document have the vectors that the same key has in the index to replace. Its document there is -1 if it has none. */
    public void follow(int document, GraphVectors leader, int itsDocument) {
        if (!leads) {
            link(document, itsDocument < 0 ? 0 : leader.first(itsDocument));
        }
    }

    /** The other index is now replaced. */
    public void lead(GraphVectors leader) {
        if (!leads) {
            leader.leads = false;
            leads = true;
            memory.take(vectors.memory(), leader.memory);
        }
    }

    // -- searches

    @Override
    public Target target(double[] vector) {
        return new Search(vectors.probe(vector));
    }

    private final class Search implements Target {

        private final Probe probe;

        Search(Probe probe) {
            this.probe = probe;
        }

        @Override
        public double distance(int document) {
            double nearest = Double.NaN;
            for (int vector = checked(first(document), document); vector != 0; vector = checked(vectors.next(vector), document)) {
                double distance = probe.distance(vectors.element(vector));
                nearest = distance >= nearest ? nearest : distance;
            }
            return nearest;
        }

        @Override
        public double error(int document) {
            double greatest = 0;
            for (int vector = checked(first(document), document); vector != 0; vector = checked(vectors.next(vector), document)) {
                greatest = Math.max(greatest, probe.error(vectors.element(vector)));
            }
            return greatest;
        }

        @Override
        public DocumentSet search(DocumentSet among, int wanted, int effort, BestDocuments found) {
            int matches = among.count();
            double share = Math.min(1, (double) matches / Math.max(1, vectors.count()));
            int candidates = Math.max(wanted, effort == 0 ? EFFORT_DEFAULT : effort);
            if (matches <= LinkedVectors.FEW || candidates * MEASURED_OF_FOLLOWED / share > matches) {
                return among;
            }
            DocumentSet unmeasured = unlinked(among);
            int complete = unmeasured.count();
            long[] results = 2L * complete > matches ? null : vectors.nearest(
                    probe, wanted, candidates, vector -> accepts(among, vector), share, matches / MEASURED_OF_FOLLOWED);
            if (results == null) {
                return among;
            }
            DocumentSet seen = new DocumentSet(0);
            for (long result : results) {
                int document = document(GraphSearch.number(result));
                if (!seen.contains(document) && !unmeasured.contains(document)) {
                    seen.add(document);
                    complete++;
                }
            }
            if (complete < Math.min(wanted, matches)) {
                return among;
            }
            for (long result : results) {
                int document = document(GraphSearch.number(result));
                if (seen.contains(document)) {
                    seen.remove(document);
                    found.offer(GraphSearch.distance(result), document);
                }
            }
            return unmeasured;
        }

        private boolean accepts(DocumentSet among, int vector) {
            int document = document(vector);
            return document >= 0 && among.contains(document);
        }

        /** The documents of a set with vectors that are not in the graph yet. */
        private DocumentSet unlinked(DocumentSet among) {
            DocumentSet some = new DocumentSet(0);
            DocumentSet numbers = vectors.unlinked();
            for (int vector = numbers.next(0); vector != DocumentSet.END; vector = numbers.next(vector + 1)) {
                if (accepts(among, vector)) {
                    some.add(document(vector));
                }
            }
            return some;
        }
    }
}
