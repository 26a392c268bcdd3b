package io.granary.slots.tree;

import static io.granary.resp.Segments.getInt;
import static io.granary.resp.Segments.getLong;
import static io.granary.resp.Segments.setInt;
import static io.granary.resp.Segments.setLong;

import io.granary.slots.memory.NativeMemory;

/**
 * A tree of scores in ascending order that knows how many different ones there are before any place.
 *
 * <p>An entry of an inner node summarizes what is below it: the lowest score, the highest score, and the number of different scores.
 * Equal scores are neighbours. So the number for two neighbouring parts is the sum of their numbers, less one if the highest score of
 * the first part equals the lowest score of the second. The summaries take 20 bytes for each leaf, and a change of one score updates
 * one summary at each level.
 */
abstract class CountedScores extends BlockTree {
    /** A full leaf fits into a cell of 1 KB. */
    static final int LEAF_ENTRIES_MAX = 78;

    private static final int DIFFERENT = Node.KEY + Double.BYTES;
    private static final int LOWEST = DIFFERENT + Integer.BYTES;
    private static final int HIGHEST = LOWEST + Double.BYTES;

    /** The number of different scores in the parts that were {@link #count counted}, and the highest score of the last part. */
    private long counted;

    private double highestCounted;

    CountedScores(NativeMemory memory, TreeKind kind) {
        super(memory, kind, LEAF_HEADER_BYTES + LEAF_ENTRIES_MAX * ScoreEntry.BYTES, 0);
    }

    private long different(long entry) {
        return getInt(memory, entry + DIFFERENT) & 0xFFFFFFFFL;
    }

    private double lowest(long entry) {
        return Double.longBitsToDouble(getLong(memory, entry + LOWEST));
    }

    private double highest(long entry) {
        return Double.longBitsToDouble(getLong(memory, entry + HIGHEST));
    }

    private void write(long entry, long different, double lowest, double highest) {
        setInt(memory, entry + DIFFERENT, (int) different);
        setLong(memory, entry + LOWEST, Double.doubleToRawLongBits(lowest));
        setLong(memory, entry + HIGHEST, Double.doubleToRawLongBits(highest));
    }

    /** Whether all entries have the same score. The tree must not be empty. */
    public final boolean hasOneScore() {
        long root = head.root();
        return head.height() == 0
                ? ScoreEntry.score(memory, root + LEAF_HEADER_BYTES)
                        == ScoreEntry.score(memory, root + used(memory, root) - ScoreEntry.BYTES)
                : lowest(entry(root, 0)) == highest(entry(root, Node.children(memory, root) - 1));
    }

    // -- counting

    private void beginCount() {
        counted = 0;
        highestCounted = Double.NaN;
    }

    /** Counts one more part behind the others. */
    private void count(long different, double lowest, double highest) {
        counted += lowest == highestCounted ? different - 1 : different;
        highestCounted = highest;
    }

    private void countChildren(long node, int children) {
        for (int i = 0; i < children; i++) {
            long entry = entry(node, i);
            // the last entry of a leaf may just have been removed
            if (Node.elements(memory, entry) > 0) {
                count(different(entry), lowest(entry), highest(entry));
            }
        }
    }

    private void countEntries(long of, long end) {
        for (long at = of + LEAF_HEADER_BYTES; at < end; at += ScoreEntry.BYTES) {
            double score = ScoreEntry.score(memory, at);
            count(1, score, score);
        }
    }

    /** The number of different scores before an address in the current leaf. */
    final long differentBefore(long end) {
        beginCount();
        for (int level = 0; level < height; level++) {
            countChildren(nodes[level], taken[level]);
        }
        countEntries(leaf, end);
        return counted;
    }

    // -- summaries

    @Override
    final void summarizeLeaf(long entry, long of) {
        long end = of + used(memory, of);
        beginCount();
        countEntries(of, end);
        if (counted > 0) {
            write(entry, counted, ScoreEntry.score(memory, of + LEAF_HEADER_BYTES), highestCounted);
        }
    }

    @Override
    final void summarize(long entry, long node) {
        int children = Node.children(memory, node);
        int first = 0;
        while (first < children - 1 && Node.elements(memory, entry(node, first)) == 0) {
            first++;
        }
        beginCount();
        countChildren(node, children);
        write(entry, counted, lowest(entry(node, first)), highestCounted);
    }

    /**
     * Updates the summaries on the path after scores in the current leaf have changed. The path must be owned.
     *
     * @param moreInLeaf by how much the number of different scores in the leaf has grown
     */
    final void scoresChanged(int moreInLeaf) {
        if (height == 0 || leafElements() == 0) {
            summarizePath();
            return;
        }
        long more = moreInLeaf;
        double lowest = ScoreEntry.score(memory, leaf + LEAF_HEADER_BYTES);
        double highest = ScoreEntry.score(memory, leafEnd() - ScoreEntry.BYTES);
        int level = height - 1;
        for (; level >= 0 && (lowest != lowest(entry(level)) || highest != highest(entry(level))); level--) {
            long before = share(level);
            write(entry(level), different(entry(level)) + more, lowest, highest);
            more = share(level) - before;
            if (level > 0) {
                lowest = taken[level] == 0 ? lowest : lowest(entry(level - 1));
                highest = taken[level] == children(level) - 1 ? highest : highest(entry(level - 1));
            }
        }
        // From here on, the lowest and the highest scores stay. So the neighbours do not matter.
        for (; level >= 0 && more != 0; level--) {
            setInt(memory, entry(level) + DIFFERENT, (int) (different(entry(level)) + more));
        }
    }

    /** What the entry on the path adds to the number of different scores in its node. */
    private long share(int level) {
        long entry = entry(level);
        boolean joinsPrevious = taken[level] > 0 && highest(entry - entryBytes) == lowest(entry);
        boolean joinsNext = taken[level] < children(level) - 1 && highest(entry) == lowest(entry + entryBytes);
        return different(entry) - (joinsPrevious ? 1 : 0) - (joinsNext ? 1 : 0);
    }
}
