package io.granary.resp;

import io.granary.resp.SnapshotFraming.Content;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;

/**
 * Reads the replies of a server on a thread that may block. A reply is read either as a frame, or in lines and pieces if it may be larger
 * than the heap, such as a snapshot or the payload of a key. The end of the input is always an exception. Not thread-safe.
 */
public abstract class ReplyReader implements ReadableByteChannel {

    private static final int LINE_BYTES_MAX = 64 * 1024;
    private static final int LINE_END_BYTES = 2;
    /** The decoder copies what it is fed, and may have to return it. Small portions keep a change between frames and lines cheap. */
    private static final int FEED_BYTES = 1024;

    /** Its remaining bytes have arrived, but have not been read or passed to the decoder. */
    private final ByteBuffer received;
    private FrameDecoder decoder = new FrameDecoder();

    /** @param buffer receives the input; the pieces that this reader returns are slices of it */
    protected ReplyReader(ByteBuffer buffer) {
        received = buffer.limit(0);
    }

    /** Reads from a blocking channel, such as one that decompresses a connection. Closing the reader closes the channel. */
    public static ReplyReader of(ReadableByteChannel channel, ByteBuffer buffer) {
        return new ReplyReader(buffer) {
            @Override
            protected void fill(ByteBuffer into) throws IOException {
                if (channel.read(into) < 0) {
                    throw new EOFException("the connection was closed");
                }
            }

            @Override
            public boolean isOpen() {
                return channel.isOpen();
            }

            @Override
            public void close() throws IOException {
                channel.close();
            }
        };
    }

    /** Waits for more input, and puts it into an empty buffer. Throws an {@link EOFException} at the end of the input. */
    protected abstract void fill(ByteBuffer into) throws IOException;

    /** Limits the size and the depth of the following frames. */
    public final void limitFrames(int maxBytes, int maxDepth) {
        leaveFrames();
        decoder = new FrameDecoder(maxBytes, maxDepth);
    }

    /** From now on, frames have only the first bytes of each string, so that a preview of a large value needs little memory. */
    public final void truncateStrings(int keptBytes) {
        decoder.truncateStrings(keptBytes);
    }

    /** Reads a whole reply, which may be an error. */
    public final Frame frame() throws IOException {
        Frame reply = decoder.next();
        while (reply == null) {
            decoder.feed(take(FEED_BYTES));
            reply = decoder.next();
        }
        return reply;
    }

    /** Reads a line, and returns it without trailing white space. Skips the bare newlines by which a primary shows that it is alive. */
    public final String line() throws IOException {
        leaveFrames();
        StringBuilder line = new StringBuilder();
        while (line.length() <= LINE_BYTES_MAX) {
            char next = (char) (unread().get() & 0xff);
            if (next != '\n') {
                line.append(next);
            } else if (!line.isEmpty()) {
                return line.toString().stripTrailing();
            }
        }
        throw new IOException("the other server answers with a line of more than " + LINE_BYTES_MAX + " bytes");
    }

    /** Reads at least one byte. The result is valid until the next read. */
    public final ByteBuffer read(long most) throws IOException {
        leaveFrames();
        return take(most);
    }

    /** Reads at least one byte, unless the buffer is full. */
    @Override
    public final int read(ByteBuffer into) throws IOException {
        ByteBuffer piece = read(into.remaining());
        int length = piece.remaining();
        into.put(piece);
        return length;
    }

    /** Passes on exactly this many bytes. */
    public final void read(long length, Content<IOException> content) throws IOException {
        for (long left = length; left > 0; ) {
            ByteBuffer piece = read(left);
            left -= piece.remaining();
            content.take(piece);
        }
    }

    /** Passes on the bytes of a bulk string whose first line has been read, and skips its line end. */
    public final void readBulk(long length, Content<IOException> content) throws IOException {
        read(length, content);
        read(LINE_END_BYTES, _ -> { });
    }

    /** Passes on the snapshot that the last line has announced. */
    public final void readSnapshot(SnapshotFraming framing, Content<IOException> content) throws IOException {
        while (!framing.isComplete()) {
            framing.accept(read(framing.readable(Integer.MAX_VALUE)), content);
        }
    }

    /** Takes back the bytes that follow the last frame. They were fed together with its end, so the buffer still has them. */
    private void leaveFrames() {
        received.position(received.position() - decoder.discardBuffered());
    }

    private ByteBuffer take(long most) throws IOException {
        ByteBuffer bytes = unread();
        ByteBuffer piece = bytes.slice(bytes.position(), (int) Math.min(most, bytes.remaining()));
        bytes.position(bytes.position() + piece.remaining());
        return piece;
    }

    /** The next bytes of the input; at least one. */
    private ByteBuffer unread() throws IOException {
        while (!received.hasRemaining()) {
            try {
                fill(received.clear());
            } finally {
                received.flip();
            }
        }
        return received;
    }
}
