package io.granary.node.features.following;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;
import org.jspecify.annotations.Nullable;

/**
 * The keys that the new copy of a slot has, as a set of hashes of their names. The owner keeps these keys until the copy replaces them. One
 * slot may have all keys of a server, so the set is outside the heap. It never grows, and gets its memory page by page, so no call stops
 * the event loop for long. For one thread.
 */
final class KeptNames implements AutoCloseable {
    static final long COUNT_MAX = 1L << 32;

    private static final ValueLayout.OfLong ON_WIRE = ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);
    private static final long FREE = 0;
    private static final long PAGE_PLACES = 8192;

    private final NameHash function;
    private final Arena arena = Arena.ofConfined();
    private final long places;
    private final @Nullable MemorySegment[] pages;
    private long missing;

    /** @param count the number of hashes that the set will get */
    KeptNames(NameHash function, long count) {
        this.function = function;
        missing = count;
        places = count + count / 3 + 1;
        pages = new MemorySegment[(int) Math.ceilDiv(places, PAGE_PLACES)];
    }

    /** Adds hashes of eight bytes each, with the highest byte first. */
    void add(MemorySegment hashes) throws StepException {
        missing -= hashes.byteSize() / Long.BYTES;
        if (missing < 0) {
            throw new StepException("ERR more names than KEEP has announced");
        }
        for (long at = 0; at < hashes.byteSize(); at += Long.BYTES) {
            long hash = hashes.get(ON_WIRE, at);
            long place = place(hash);
            page(place).setAtIndex(ValueLayout.JAVA_LONG, place % PAGE_PLACES, hash);
        }
    }

    /** @param database as the steps of the copy select it */
    boolean contains(int database, MemorySegment key, long offset, long length) {
        return at(place(function.of(database, key, offset, length))) != FREE;
    }

    /** The place that has a hash, or else the free one that would get it. */
    private long place(long hash) {
        long place = Math.unsignedMultiplyHigh(hash, places);
        while (at(place) != hash && at(place) != FREE) {
            place = (place + 1) % places;
        }
        return place;
    }

    private long at(long place) {
        return page(place).getAtIndex(ValueLayout.JAVA_LONG, place % PAGE_PLACES);
    }

    private MemorySegment page(long place) {
        int index = (int) (place / PAGE_PLACES);
        MemorySegment page = pages[index];
        if (page == null) {
            page = arena.allocate(ValueLayout.JAVA_LONG, Math.min(PAGE_PLACES, places));
            pages[index] = page;
        }
        return page;
    }

    @Override
    public void close() {
        arena.close();
    }
}
