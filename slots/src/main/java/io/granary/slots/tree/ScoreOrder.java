package io.granary.slots.tree;

import static io.granary.resp.Segments.getByte;
import static io.granary.resp.Segments.getLong;
import static io.granary.resp.Segments.setLong;

import io.granary.resp.Segments;
import io.granary.slots.memory.NativeMemory;
import java.lang.foreign.MemorySegment;

/**
 * A tree that orders its entries by score, and entries with the same score by the bytes of the member. This class contains the
 * searches in this order, and adds and removes entries.
 *
 * <p>Inner nodes contain only scores. If several children begin with the wanted score, the search compares the first members of
 * these children. It reads the first member of a child from the child's first leaf.
 */
abstract class ScoreOrder extends CountedScores {
    private static final long LINE_BYTES = 64;

    /** The sum of bytes that were read only to bring them into the cache. It keeps the compiler from removing these reads. */
    @SuppressWarnings("UnusedVariable")
    private int touched;

    /** The index of the first entry in the leaf that is not below the last search key. */
    int index;

    /** @param kind {@link TreeKind#SORTED_SET} or {@link TreeKind#EXPIRIES} */
    ScoreOrder(NativeMemory memory, TreeKind kind) {
        super(memory, kind);
    }

    final int leafCount() {
        return (used(memory, leaf) - LEAF_HEADER_BYTES) / ScoreEntry.BYTES;
    }

    final long entryAt(int at) {
        return leaf + LEAF_HEADER_BYTES + (long) at * ScoreEntry.BYTES;
    }

    private double key(long node, int child) {
        return Double.longBitsToDouble(getLong(memory, entry(node, child) + Node.KEY));
    }

    final void writeKey(long entry, double score) {
        setLong(memory, entry + Node.KEY, Double.doubleToRawLongBits(score));
    }

