package io.granary.node.client;

import io.granary.resp.ReplyBuffer;
import io.granary.resp.ReplyWriter;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.util.UncheckedBooleanSupplier;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * The buffers of an event loop. All its connections read into the same input buffer and write their replies into the same
 * reply buffer, one connection after the other. Each read is consumed before the next one begins, so no read allocates memory.
 * A connection copies bytes that it cannot use yet into its own {@link InputBuffer}, and reads the rest of a large request there.
 */
public final class LoopBuffers implements AutoCloseable {

    /** What one read into the buffer of the event loop takes from a socket at the most, in bytes. */
    public static final int READ_BYTES = 64 * 1024;

    /** The same for a client that sends large values. */
    static final int WIDE_READ_BYTES = 5 * READ_BYTES;

    /** What one read takes if the connection does not share the buffer of the event loop. */
    private static final int OWN_READ_BYTES = 16 * 1024;

    /** After so many bytes from one socket in a row, the loop's other sockets get their turn. */
    private static final int BYTES_IN_A_ROW = 16 * READ_BYTES;

    /** After this time, the loop's other sockets get their turn even sooner. */
    private static final long WORK_IN_A_ROW_NANOS = 2_000_000;

    private static final long SENT_BYTES_PER_CHECK = 1 << 20;

    private final ByteBufAllocator allocator;
    private final ByteBuf input;
    private final MemorySegment inputSegment;
    private final ReplyBuffer replies;
    private final ReplyWriter writer;

    /** Null until a client sends large values. */
    private @Nullable ByteBuf wideInput;
    private MemorySegment wideSegment = MemorySegment.NULL;
    /** How long the requests took that were read from the current socket. */
    private long workedNanos;
    private long uncheckedSentBytes;
    /** Null until a connection can use it. */
    private @Nullable GatheredReplies gathered;

    public LoopBuffers(ByteBufAllocator allocator) {
        this.allocator = allocator;
        input = allocator.directBuffer(READ_BYTES, READ_BYTES);
        inputSegment = MemorySegment.ofBuffer(input.nioBuffer(0, READ_BYTES));
        replies = new ReplyBuffer(allocator);
        writer = new ReplyWriter(replies);
    }

    /**
     * Lets a connection read into the buffer of this event loop.
     *
     * @param room has memory for the rest of a large request; null if all reads use the buffer of the event loop
     */
    public RecvByteBufAllocator shared(@Nullable Room room) {
        return new SharedReads(this, room);
    }

    /** Gives a connection another {@link Room}, unless its reads have buffers of their own. */
    public void useRoom(ChannelConfig connection, Room room) {
        if (connection.getRecvByteBufAllocator() instanceof SharedReads) {
            connection.setRecvByteBufAllocator(shared(room));
        }
    }

    /** Chooses the memory into which a connection reads. */
    public interface Room {

        /** The memory for the next read, which its reader releases; null if the read goes into the buffer of the event loop. */
        @Nullable ByteBuf roomForRead();
    }

    /** Gives each read of a connection a buffer of its own, which a handler may keep or pass on. */
    public static RecvByteBufAllocator separate() {
        return new FixedRecvByteBufAllocator(OWN_READ_BYTES);
    }

    /** Passes bytes that have waited to the next handler, in portions as small as a read. The caller releases them. */
    public static void passOn(ChannelHandlerContext context, ByteBuf waited) {
        while (waited.isReadable()) {
            context.fireChannelRead(waited.readRetainedSlice(Math.min(waited.readableBytes(), OWN_READ_BYTES)));
        }
    }

    /** A shared buffer of {@link #WIDE_READ_BYTES} for the next read, which its reader releases. */
    ByteBuf wideRoom() {
        if (wideInput == null) {
            wideInput = allocator.directBuffer(WIDE_READ_BYTES, WIDE_READ_BYTES);
            wideSegment = MemorySegment.ofBuffer(wideInput.nioBuffer(0, WIDE_READ_BYTES));
        }
        return wideInput.clear().retain();
    }

