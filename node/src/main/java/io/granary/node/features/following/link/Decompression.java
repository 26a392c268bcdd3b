package io.granary.node.features.following.link;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.util.zip.DataFormatException;
import java.util.zip.Inflater;

/**
 * Reads the endless stream of deflate that a primary sends to a distant replica. It produces only as many bytes as the reader asks for. For
 * one thread.
 */
final class Decompression implements ReadableByteChannel {

    private static final int BUFFER_BYTES = 64 * 1024;

    private final ReadableByteChannel compressed;
    private final Inflater inflater = new Inflater(true);
    private final ByteBuffer input = ByteBuffer.allocateDirect(BUFFER_BYTES);

    Decompression(ReadableByteChannel compressed) {
        this.compressed = compressed;
    }

    /** Reads some bytes, at least one. The end of the stream is an exception. */
    @Override
    public int read(ByteBuffer into) throws IOException {
        try {
            // first, because the inflater may hold bytes for which the last call had no room
            int read = inflater.inflate(into);
            while (read == 0 && into.hasRemaining()) {
                if (inflater.finished() || (inflater.needsInput() && !fill())) {
                    throw new IOException("the compressed stream of the source has ended");
                }
                read = inflater.inflate(into);
            }
            return read;
        } catch (DataFormatException damage) {
            throw new IOException("the compressed stream of the source is damaged: " + damage.getMessage(), damage);
        }
    }

    private boolean fill() throws IOException {
        boolean more = compressed.read(input.clear()) >= 0;
        inflater.setInput(input.flip());
        return more;
    }

    @Override
    public boolean isOpen() {
        return compressed.isOpen();
    }

    @Override
    public void close() throws IOException {
        inflater.end();
        compressed.close();
    }
}
