package io.granary.node.network;

import io.granary.resp.ReplyReader;
import io.granary.slots.packed.NativeBytes;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;

/**
 * The client of a server for threads that may block, in nodes and in tools. It buffers requests and reads replies. A subclass supplies only
 * the transport, with its timeouts and encryption.
 */
public abstract class BlockingClient extends ReplyReader {

    private final ByteBuffer queued;
    private final MemorySegment queuedBytes;

    /** Both buffers are new. The transport chooses their size, and whether they are off-heap. */
    protected BlockingClient(ByteBuffer received, ByteBuffer queued) {
        super(received);
        this.queued = queued;
        queuedBytes = MemorySegment.ofBuffer(queued);
    }

    /** Sends all remaining bytes, and keeps no reference to the buffer. */
    protected abstract void transmit(ByteBuffer bytes) throws IOException;

    /** Sends encoded requests at once. Nothing may be queued. */
    public final void sendEncoded(byte[] requests) throws IOException {
        transmit(ByteBuffer.wrap(requests));
    }

    /** Queues a part of an encoded request, and sends the queue whenever it is full. */
    public final void write(MemorySegment bytes) throws IOException {
        for (long at = 0; at < bytes.byteSize(); ) {
            if (!queued.hasRemaining()) {
                flush();
            }
            int length = (int) Math.min(queued.remaining(), bytes.byteSize() - at);
            MemorySegment.copy(bytes, at, queuedBytes, queued.position(), length);
            queued.position(queued.position() + length);
            at += length;
        }
    }

    /** Sends the queued requests, and does not wait for their replies. */
    public final void flush() throws IOException {
        if (queued.position() > 0) {
            try {
                transmit(queued.flip());
            } finally {
                queued.clear();
            }
        }
    }

    /**
     * Reads a bulk string whose first line has been read into off-heap memory. Returns false if the reply is null.
     *
     * @param length the number in that line
     */
    public final boolean readString(long length, NativeBytes into) throws IOException {
        into.clear();
        if (length < 0) {
            return false;
        }
        readBulk(length, piece -> into.append(MemorySegment.ofBuffer(piece), 0, piece.remaining()));
        return true;
    }
}
