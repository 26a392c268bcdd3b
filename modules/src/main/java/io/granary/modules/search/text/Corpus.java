package io.granary.modules.search.text;

import io.granary.modules.search.storage.DocumentSet;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * How often the words and tags of a query stand in the documents of an index. If the documents lie on several nodes, each node first tells
 * its own numbers. With their sum, all of them compute the same scores as a single node would.
 */
public final class Corpus {

    private final boolean collects;
    private final @Nullable DocumentSet counting;
    private final Map<String, Integer> counts = new TreeMap<>();
    private int documents;
    private double length;
    /** The highest sum of a document of any node, for scores between 0 and 1; 0 if this is not known. */
    private double highest;
    private double highestHere;

    private Corpus(boolean collects, @Nullable DocumentSet counting) {
        this.collects = collects;
        this.counting = counting;
    }

    /**
     * Takes the numbers of the index for which scores are computed.
     *
     * @param counting the documents that count; null for all
     */
    public static Corpus collecting(@Nullable DocumentSet counting) {
        return new Corpus(true, counting);
    }

    /** Has the numbers of no node yet. */
    public static Corpus sum() {
        return new Corpus(false, null);
    }

    /** The documents that count; null for all. */
    @Nullable DocumentSet counting() {
        return counting;
    }

    /**
     * Adds the numbers of a node.
     *
     * @param more  the number of its documents
     * @param words the length of these documents together
     */
    public void addDocuments(int more, double words) {
        documents += more;
        length += words;
    }

    /** Adds a number of documents with a word or a tag. */
    public void add(String word, int withWord) {
        counts.merge(word, withWord, Integer::sum);
    }

    /** How many documents of all nodes have a word or a tag. */
    int documentsWith(String word, int here) {
        if (collects) {
            counts.put(word, here);
        }
        return counts.getOrDefault(word, here);
    }

    /** Sets the highest score of all nodes. */
    public void highest(double ofAllNodes) {
        highest = ofAllNodes;
    }

    public double highest() {
        return highest;
    }

    /** The number by which scores are divided, if the highest one of this node is {@code here}. */
    double divisor(double here) {
        highestHere = here;
        return highest > 0 ? highest : here;
    }

    /** The highest score of the latest search on this node. */
    public double highestHere() {
        return highestHere;
    }

    /** The number of documents. */
    public int documents() {
        return documents;
    }

    /** The number of words of all documents together. */
    public double length() {
        return length;
    }

    /** The number of documents by word or tag. */
    public Map<String, Integer> counts() {
        return counts;
    }
}
