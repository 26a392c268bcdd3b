package io.granary.modules.vector.graph;

import org.jspecify.annotations.Nullable;

/**
 * A search that compares a vector with every element, in short steps. The vector set may change between two steps. Elements that are there
 * all the time are never missed.
 *
 * <p>The search goes from the last element to the first one. An element only changes its number when it is the last one, and then gets the
 * lower number of a removed element. So no element gets past the search. But one of the results may be removed, replaced, or get another
 * number. Therefore the last step checks the results, and the search begins again if one of them is not right any more.
 */
public final class ExactSearch {

    /** A step reads about this many bytes, which takes less than a millisecond. */
    private static final int STEP_BYTES = 1 << 20;

    /** What an element costs beside its vector, as a number of bytes. */
    private static final int ELEMENT_BYTES = 128;

    /** How often the search begins again. */
    private static final int REPEATS_MAX = 3;

    private final GraphHeader.Form form;
    private final float[] unit;
    private final int wanted;
    private final NearestResults best = new NearestResults();

    /** The elements from this number on were compared. */
    private int compared;

    private int begun;
    private boolean paused;

    /**
     * @param unit the vector, with length 1
     * @param wanted the number of results
     */
    public ExactSearch(VectorGraph graph, float[] unit, int wanted) {
        this.form = graph.header().form();
        this.unit = unit;
        this.wanted = wanted;
        begin(graph);
    }

    private void begin(VectorGraph graph) {
        best.begin(wanted);
        compared = graph.size() + 1;
        begun++;
    }

    /** Whether the search can go on in a vector set, which may have replaced the one where it began. */
    public boolean fits(VectorGraph graph) {
        return form.equals(graph.header().form());
    }

    /** Whether the vector set may change before the next step. This is false if it has changed too often. */
    public boolean mayPause() {
        return begun <= REPEATS_MAX;
    }

    /**
     * Does the next step. Returns the results in the order of their distances, or null if there are further steps. {@link GraphSearch}
     * takes the results apart.
     *
     * @param filter null if all elements may be results
     */
    public long @Nullable [] step(VectorGraph graph, GraphSearch.@Nullable Filter filter) {
        Probe probe = graph.probe(unit);
        int elements = STEP_BYTES / (ELEMENT_BYTES + form.vectorBytes()) / (filter == null ? 1 : filter.cost());
        int from = Math.min(compared, graph.size() + 1);
        compared = Math.max(1, from - Math.max(1, elements));
        for (int number = from - 1; number >= compared; number--) {
            long element = graph.element(number);
            long result = GraphSearch.result(probe.distance(element), number);
            if (best.accepts(result) && (filter == null || filter.accepts(element))) {
                best.add(result);
            }
        }
        if (compared > 1) {
            paused = true;
            return null;
        }
        long[] results = best.take();
        if (paused && !areRight(results, probe, graph, filter)) {
            begin(graph);
            return null;
        }
        return results;
    }

    private static boolean areRight(long[] results, Probe probe, VectorGraph graph, GraphSearch.@Nullable Filter filter) {
        for (long result : results) {
            int number = GraphSearch.number(result);
            if (number > graph.size() || probe.distance(graph.element(number)) != GraphSearch.distance(result)
                    || (filter != null && !filter.accepts(graph.element(number)))) {
                return false;
            }
        }
        return true;
    }
}
