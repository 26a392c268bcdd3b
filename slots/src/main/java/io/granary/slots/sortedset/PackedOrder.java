package io.granary.slots.sortedset;

import io.granary.slots.memory.Layouts;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.packed.PackedScore;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;

/**
 * The offsets of the members in a packed sorted set. They allow a binary search, which reads few scores. They are valid until
 * the set changes.
 */
final class PackedOrder {

    /** The number of listpack elements for each member: the member and its score. */
    static final int STEP = 2;

    private final MemorySegment memory;
    private final long listpack;
    private final int[] places;
    private final PackedElement element = new PackedElement();

    PackedOrder(MemorySegment memory, long listpack) {
        this.memory = memory;
        this.listpack = listpack;
        places = new int[(int) (Listpack.count(memory, listpack) / STEP)];
        long at = Listpack.first(listpack);
        for (int i = 0; i < places.length; i++) {
            places[i] = (int) (at - listpack);
            at = Listpack.skip(memory, at, STEP);
        }
    }

    /**
     * Whether a member with this score would come after all existing members.
     *
     * @param end of the listpack
     */
    static boolean isBehindAll(
            MemorySegment memory, long listpack, long end, double score, MemorySegment member, long offset, int length) {
        if (end == Listpack.first(listpack)) {
            return true;
        }
        long lastScore = Listpack.previous(memory, end);
        double last = PackedScore.read(memory, lastScore);
        return last < score || (last == score
                && compare(new PackedElement(), memory, Listpack.previous(memory, lastScore), member, offset, length) < 0);
    }

    private static int compare(
            PackedElement element, MemorySegment memory, long at, MemorySegment member, long offset, int length) {
        element.read(memory, at);
        return Layouts.compare(element.bytes(), element.offset(), element.length(), member, offset, length);
    }

    /** The rank of the member at an offset. */
    int rank(long member) {
        return Arrays.binarySearch(places, (int) (member - listpack));
    }

    /** The offset of the member with this rank from the beginning of the listpack; {@code end} for the rank after the last one. */
    long place(int rank, long end) {
        return rank == places.length ? end : places[rank];
    }

    private double score(int rank) {
        return PackedScore.ofMember(memory, listpack + places[rank]);
    }

    /** The number of members with a lower score. Members with the same score count if {@code orEqual} is true. */
    int countBelow(double score, boolean orEqual) {
        int low = 0;
        int high = places.length;
        while (low < high) {
            int middle = (low + high) >>> 1;
            double other = score(middle);
            if (other < score || (orEqual && other == score)) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /** The number of different scores that are lower. The same score counts if {@code orEqual} is true. */
    int differentBelow(double score, boolean orEqual) {
        int below = countBelow(score, orEqual);
        int different = 0;
        double last = Double.NaN;
        for (int rank = 0; rank < below; rank++) {
            double next = score(rank);
            different += next == last ? 0 : 1;
            last = next;
        }
        return different;
    }

    /** The number of members that come before a member with this score. */
    int countBelow(double score, MemorySegment member, long offset, int length) {
        int low = 0;
        int high = places.length;
        while (low < high) {
            int middle = (low + high) >>> 1;
            double other = score(middle);
            if (other < score || (other == score && compare(middle, member, offset, length) < 0)) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /** Compares the member with this rank to some bytes. */
    int compare(int rank, MemorySegment member, long offset, int length) {
        return compare(element, memory, listpack + places[rank], member, offset, length);
    }
}
