package io.granary.node.network;

import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Passes bytes from an event loop, which must not wait, to a thread that may wait. The event loop is told when to stop reading from
 * its socket and when to continue. So the pipe holds little more than {@value #BYTES_MAX} bytes, however much the sender sends.
 */
public final class BytePipe implements ReadableByteChannel {

    public static final int BYTES_MAX = 4 * 1024 * 1024;

    private final Runnable onRoom;
    private final ArrayDeque<ByteBuf> chunks = new ArrayDeque<>();
    private int bytes;
    private boolean full;
    private boolean ended;
    private boolean closed;
    private @Nullable String broken;

    /** @param onRoom called by the reading thread when the pipe has room again */
    public BytePipe(Runnable onRoom) {
        this.onRoom = onRoom;
    }

    // ---- the event loop's end ----

    /** Takes bytes, and releases them later. Returns whether there is room for more. */
    public synchronized boolean write(ByteBuf chunk) {
        if (closed || broken != null || !chunk.isReadable()) {
            chunk.release();
            return true;
        }
        chunks.add(chunk);
        bytes += chunk.readableBytes();
        full |= bytes >= BYTES_MAX;
        notifyAll();
        return !full;
    }

    /** Marks the end: all bytes were written. */
    public synchronized void end() {
        ended = true;
        notifyAll();
    }

    /** Marks an early end: some bytes are missing. The reader gets an exception with the reason. */
    public synchronized void fail(String reason) {
        if (broken == null) {
            broken = reason;
        }
        drop();
        notifyAll();
    }

    // ---- the reading thread's end ----

    /** Whether {@link #fail} was called, even after {@link #end}. */
    public synchronized boolean hasFailed() {
        return broken != null;
    }

    @Override
    public int read(ByteBuffer into) throws IOException {
        int read;
        boolean room;
        synchronized (this) {
            await();
            if (chunks.isEmpty()) {
                return -1;
            }
            read = take(into);
            room = full && bytes <= BYTES_MAX / 2;
            full &= !room;
        }
        if (room) {
            onRoom.run();
        }
        return read;
    }

    /** Waits for the end. Throws an exception if more bytes come before it. */
    public synchronized void requireEnd() throws IOException {
        await();
        if (!chunks.isEmpty()) {
            throw new IOException("there are bytes after the end of the RDB");
        }
    }

    private void await() throws IOException {
        try {
            while (chunks.isEmpty() && !ended && broken == null) {
                wait();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
        if (broken != null) {
            throw new IOException(broken);
        }
    }

    private int take(ByteBuffer into) {
        int before = into.position();
        while (into.hasRemaining() && !chunks.isEmpty()) {
            ByteBuf first = chunks.peek();
            int length = Math.min(into.remaining(), first.readableBytes());
            int limit = into.limit();
            into.limit(into.position() + length);
            first.readBytes(into);
            into.limit(limit);
            bytes -= length;
            if (!first.isReadable()) {
                chunks.remove().release();
            }
        }
        return into.position() - before;
    }

    @Override
    public synchronized boolean isOpen() {
        return !closed;
    }

    /** Drops the bytes that were not read, and all that are still written. */
    @Override
    public void close() {
        synchronized (this) {
            closed = true;
            drop();
        }
        onRoom.run();
    }

    private void drop() {
        chunks.forEach(ByteBuf::release);
        chunks.clear();
        bytes = 0;
        full = false;
    }
}
