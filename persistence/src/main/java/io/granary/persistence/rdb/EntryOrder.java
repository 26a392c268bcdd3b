package io.granary.persistence.rdb;

import io.granary.slots.memory.GatedArena;
import io.granary.slots.memory.NativeSort;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.NativeBytes;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;

/** Sorts the entries of a listpack from an RDB into the order in which records store them. */
final class EntryOrder {

    private EntryOrder() {}

    /** Replaces a listpack by the elements that {@code order} adds to another one. */
    static void rewrite(NativeBytes listpack, BiConsumer<MemorySegment, ListpackBuilder> order) {
        try (NativeBytes gathered = new NativeBytes()) {
            gathered.append(listpack.segment(), 0, listpack.length());
            listpack.clear();
            ListpackBuilder ordered = new ListpackBuilder(listpack);
            order.accept(gathered.segment(), ordered);
            ordered.end();
        }
    }

    /**
     * Visits the entries in sorted order.
     *
     * @param step the number of elements of each entry
     * @param visitor receives the offset of the first element of each entry
     */
    static void forEach(MemorySegment listpack, int step, NativeSort.Order order, LongConsumer visitor) {
        long count = Listpack.count(listpack, 0) / step;
        try (Arena arena = new GatedArena()) {
            MemorySegment places = Listpack.places(listpack, count, step, arena);
            NativeSort.sort(places, count, order);
            for (long i = 0; i < count; i++) {
                visitor.accept(places.getAtIndex(ValueLayout.JAVA_LONG, i));
            }
        }
    }
}
