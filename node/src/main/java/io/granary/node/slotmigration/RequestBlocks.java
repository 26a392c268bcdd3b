package io.granary.node.slotmigration;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/** A queue of requests that wait to be sent, as bytes in blocks. The owner of this object synchronizes the access to it. */
final class RequestBlocks {

    static final int BLOCK_BYTES = 64 * 1024;

    private final ByteBufAllocator allocator;
    private final ArrayDeque<ByteBuf> full = new ArrayDeque<>();
    private long fullBytes;

    /** The block that is being filled, or null. */
    private @Nullable ByteBuf block;

    private MemorySegment segment = MemorySegment.NULL;
    private int used;

    RequestBlocks(ByteBufAllocator allocator) {
        this.allocator = allocator;
    }

    /** How many bytes wait. */
    long bytes() {
        return fullBytes + used;
    }

    // ---- writing

    /** Appends bytes that fit into one block. */
    void add(byte[] bytes) {
        int at = room(bytes.length);
        MemorySegment.copy(bytes, 0, segment, ValueLayout.JAVA_BYTE, at, bytes.length);
        used += bytes.length;
    }

    void copy(MemorySegment source, long offset, long length) {
        for (long done = 0; done < length; ) {
            int at = room(1);
            long part = Math.min(BLOCK_BYTES - at, length - done);
            MemorySegment.copy(source, offset + done, segment, at, part);
            used += (int) part;
            done += part;
        }
    }

    /**
     * Makes room for so many bytes in one block. They must not be more than a block has. Returns their place in {@link #segment}, where
     * the caller writes them before it calls {@link #filled}.
     */
    int room(int bytes) {
        if (block == null || BLOCK_BYTES - used < bytes) {
            retire();
            block = allocator.directBuffer(BLOCK_BYTES, BLOCK_BYTES);
            segment = MemorySegment.ofBuffer(block.nioBuffer(0, BLOCK_BYTES));
        }
        return used;
    }

    /** The place in the block that is being filled where the next byte goes. */
    int used() {
        return used;
    }

    /** The block that is being filled. */
    MemorySegment segment() {
        return segment;
    }

    /** Appends what the caller has written into the block, up to this place. */
    void filled(int end) {
        used = end;
    }

    /** Ends the block that is being filled. */
    void retire() {
        if (block != null) {
            full.add(block.writerIndex(used));
            fullBytes += used;
            block = null;
            used = 0;
        }
    }

    // ---- reading

    /** Whether there is a complete block, to which nothing is added any more. */
    boolean hasFull() {
        return !full.isEmpty();
    }

    /** The bytes that come next, or null when there are none; the caller releases them. */
    @Nullable ByteBuf next() {
        if (full.isEmpty()) {
            retire();
        }
        ByteBuf next = full.poll();
        if (next != null) {
            fullBytes -= next.readableBytes();
        }
        return next;
    }

    /** Appends the content of another queue to this one. */
    void takeOver(RequestBlocks other) {
        if (other.bytes() == 0) {
            return;
        }
        retire();
        other.retire();
        full.addAll(other.full);
        fullBytes += other.fullBytes;
        other.full.clear();
        other.fullBytes = 0;
    }

    void free() {
        retire();
        full.forEach(ByteBuf::release);
        full.clear();
        fullBytes = 0;
    }
}
