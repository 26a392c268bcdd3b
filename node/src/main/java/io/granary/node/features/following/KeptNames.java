package io.granary.node.features.following;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;
import org.jspecify.annotations.Nullable;

/**
 * The keys in the new copy of a slot, as a set of hashes of their names. The owner keeps these keys until the copy replaces them. One slot
 * may have all keys of a server, so the set is off-heap. It is never resized, and allocates its memory page by page, so no call blocks the
 * event loop for long. Not thread-safe.
 */
final class KeptNames implements AutoCloseable {
    static final long COUNT_MAX = 1L << 32;

    private static final ValueLayout.OfLong ON_WIRE = ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);
    private static final long FREE = 0;
    private static final long BUCKETS_PER_PAGE = 8192;

    private final NameHash function;
    private final Arena arena = Arena.ofConfined();
    private final long buckets;
    private final @Nullable MemorySegment[] pages;
    private long missing;

    /** @param count the number of hashes that the set will get */
    KeptNames(NameHash function, long count) {
        this.function = function;
        missing = count;
        buckets = count + count / 3 + 1;
        pages = new MemorySegment[(int) Math.ceilDiv(buckets, BUCKETS_PER_PAGE)];
    }

    /** Adds hashes of eight bytes each, in big-endian order. */
    void add(MemorySegment hashes) throws StepException {
        missing -= hashes.byteSize() / Long.BYTES;
        if (missing < 0) {
            throw new StepException("ERR more names than KEEP has announced");
        }
        for (long at = 0; at < hashes.byteSize(); at += Long.BYTES) {
            long hash = hashes.get(ON_WIRE, at);
            long bucket = bucket(hash);
            page(bucket).setAtIndex(ValueLayout.JAVA_LONG, bucket % BUCKETS_PER_PAGE, hash);
        }
    }

    /** @param database as the steps of the copy select it */
    boolean contains(int database, MemorySegment key, long offset, long length) {
        return at(bucket(function.of(database, key, offset, length))) != FREE;
    }

    /** The bucket that contains a hash, or else the free one in which it would be inserted. */
    private long bucket(long hash) {
        long bucket = Math.unsignedMultiplyHigh(hash, buckets);
        while (at(bucket) != hash && at(bucket) != FREE) {
            bucket = (bucket + 1) % buckets;
        }
        return bucket;
    }

    private long at(long bucket) {
        return page(bucket).getAtIndex(ValueLayout.JAVA_LONG, bucket % BUCKETS_PER_PAGE);
    }

    private MemorySegment page(long bucket) {
        int index = (int) (bucket / BUCKETS_PER_PAGE);
        MemorySegment page = pages[index];
        if (page == null) {
            page = arena.allocate(ValueLayout.JAVA_LONG, Math.min(BUCKETS_PER_PAGE, buckets));
            pages[index] = page;
        }
        return page;
    }

    @Override
    public void close() {
        arena.close();
    }
}
