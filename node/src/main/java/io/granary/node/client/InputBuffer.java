package io.granary.node.client;

import io.granary.resp.Segments;
import io.granary.slots.memory.Spill;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.lang.foreign.MemorySegment;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Received bytes of a client that cannot be used yet: the beginning of an incomplete request, or requests that wait. The buffer
 * grows with the bytes that have arrived and by the room for one read, never by a length that the client has announced. A long request
 * may be in a {@link Spill} instead.
 */
public final class InputBuffer {
    /** The most that can be held. */
    public static final int BYTES_MAX = Integer.MAX_VALUE - (1 << 20);

    /** Thousands of clients may each have one short request that waits. */
    private static final int INITIAL_BYTES = 512;
    /** A buffer above this size is replaced by a smaller one when it holds only a few bytes. */
    private static final int ROOMY_BYTES = 1024 * 1024;

    /** The most bytes for which the input buffer makes room before they have arrived. */
    private static final int LARGE_READ_BYTES = 4 * LoopBuffers.READ_BYTES;

    /** The room for the options after a large value, such as an expiry. Without it, the buffer would grow for them. */
    private static final int OPTIONS_BYTES = 1024;

    private final ByteBufAllocator allocator;
    private @Nullable ByteBuf bytes;
    /** The room after the bytes, while a read may fill it. */
    private @Nullable ByteBuf lent;
    private @Nullable Spill spill;
    private MemorySegment segment = MemorySegment.NULL;
    private int from;
    private int to;

    public InputBuffer(ByteBufAllocator allocator) {
        this.allocator = allocator;
    }

    public boolean isEmpty() {
        return from == to;
    }

    public int size() {
        return to - from;
    }

    /** Bytes of memory held; asked by any thread. */
    int capacity() {
        ByteBuf held = bytes;
        return held == null ? 0 : held.capacity();
    }

    public MemorySegment segment() {
        return segment;
    }

    public int from() {
        return from;
    }

    public int to() {
        return to;
    }

    /** Returns false if the buffer is spilled, and the disk refuses the bytes. */
    public boolean append(MemorySegment source, int offset, int length) {
        if (spill == null) {
            makeRoom(length);
            Segments.copy(source, offset, segment, to, length);
        } else {
            spill.append(source, offset, length);
            if (!spill.commit()) {
                return false;
            }
            segment = spill.content();
        }
        to += length;
        return true;
    }

    /** Moves the bytes into an empty spill, which this buffer closes. Returns false if they stay in memory. */
    boolean spill(Spill empty) {
        int size = size();
        empty.append(segment, from, size);
        if (!empty.commit()) {
            empty.close();
            return false;
        }
        release();
        spill = empty;
        segment = empty.content();
        to = size;
        return true;
    }

    boolean isSpilled() {
        return spill != null;
    }

    /** Gives this buffer, which is empty, room for the beginning of a request and for the next read. */
    public void reserve(int arrivedBytes, long missingBytes) {
        moveTo(arrivedBytes + Math.max(expected(missingBytes), LoopBuffers.READ_BYTES));
    }

    private static int expected(long missingBytes) {
        return (int) Math.min(missingBytes + OPTIONS_BYTES, LARGE_READ_BYTES);
    }

    /** Makes room after the bytes, and returns it for one read. The caller releases it, after {@link #takeBack} if it has read. */
    public ByteBuf lend(long missingBytes) {
        int expected = expected(missingBytes);
        makeRoom(expected);
        ByteBuf held = Objects.requireNonNull(bytes);
        // Netty reuses the objects of retained slices, so a later read could be mistaken for this one.
        lent = held.slice(to, Math.min(held.capacity() - to, Math.max(expected, LoopBuffers.READ_BYTES))).clear().retain();
        return lent;
    }

    /** Appends the bytes of a read, if they are in the room that {@link #lend} has returned. Returns whether this is the case. */
    @SuppressWarnings("ReferenceEquality") // buffers with the same content are equal
    public boolean takeBack(ByteBuf read) {
        if (read != lent) {
            return false;
        }
        lent = null;
        to += read.readableBytes();
        return true;
    }

    private void makeRoom(int length) {
        if (bytes != null && bytes.capacity() - to >= length) {
            return;
        }
        int size = size();
        if (bytes != null && from >= size && bytes.capacity() - size >= length) {
            Segments.copy(segment, from, segment, 0, size);
        } else {
            int capacity = Math.max(INITIAL_BYTES, Math.toIntExact(Math.min(Integer.MAX_VALUE - 8L, 2L * (size + length))));
            moveTo(capacity);
        }
        from = 0;
        to = size;
    }

    private void moveTo(int capacity) {
        ByteBuf other = allocator.directBuffer(capacity, capacity);
        MemorySegment otherSegment = MemorySegment.ofBuffer(other.nioBuffer(0, capacity));
        int size = size();
        Segments.copy(segment, from, otherSegment, 0, size);
        release();
        bytes = other;
        segment = otherSegment;
        to = size;
    }

    /** Returns most of the memory after an unusually long request, if few bytes are left. */
    public void shrink() {
        if (from > 0 && (spill != null || (capacity() > ROOMY_BYTES && size() < capacity() / 8))) {
            moveTo(Math.max(INITIAL_BYTES, 2 * size()));
        }
    }

    /** Forgets the bytes before {@code index}, and the memory when none are left. */
    public void consumeTo(int index) {
        from = index;
        if (from == to) {
            release();
        }
    }

    public void release() {
        if (bytes != null) {
            bytes.release();
            bytes = null;
            lent = null;
        }
        if (spill != null) {
            spill.close();
            spill = null;
        }
        segment = MemorySegment.NULL;
        from = 0;
        to = 0;
    }
}
