package io.granary.slots.tree;

import static io.granary.resp.Segments.getLong;
import static io.granary.resp.Segments.setLong;

import io.granary.slots.memory.Reference;
import java.lang.foreign.MemorySegment;

/**
 * Read access to a member of a sorted set with its score. One instance gives access to one entry after another. Its results are
 * valid until it moves to the next entry or the value changes. Members lie in {@link #memory}.
 */
public final class ScoreEntry {
    /** The size of an entry in a leaf: the score, and the reference to the member's cell. */
    static final int BYTES = Double.BYTES + Reference.BYTES;

    private static final int REFERENCE = 8;

    private final MemorySegment memory;
    private double score;
    private long cell;

    ScoreEntry(MemorySegment memory) {
        this.memory = memory;
    }

    static double score(MemorySegment memory, long entry) {
        return Double.longBitsToDouble(getLong(memory, entry));
    }

    static long cell(MemorySegment memory, long entry) {
        return Reference.read(memory, entry + REFERENCE);
    }

    static void cell(MemorySegment memory, long entry, long cell) {
        Reference.write(memory, entry + REFERENCE, cell);
    }

    static void write(MemorySegment memory, long entry, double score, long cell) {
        setLong(memory, entry, Double.doubleToRawLongBits(score));
        cell(memory, entry, cell);
    }

    static void addReferences(CellList places, MemorySegment memory, long leaf) {
        long end = leaf + BlockTree.used(memory, leaf);
        for (long entry = leaf + BlockTree.LEAF_HEADER_BYTES; entry < end; entry += BYTES) {
            places.add(entry + REFERENCE);
        }
    }

    void show(long of, double itsScore) {
        cell = of;
        score = itsScore;
    }

    /** The member's cell. */
    long cell() {
        return cell;
    }

    // -- public access

    /** The memory that contains members. */
    public MemorySegment memory() {
        return memory;
    }

    public double score() {
        return score;
    }

    public long memberOffset() {
        return MemberCell.offset(memory, cell);
    }

    public int memberLength() {
        return MemberCell.length(memory, cell);
    }

    /** The member's expiry as unix time in milliseconds, or {@link FieldEntry#NO_EXPIRY}. */
    public long expiryMs() {
        return MemberCell.expiryMs(memory, cell);
    }
}
