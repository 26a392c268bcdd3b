package io.granary.persistence.rdb;

import io.granary.resp.Segments;
import io.granary.slots.memory.GatedArena;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.PackedElement;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;

/**
 * Checks that a listpack from an RDB contains no key twice. It uses a hash table of offsets outside of the Java heap, whose
 * size is proportional to the actual number of elements.
 */
final class UniqueElements {

    private static final long MULTIPLIER = 0x9E3779B97F4A7C15L;

    private UniqueElements() {}

    /**
     * Whether all keys in a valid listpack are different.
     *
     * @param step the number of elements of each entry; the first one is the key
     */
    static boolean areUnique(MemorySegment memory, int step) {
        long keys = Listpack.count(memory, 0) / step;
        long places = Long.highestOneBit(Math.max(4, keys * 2 - 1)) << 1;
        PackedElement key = new PackedElement();
        PackedElement other = new PackedElement();
        try (Arena arena = new GatedArena()) {
            MemorySegment table = arena.allocate(places * Long.BYTES, Long.BYTES);
            for (long at = Listpack.first(0); !Listpack.isEnd(memory, at); at = Listpack.skip(memory, at, step)) {
                key.read(memory, at);
                long place = hash(key) & (places - 1);
                for (long taken; (taken = table.getAtIndex(ValueLayout.JAVA_LONG, place)) != 0; place = (place + 1) & (places - 1)) {
                    if (other.read(memory, taken).isEqual(key.bytes(), key.offset(), key.length())) {
                        return false;
                    }
                }
                table.setAtIndex(ValueLayout.JAVA_LONG, place, at);
            }
        }
        return true;
    }

    private static long hash(PackedElement key) {
        long hash = key.length();
        for (int i = 0; i < key.length(); i++) {
            hash = (hash ^ Segments.getByte(key.bytes(), key.offset() + i)) * MULTIPLIER;
        }
        return hash ^ hash >>> 32;
    }
}
