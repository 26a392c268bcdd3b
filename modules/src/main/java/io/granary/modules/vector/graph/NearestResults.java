package io.granary.modules.vector.graph;

/** The least of the results that it is given, up to a number of them. {@link GraphSearch} says what a result is. */
final class NearestResults {

    /** The complements of the results, so that the greatest result is the least number. */
    private final LongHeap complements = new LongHeap();

    private int wanted;

    /** Forgets all results. From now on, this object keeps the {@code wanted} least ones. */
    void begin(int ofThem) {
        complements.clear();
        wanted = ofThem;
    }

    boolean isFull() {
        return complements.size() >= wanted;
    }

    /** Whether a result would be kept. */
    boolean accepts(long result) {
        return complements.size() < wanted || result < ~complements.least();
    }

    /** Keeps a result that it accepts, in place of the greatest one if there are enough. */
    void add(long result) {
        if (complements.size() < wanted) {
            complements.add(~result);
        } else {
            complements.replaceLeast(~result);
        }
    }

    /** Removes the results, and returns them in their order. */
    long[] take() {
        long[] results = new long[complements.size()];
        for (int i = results.length - 1; i >= 0; i--) {
            results[i] = ~complements.removeLeast();
        }
        return results;
    }
}