    /** The number of children whose keys are below a score, or also equal to it if {@code orEqual}. */
    private int keysBelow(long node, double score, boolean orEqual) {
        int low = 0;
        int high = Node.children(memory, node);
        while (low < high) {
            int middle = (low + high) >>> 1;
            double key = key(node, middle);
            if (key < score || (orEqual && key == score)) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /** Finds the first entry with at least this score, or with a higher one if {@code higher}. */
    final void seekScore(double score, boolean higher) {
        height = head.height();
        leaf = head.root();
        for (int level = 0; level < height; level++) {
            stepDown(level, Math.max(0, keysBelow(leaf, score, higher) - 1));
        }
        index = scoresBelow(score, higher);
    }

    /** The number of entries in the leaf with a lower score, or also with the same one if {@code orEqual}. */
    private int scoresBelow(double score, boolean orEqual) {
        int low = 0;
        int high = leafCount();
        while (low < high) {
            int middle = (low + high) >>> 1;
            double at = ScoreEntry.score(memory, entryAt(middle));
            if (at < score || (orEqual && at == score)) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /** Finds the first entry that is not below the given score and member. */
    final void seekMember(double score, MemorySegment member, long offset, int length) {
        descend(score, member, offset, length);
        index = indexInLeaf(score, member, offset, length);
    }

    private void descend(double score, MemorySegment member, long offset, int length) {
        height = head.height();
        leaf = head.root();
        for (int level = 0; level < height; level++) {
            stepDown(level, child(level, leaf, score, member, offset, length));
        }
        touchLeaf();
    }

    /** Reads the cache lines of the leaf. Their cache misses overlap, unlike those of a binary search. */
    private void touchLeaf() {
        int sum = 0;
        for (long at = leaf + LINE_BYTES, end = leafEnd(); at < end; at += LINE_BYTES) {
            sum += getByte(memory, at);
        }
        touched = sum;
    }

    private int indexInLeaf(double score, MemorySegment member, long offset, int length) {
        int low = 0;
        int high = leafCount();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (compare(entryAt(middle), score, member, offset, length) < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    private int child(int level, long node, double score, MemorySegment member, long offset, int length) {
        int below = keysBelow(node, score, false);
        int low = Math.max(0, below - 1);
        if (below == Node.children(memory, node) || key(node, below) != score) {
            return low;
        }
        int high = keysBelow(node, score, true) - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (compare(firstEntry(level, node, middle), score, member, offset, length) <= 0) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    /** The first entry below a child of a node. */
    private long firstEntry(int level, long node, int child) {
        long cell = Node.child(memory, entry(node, child));
        for (int i = level + 1; i < height; i++) {
            cell = Node.child(memory, entry(cell, 0));
        }
        return cell + LEAF_HEADER_BYTES;
    }

    private int compare(long entry, double score, MemorySegment member, long offset, int length) {
        double at = ScoreEntry.score(memory, entry);
        return at < score ? -1 : at > score ? 1
                : MemberCell.compare(memory, ScoreEntry.cell(memory, entry), member, offset, length);
    }

    @Override
    final void writeLowestKey(long entry) {
        writeKey(entry, Double.NEGATIVE_INFINITY);
    }

    /** Finds the entry of a member that has this score. Among equal scores, its reference tells it without a read of other members. */
    final void seekEntry(long cell, double score) {
        descend(score, memory, MemberCell.offset(memory, cell), MemberCell.length(memory, cell));
        int count = leafCount();
        for (index = scoresBelow(score, false); index < count; index++) {
            if (ScoreEntry.cell(memory, entryAt(index)) == cell) {
                return;
            }
        }
        throw new IllegalStateException("a member of a sorted set has no entry with its score");
    }

    // -- change

    /** Adds an entry for the cell of a member. */
    final void insert(long cell, double score) {
        seekMember(score, memory, MemberCell.offset(memory, cell), MemberCell.length(memory, cell));
        if (isFull()) {
            split();
        }
        ScoreEntry.write(memory, splice(entryAt(index), 0, ScoreEntry.BYTES), score, cell);
        addElements(1);
        scoresChanged(different(index, 1));
    }

    private boolean isFull() {
        return leafCount() == LEAF_ENTRIES_MAX;
    }

    /** Finds the first entry. Returns how many entries {@link #insertFirst} can add before it. */
    final int seekFirst() {
        index = (int) seek(0);
        // a full leaf is split, and keeps one entry
        return LEAF_ENTRIES_MAX - (isFull() ? 1 : leafCount());
    }

    /** Adds entries before the one that {@link #seekFirst} has found. The cells of their members are in descending order. */
    final void insertFirst(CellList cells) {
        if (isFull()) {
            split();
        }
        int count = cells.size();
        splice(entryAt(0), 0, count * ScoreEntry.BYTES);
        for (int i = 0; i < count; i++) {
            ScoreEntry.write(memory, entryAt(count - 1 - i), MemberCell.score(memory, cells.get(i)), cells.get(i));
        }
        addElements(count);
        scoresChanged(different(0, count));
    }

    /** The number of different scores in a run of entries that no other entry of the leaf has. */
    private int different(int first, int count) {
        double previous = first > 0 ? ScoreEntry.score(memory, entryAt(first - 1)) : Double.NaN;
        double after = first + count < leafCount() ? ScoreEntry.score(memory, entryAt(first + count)) : Double.NaN;
        int different = 0;
        for (int i = first; i < first + count; i++) {
            double score = ScoreEntry.score(memory, entryAt(i));
            different += score != previous && score != after ? 1 : 0;
            previous = score;
        }
        return different;
    }

    /** Gives the entry that was found another score, if it then still belongs in its leaf. Writers must own the leaf. */
    final boolean moveInLeaf(long cell, double score) {
        if (height > 0 && (score <= ScoreEntry.score(memory, entryAt(0)) || score >= ScoreEntry.score(memory, entryAt(leafCount() - 1)))) {
            return false;
        }
        int before = different(index, 1);
        int gap = indexInLeaf(score, memory, MemberCell.offset(memory, cell), MemberCell.length(memory, cell));
        if (gap > index + 1) {
            Segments.copy(memory, entryAt(index + 1), memory, entryAt(index), entryAt(gap) - entryAt(index + 1));
        } else if (gap < index) {
            Segments.copy(memory, entryAt(gap), memory, entryAt(gap + 1), entryAt(index) - entryAt(gap));
        }
        index = gap > index ? gap - 1 : gap;
        ScoreEntry.write(memory, entryAt(index), score, cell);
        scoresChanged(different(index, 1) - before);
        return true;
    }

    /** Splits the leaf. If members are always added at the same end of the set, its leaves stay full. */
    private void split() {
        int count = leafCount();
        int kept = index == count && isLastLeaf() ? count - 1 : index == 0 && isFirstLeaf() ? 1 : count / 2;
        double first = ScoreEntry.score(memory, entryAt(kept));
        long right = splitAt(entryAt(kept), count - kept);
        writeKey(right, first);
        summarizeLeaf(right, Node.child(memory, right));
        summarizeLeaf(entry(height - 1), leaf);
        if (index > kept) {
            stepRight();
            index -= kept;
        }
    }

    /** Removes the entry of a member with this score. This cannot fail if no snapshot owns its leaf. */
    final void removeEntry(long cell, double score) {
        seekEntry(cell, score);
        removeEntries(1);
    }

    /** Removes entries of the leaf, from the one that was found on. This cannot fail if no snapshot owns the leaf. */
    final void removeEntries(int count) {
        int lost = different(index, count);
        splice(entryAt(index), count * ScoreEntry.BYTES, 0);
        addElements(-count);
        scoresChanged(-lost);
        settle();
    }
}
