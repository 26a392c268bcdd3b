package io.granary.modules.search;

import io.granary.modules.search.schema.Words;
import io.granary.slots.command.CommandException;

/**
 * How FT.HYBRID merges its two results. RRF counts the ranks of a document: the sum of 1 / (constant + rank). LINEAR adds its text score
 * and its similarity, each with a factor.
 *
 * @param window how many of the best documents of each search count
 */
record Fusion(boolean linear, double constant, double alpha, double beta, int window) {

    private static final double CONSTANT = 60;
    private static final double ALPHA = 0.3;
    private static final double BETA = 0.7;
    private static final int WINDOW = 20;
    private static final int WINDOW_MAX = 1_000_000;

    static final Fusion DEFAULT = new Fusion(false, CONSTANT, ALPHA, BETA, WINDOW);

    /** Parses the options of a method, up to the first that does not belong to it. */
    static Fusion parse(boolean linear, Words words) {
        double constant = CONSTANT;
        double alpha = ALPHA;
        double beta = BETA;
        int window = WINDOW;
        boolean known = true;
        while (known) {
            if (words.take("WINDOW")) {
                window = words.number("WINDOW", 1, WINDOW_MAX);
            } else if (!linear && words.take("CONSTANT")) {
                constant = words.decimal("CONSTANT");
            } else if (linear && words.take("ALPHA")) {
                alpha = words.decimal("ALPHA");
            } else if (linear && words.take("BETA")) {
                beta = words.decimal("BETA");
            } else {
                known = false;
            }
        }
        if (!(constant >= 0)) {
            throw new CommandException("Bad arguments for CONSTANT: it must not be negative");
        }
        return new Fusion(linear, constant, alpha, beta, window);
    }

    /** What a document gains that the text search has found. The best one has the rank 1. */
    double ofText(int rank, double score) {
        return linear ? alpha * score : 1 / (constant + rank);
    }

    /** What a document gains that the vector search has found. */
    double ofVector(int rank, double similarity) {
        return linear ? beta * similarity : 1 / (constant + rank);
    }
}
