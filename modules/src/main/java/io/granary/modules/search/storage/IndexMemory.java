package io.granary.modules.search.storage;

import static io.granary.slots.memory.Layouts.LONG;

import io.granary.slots.memory.Heap;
import io.granary.slots.memory.MemoryExhaustedException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The memory of one index outside the heap. It counts for the memory of the node, and is freed as a whole.
 *
 * <p>Small cells come from blocks of their own, and freed ones are used again for cells of the same size. So an index with a million
 * documents consists of some thousand blocks, which {@link #close} frees at once.
 */
public final class IndexMemory implements AutoCloseable {

    /** The reason of a {@link MemoryExhaustedException} at the memory limit of the process. */
    public static final String NO_ROOM =
            "OOM the search index does not fit into 'memory-limit'. Add memory, delete keys, or drop the index without DD";

    private static final int SMALL_MAX = 256;
    private static final int BLOCK_BYTES = 1 << 14;
    /** A large cell begins with the addresses of the previous and the next one. */
    private static final int LINK_BYTES = 2 * Long.BYTES;

    private final Heap heap;
    private final MemorySegment segment;
    private final long[] free = new long[SMALL_MAX / 8 + 1];
    private long[] lasting = new long[16];
    private int lastingCount;
    /** The large cell that was allocated last, or 0. */
    private long large;
    private long block;
    private int blockLeft;
    private long bytes;
    private boolean limited;
    private final List<IndexMemory> parts = new ArrayList<>(0);
    private final List<Runnable> owners = new ArrayList<>();

    public IndexMemory(Heap heap) {
        this.heap = heap;
        segment = heap.memory().segment();
    }

    /** Applies the memory limit to all further allocations. An empty index is exempt, because a replica cannot refuse a definition. */
    public void enforceLimit() {
        limited = true;
        parts.forEach(IndexMemory::enforceLimit);
    }

    /** All addresses are offsets in this segment. */
    public MemorySegment segment() {
        return segment;
    }

    /** The bytes that are taken from the node's memory. */
    public long bytes() {
        long all = bytes;
        for (IndexMemory part : parts) {
            all += part.bytes();
        }
        return all;
    }

    /** Memory that belongs to this one, until another index takes it. */
    public IndexMemory part() {
        IndexMemory part = new IndexMemory(heap);
        part.limited = limited;
        parts.add(part);
        return part;
    }

    /** Takes a part from the memory of another index. */
    public void take(IndexMemory part, IndexMemory from) {
        from.parts.remove(part);
        parts.add(part);
    }

    public void free(IndexMemory part) {
        parts.remove(part);
        part.close();
    }

    /** The number of bytes that a cell for {@code size} bytes really has. */
    public long rounded(long size) {
        return size <= SMALL_MAX ? (size + 7) & -8 : heap.rounded(size + LINK_BYTES) - LINK_BYTES;
    }

    /** Allocates a cell of zeros. Returns its address, never 0. */
    public long allocate(long size) {
        if (size > SMALL_MAX) {
            return allocateLarge(size);
        }
        int kind = (int) ((size + 7) >>> 3);
        long cell = free[kind];
        if (cell != 0) {
            free[kind] = segment.get(LONG, cell);
            segment.asSlice(cell, kind * 8L).fill((byte) 0);
            return cell;
        }
        if (blockLeft < kind * 8) {
            block = allocateLasting(BLOCK_BYTES);
            blockLeft = BLOCK_BYTES;
        }
        blockLeft -= kind * 8;
        return block + blockLeft;
    }

    private long allocateLarge(long size) {
        long cell = allocateOwn(size + LINK_BYTES);
        segment.set(LONG, cell, large);
        if (large != 0) {
            segment.set(LONG, large + Long.BYTES, cell);
        }
        large = cell;
        return cell + LINK_BYTES;
    }

    /** Allocates zeros that are only freed with the whole index. */
    public long allocateLasting(long size) {
        if (lastingCount == lasting.length) {
            lasting = Arrays.copyOf(lasting, lastingCount * 2);
        }
        long made = allocateOwn(size);
        lasting[lastingCount++] = made;
        return made;
    }

    /** Allocates zeros that the caller frees, when this memory is closed at the latest: see {@link #onClose}. */
    long allocateOwn(long size) {
        if (limited && size > heap.memory().fixedRoomBytes()) {
            throw new MemoryExhaustedException(NO_ROOM);
        }
        long made = heap.allocateZeroed(size);
        bytes += heap.capacity(made);
        return made;
    }

    void freeOwn(long address) {
        bytes -= heap.capacity(address);
        heap.free(address);
    }

    /** Adds what frees the memory of {@link #allocateOwn}. */
    void onClose(Runnable freeing) {
        owners.add(freeing);
    }

    /** Frees a cell that was allocated with this size, or with another size of the same {@link #rounded}. */
    public void free(long cell, long size) {
        if (size <= SMALL_MAX) {
            int kind = (int) ((size + 7) >>> 3);
            segment.set(LONG, cell, free[kind]);
            free[kind] = cell;
            return;
        }
        long start = cell - LINK_BYTES;
        long previous = segment.get(LONG, start);
        long next = segment.get(LONG, start + Long.BYTES);
        if (previous != 0) {
            segment.set(LONG, previous + Long.BYTES, next);
        }
        if (next != 0) {
            segment.set(LONG, next, previous);
        } else {
            large = previous;
        }
        freeOwn(start);
    }

    /** Frees everything. Nothing of the index may be used any more. */
    @Override
    public void close() {
        parts.forEach(IndexMemory::close);
        parts.clear();
        owners.forEach(Runnable::run);
        owners.clear();
        while (large != 0) {
            long previous = segment.get(LONG, large);
            heap.free(large);
            large = previous;
        }
        for (int i = 0; i < lastingCount; i++) {
            heap.free(lasting[i]);
        }
        lastingCount = 0;
        Arrays.fill(free, 0);
        blockLeft = 0;
        bytes = 0;
    }
}