    /** Where in {@link #segmentOf} the unread bytes of a read will begin. */
    public int indexOf(ByteBuf read) {
        return read == input ? read.readerIndex() : 0;
    }

    /** The bytes of a read, from the beginning of the segment on, until the next read. */
    public MemorySegment segmentOf(ByteBuf read) {
        if (read != input) {
            if (read == wideInput) {
                return wideSegment;
            }
            input.clear().writeBytes(read);
        }
        return inputSegment;
    }

    GatheredReplies gathered() {
        if (gathered == null) {
            gathered = new GatheredReplies(allocator);
        }
        return gathered;
    }

    public ByteBufAllocator allocator() {
        return allocator;
    }

    public ReplyBuffer replies() {
        return replies;
    }

    public ReplyWriter writer() {
        return writer;
    }

    /** Counts bytes for a socket. Returns true after each megabyte, when the memory of the sockets has to be checked. */
    boolean sent(long bytes) {
        uncheckedSentBytes += bytes;
        if (uncheckedSentBytes < SENT_BYTES_PER_CHECK) {
            return false;
        }
        uncheckedSentBytes = 0;
        return true;
    }

    /** Notes how long the requests of a read took. */
    public void worked(long nanos) {
        workedNanos += nanos;
        if (gathered != null) {
            gathered.worked(nanos);
        }
    }

    @Override
    public void close() {
        input.release();
        if (wideInput != null) {
            wideInput.release();
        }
        if (gathered != null) {
            gathered.close();
        }
        replies.close();
    }

    private record SharedReads(LoopBuffers buffers, @Nullable Room room) implements RecvByteBufAllocator {

        @Override
        public ExtendedHandle newHandle() {
            return new LoopHandle();
        }

        ByteBuf next() {
            ByteBuf own = room == null ? null : room.roomForRead();
            return own == null ? buffers.input.clear().retain() : own;
        }
    }

    /**
     * Reads into the loop's buffer, and again at once only when the read filled it and the session wants more. A connection keeps its
     * handle when it moves to another event loop, whose buffers it then finds in the connection's settings. If it no longer belongs to
     * a session, there are none, and each read gets a buffer of its own.
     */
    private static final class LoopHandle implements RecvByteBufAllocator.ExtendedHandle {
        private @Nullable SharedReads shared;
        /** Set by {@link #reset}, before any read. */
        @SuppressWarnings("NullAway.Init")
        private ChannelConfig config;
        private int bytesInARow;
        private int attempted;
        private int last;

        @Override
        public ByteBuf allocate(ByteBufAllocator allocator) {
            return shared == null ? allocator.directBuffer(OWN_READ_BYTES) : shared.next();
        }

        @Override
        public int guess() {
            return READ_BYTES;
        }

        @Override
        public void reset(ChannelConfig channel) {
            config = channel;
            shared = channel.getRecvByteBufAllocator() instanceof SharedReads current ? current : null;
            if (shared != null) {
                shared.buffers().workedNanos = 0;
            }
            bytesInARow = 0;
            last = 0;
            attempted = 0;
        }

        @Override
        public void incMessagesRead(int messages) {
            // only bytes count
        }

        @Override
        public void lastBytesRead(int bytes) {
            last = bytes;
            bytesInARow += bytes;
        }

        @Override
        public int lastBytesRead() {
            return last;
        }

        @Override
        public void attemptedBytesRead(int bytes) {
            attempted = bytes;
        }

        @Override
        public int attemptedBytesRead() {
            return attempted;
        }

        @Override
        public boolean continueReading() {
            return last > 0 && last == attempted && bytesInARow < BYTES_IN_A_ROW
                    && (shared == null || shared.buffers().workedNanos < WORK_IN_A_ROW_NANOS) && config.isAutoRead();
        }

        @Override
        public boolean continueReading(UncheckedBooleanSupplier maybeMore) {
            return continueReading();
        }

        @Override
        public void readComplete() {
            // sizes never change: there is nothing to learn
        }
    }
}
