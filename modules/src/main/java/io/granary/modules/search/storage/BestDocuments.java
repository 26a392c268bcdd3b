package io.granary.modules.search.storage;

import java.util.Arrays;

/**
 * The documents with the lowest numbers, such as distances. Equal numbers have the order of the documents. It takes any number of
 * candidates.
 */
public final class BestDocuments {

    private static final int FIRST_ROOM = 16;

    private final int wanted;
    private double[] keys;
    private int[] documents;
    /** A heap with the worst one at its top. */
    private int size;
    private boolean sorted;

    public BestDocuments(int wanted) {
        this.wanted = wanted;
        int room = Math.min(wanted, FIRST_ROOM);
        keys = new double[room];
        documents = new int[room];
    }

    private boolean isWorse(double key, int document, int than) {
        return key > keys[than] || (key == keys[than] && document > documents[than]);
    }

    /** Offers a document with its number, which is not NaN. */
    public void offer(double key, int document) {
        if (size < wanted) {
            if (size == keys.length) {
                int room = (int) Math.min(wanted, 2L * size);
                keys = Arrays.copyOf(keys, room);
                documents = Arrays.copyOf(documents, room);
            }
            int at = size++;
            while (at > 0 && isWorse(key, document, (at - 1) / 2)) {
                int parent = (at - 1) / 2;
                put(at, keys[parent], documents[parent]);
                at = parent;
            }
            put(at, key, document);
        } else if (wanted > 0 && !isWorse(key, document, 0)) {
            sink(key, document, size);
        }
    }

    private void put(int at, double key, int document) {
        keys[at] = key;
        documents[at] = document;
    }

    /** Puts an entry at the place of the top and below, in a heap of {@code end} entries. */
    private void sink(double key, int document, int end) {
        int at = 0;
        int child = 1;
        while (child < end) {
            if (child + 1 < end && isWorse(keys[child + 1], documents[child + 1], child)) {
                child++;
            }
            if (isWorse(key, document, child)) {
                break;
            }
            put(at, keys[child], documents[child]);
            at = child;
            child = 2 * at + 1;
        }
        put(at, key, document);
    }

    /** The number that another document must not exceed to be among the best ones. */
    public double worst() {
        return size < wanted ? Double.POSITIVE_INFINITY : wanted == 0 ? Double.NEGATIVE_INFINITY : keys[0];
    }

    /** Ends the choice, and sorts the documents. Returns their number. */
    public int sort() {
        if (sorted) {
            return size;
        }
        sorted = true;
        for (int end = size - 1; end > 0; end--) {
            double key = keys[end];
            int document = documents[end];
            double worst = keys[0];
            int worstDocument = documents[0];
            sink(key, document, end);
            put(end, worst, worstDocument);
        }
        return size;
    }

    /** A document after {@link #sort}; the best one is 0. */
    public int document(int rank) {
        return documents[rank];
    }

    public double key(int rank) {
        return keys[rank];
    }
}
