package io.granary.modules.search.vector;

import io.granary.modules.search.schema.VectorForm;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.storage.IndexMemory;
import io.granary.modules.vector.graph.Element;
import io.granary.modules.vector.graph.Graph;
import io.granary.modules.vector.graph.GraphHeader;
import io.granary.modules.vector.graph.GraphSearch;
import io.granary.modules.vector.graph.Metric;
import io.granary.modules.vector.graph.Probe;
import io.granary.modules.vector.graph.Quantization;
import io.granary.slots.packed.NativeBytes;
import java.lang.foreign.MemorySegment;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Vectors with numbers and their graph. A new vector has no links; {@link #improve} makes them. A removed one keeps its number until it has
 * lost its links.
 */
final class LinkedVectors {

    /** Shorter vectors have exact components. They take less memory than their links. */
    private static final int EXACT_MAX = 32;

    private static final int LINKS_MIN = 4;
    private static final int CONSTRUCTION_MAX = 1000;

    /** So many vectors are measured as fast as a graph is searched. Fewer need no graph. */
    static final int FEW = 2000;

    private static final int WRITTEN_OF_A_STEP = 256;

    /** Links are saved when this share of the vectors has new ones, or another share while many vectors wait for theirs. */
    private static final int RELINKED_SHARE = 50;
    private static final int RELINKED_SHARE_OF_LOAD = 4;
    private static final int RELINKED_MIN = 1000;

    private final VectorForm form;
    private final GraphHeader.Form graphForm;
    private final IndexMemory memory;
    private final MemorySegment segment;
    private final VectorElements elements;
    /** Writes vectors. */
    private final Probe writer;
    /** Null until there are enough vectors. */
    private @Nullable Graph graph;

    private final DocumentSet unlinked = new DocumentSet(0);
    /** The removed vectors with links. */
    private final DocumentSet removed = new DocumentSet(0);
    /** Null unless links come from a file at the moment. */
    private @Nullable Relinking relinking;
    /** How many vectors have got or lost their links since the links were saved. */
    private int relinked;
    /** No number before these is in the sets. */
    private int firstUnlinked;
    private int firstRemoved;

    LinkedVectors(VectorForm form, IndexMemory memory) {
        this.form = form;
        this.memory = memory;
        Quantization quantization = form.dimension() <= EXACT_MAX ? Quantization.NONE : Quantization.Q8;
        graphForm = new GraphHeader.Form(quantization, Math.max(form.links(), LINKS_MIN), form.dimension(), 0);
        segment = memory.segment();
        elements = new VectorElements(memory, graphForm, form.metric());
        writer = Probe.of(graphForm, form.metric(), segment);
    }

    IndexMemory memory() {
        return memory;
    }

    /** Prepares the distances to a vector. */
    Probe probe(double[] vector) {
        Probe probe = Probe.of(graphForm, form.metric(), segment);
        take(probe, vector);
        return probe;
    }

    /** Gives a vector to a probe. Returns its length, which only matters for metrics other than COSINE. */
    private float take(Probe probe, double[] vector) {
        double squares = 0;
        for (double each : vector) {
            squares += each * each;
        }
        double norm = Math.sqrt(squares);
        float[] unit = new float[vector.length];
        for (int i = 0; i < unit.length && norm > 0; i++) {
            unit[i] = (float) (vector[i] / norm);
        }
        float length = form.metric() == Metric.COSINE ? 1 : (float) norm;
        probe.take(unit, length);
        return length;
    }

    // -- vectors

    int count() {
        return elements.count();
    }

    /** The address for a {@link Probe}; 0 if there is no vector with this number. */
    long element(int number) {
        return elements.element(number);
    }

    /** The next vector of the same document, or 0. */
    int next(int number) {
        return elements.next(number);
    }

    /** Adds a vector before others of the same document. Returns its number. */
    int add(double[] vector, int next) {
        int number = elements.add();
        elements.next(number, next);
        Element.norm(segment, elements.element(number), take(writer, vector));
        writer.store(segment, elements.element(number));
        unlinked.add(number);
        firstUnlinked = Math.min(firstUnlinked, number);
        return number;
    }

    void remove(int number) {
        boolean mayHaveLinks = !unlinked.contains(number) || (relinking != null && relinking.found().contains(number));
        unlinked.remove(number);
        if (!mayHaveLinks) {
            elements.remove(number);
        } else {
            removed.add(number);
            firstRemoved = Math.min(firstRemoved, number);
        }
    }

    /** Whether the vectors of two documents are equal. They are given by their first vectors, or 0. */
    boolean areEqual(int one, int other) {
        int a = one;
        int b = other;
        while (a != 0 && b != 0 && isEqual(elements.element(a), elements.element(b))) {
            a = elements.next(a);
            b = elements.next(b);
        }
        return a == 0 && b == 0;
    }

    /** Compares the norms, the greatest components and the vectors, which follow each other. */
    private boolean isEqual(long one, long other) {
        long bytes = Element.VECTOR - Element.NORM + (long) graphForm.vectorBytes();
        return MemorySegment.mismatch(
                segment, one + Element.NORM, one + Element.NORM + bytes, segment, other + Element.NORM, other + Element.NORM + bytes) < 0;
    }

    // -- the graph

    /** Links a vector, or removes the links of a removed one. Returns whether there is more to do. */
    boolean improve() {
        Graph present = graph;
        Relinking restored = relinking;
        if (restored != null) {
            if (restored.step()) {
                graph = restored.graph();
                unlinked.andNot(restored.found());
                relinking = null;
                memory.free(restored.memory());
            }
            return true;
        }
        if (present == null) {
            if (!needGraph()) {
                return false;
            }
            present = new Graph(elements);
            graph = present;
        }
        firstRemoved = removed.next(firstRemoved);
        if (firstRemoved != DocumentSet.END) {
            present.disconnect(firstRemoved);
            removed.remove(firstRemoved);
            elements.remove(firstRemoved);
            relinked++;
            return true;
        }
        firstUnlinked = unlinked.next(firstUnlinked);
        if (firstUnlinked == DocumentSet.END) {
            return false;
        }
        present.connect(firstUnlinked, Math.min(form.construction(), CONSTRUCTION_MAX));
        unlinked.remove(firstUnlinked);
        relinked++;
        return true;
    }

    // -- links in a file

    /** What the links in a file depend on beside the vectors. */
    String formName() {
        return form.metric() + " " + graphForm.quantization() + " " + form.dimension() + " " + graphForm.links();
    }

    boolean needGraph() {
        return elements.count() > FEW;
    }

    boolean takeLinks() {
        return relinking != null;
    }

    /** Takes links from a file before {@link #improve} makes any. */
    void restore(SavedLinks.Part part, Relinking.Finder finder) {
        if (graph == null && relinking == null && needGraph()) {
            relinking = new Relinking(part, elements, finder, memory.part());
        }
    }

    /** Whether so many links have changed since they were saved that to find them again would take seconds. */
    boolean haveNewLinks() {
        int share = elements.count() / (unlinked.isEmpty() ? RELINKED_SHARE : RELINKED_SHARE_OF_LOAD);
        return graph != null && relinked > Math.max(RELINKED_MIN, share);
    }

    /** Notes that the links are being saved. */
    void saved() {
        relinked = 0;
    }

    /**
     * Writes the links of some vectors.
     *
     * @param from the number of the first one
     * @param keys the name of a vector's key, or null
     * @param places the place of a vector among those of its key, or -1 if there are too many
     * @return the next number, or {@link DocumentSet#END}
     */
    int write(int from, IntFunction<@Nullable String> keys, IntUnaryOperator places, NativeBytes into) {
        int end = (int) Math.min(elements.size(), (long) from + WRITTEN_OF_A_STEP);
        for (int number = from; number < end; number++) {
            long element = elements.element(number);
            String key = element == 0 || unlinked.contains(number) || removed.contains(number) ? null : keys.apply(number);
            int place = key == null ? -1 : places.applyAsInt(number);
            if (key != null && place >= 0) {
                SavedLinks.vector(number, elements.hash(number), place, key, segment, element,
                        element + Element.VECTOR + graphForm.vectorBytes(), into);
            }
        }
        return end == elements.size() ? DocumentSet.END : end;
    }

    /** The vectors without links. The caller does not change this set. */
    DocumentSet unlinked() {
        return unlinked;
    }

    /** As {@link Graph#nearest}, for the numbers of vectors. Null, too, if there is no graph. */
    long @Nullable [] nearest(Probe probe, int wanted, int candidates, IntPredicate filter, double share, long followedMax) {
        Graph present = graph;
        GraphSearch.Filter accepted = element -> filter.test(elements.number(element));
        return present == null ? null : present.nearest(probe, wanted, candidates, accepted, share, followedMax);
    }
}
