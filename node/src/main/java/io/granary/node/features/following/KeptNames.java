package io.granary.node.features.following;

import io.granary.slots.memory.MurmurHash;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;
import org.jspecify.annotations.Nullable;

/**
 * The keys that the new copy of a slot has, as a set of hashes of their names. The owner keeps these keys until the copy replaces them. One
 * slot may have all keys of a server, so the set is outside the heap. For one thread.
 */
public final class KeptNames {
    private static final ValueLayout.OfLong ON_WIRE = ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);
    /** Seeds that differ in few bits would give the same hash to short names in two databases. */
    private static final long SEED_PER_DATABASE = 0x9E3779B97F4A7C15L;
    private static final long FREE = 0;
    private static final long PLACES_MIN = 64;

    /** Null while the set is empty. */
    private @Nullable Arena arena;
    private MemorySegment table = MemorySegment.NULL;
    private long size;

    KeptNames() {}

    /**
     * The hash of a key, which is never 0. A runner and an owner may belong to different releases, so this function never changes.
     *
     * @param database as the steps of the copy select it
     */
    public static long hash(long copyNumber, int database, MemorySegment key, long offset, long length) {
        long hash = MurmurHash.of(key, offset, length, copyNumber + database * SEED_PER_DATABASE);
        return hash == FREE ? 1 : hash;
    }

    /** Adds hashes of eight bytes each, with the highest byte first. */
    void add(MemorySegment hashes) {
        for (long at = 0; at < hashes.byteSize(); at += Long.BYTES) {
            if (4 * size >= 3 * places()) {
                grow();
            }
            put(hashes.get(ON_WIRE, at));
            size++;
        }
    }

    private void grow() {
        Arena formerArena = arena;
        MemorySegment former = table;
        arena = Arena.ofConfined();
        table = arena.allocate(ValueLayout.JAVA_LONG, Math.max(PLACES_MIN, 2 * places()));
        for (long at = 0; at < former.byteSize(); at += Long.BYTES) {
            long hash = former.get(ValueLayout.JAVA_LONG, at);
            if (hash != FREE) {
                put(hash);
            }
        }
        if (formerArena != null) {
            formerArena.close();
        }
    }

    private void put(long hash) {
        table.setAtIndex(ValueLayout.JAVA_LONG, place(hash), hash);
    }

    /** The place that has a hash, or else the free one that would get it. */
    private long place(long hash) {
        long place = Math.unsignedMultiplyHigh(hash, places());
        while (at(place) != hash && at(place) != FREE) {
            place = (place + 1) % places();
        }
        return place;
    }

    private long at(long place) {
        return table.getAtIndex(ValueLayout.JAVA_LONG, place);
    }

    private long places() {
        return table.byteSize() / Long.BYTES;
    }

    boolean isEmpty() {
        return size == 0;
    }

    boolean contains(long hash) {
        return !isEmpty() && at(place(hash)) == hash;
    }

    /** Empties the set, and frees its memory. */
    void clear() {
        if (arena != null) {
            arena.close();
        }
        arena = null;
        table = MemorySegment.NULL;
        size = 0;
    }
}
