package io.granary.slots.command;

import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.PackedElement;
import java.lang.foreign.MemorySegment;
import java.util.function.LongConsumer;

/**
 * One call of HSCAN, SSCAN or ZSCAN on a value that is stored as a listpack.
 *
 * <p>Beyond the limits of its compact encodings, Redis returns about COUNT elements at a time. The cursor then is the same as that of a
 * {@link io.granary.slots.tree.FieldTree}: a position in the order of the keyed hashes. So a scan goes on if the value becomes a tree.
 */
public final class PackedScan {

    /** A call returns whole ranges of positions. It has to hash all elements, so few ranges keep a complete scan cheap. */
    private static final int RANGES = 64;
    private static final long END = 1L << Integer.SIZE;
    private static final long RANGE_WIDTH = END / RANGES;

    private PackedScan() {}

    /**
     * Passes the addresses of at least {@code count} elements from a cursor on to the visitor. Returns the next cursor, or 0 at the end.
     *
     * @param step the number of strings and numbers in the listpack for each element
     */
    public static long scan(SlotStore store, long record, int step, long cursor, long count, LongConsumer visitor) {
        MemorySegment memory = store.memory();
        long listpack = store.valueOffset(record);
        int size = (int) (Listpack.count(memory, listpack) / step);
        boolean whole = Encoding.of(store.encoding(record)).isCompact() || (cursor == 0 && size <= count);
        long at = Listpack.first(listpack);
        long[] positions = whole ? null : positions(store, at, size, step);
        long end = positions == null ? END : end(positions, cursor, count);
        for (int i = 0; i < size; i++, at = Listpack.skip(memory, at, step)) {
            if (positions == null || (positions[i] >= cursor && positions[i] < end)) {
                visitor.accept(at);
            }
        }
        return end % END;
    }

    private static long[] positions(SlotStore store, long first, int size, int step) {
        long[] positions = new long[size];
        PackedElement name = new PackedElement();
        long at = first;
        for (int i = 0; i < size; i++, at = Listpack.skip(store.memory(), at, step)) {
            name.read(store.memory(), at);
            positions[i] = store.hashOf(name.bytes(), name.offset(), name.length()) >>> Integer.SIZE;
        }
        return positions;
    }

    /** Where the first range with elements begins that this call leaves to the next one. */
    private static long end(long[] positions, long cursor, long count) {
        int[] inRange = new int[RANGES];
        for (long position : positions) {
            inRange[(int) (position / RANGE_WIDTH)] += position >= cursor ? 1 : 0;
        }
        int range = 0;
        for (long taken = 0; range < RANGES && (taken < count || inRange[range] == 0); range++) {
            taken += inRange[range];
        }
        return range * RANGE_WIDTH;
    }
}
