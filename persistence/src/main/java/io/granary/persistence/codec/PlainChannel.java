package io.granary.persistence.codec;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import org.jspecify.annotations.Nullable;

/** The plain bytes of a blocking channel. Its first bytes show whether it is compressed. For one thread. */
public final class PlainChannel implements ReadableByteChannel {

    private static final int INPUT_BYTES = 64 * 1024;

    private final ReadableByteChannel source;
    private final Envelope envelope;
    private final long knownBytes;
    private final Arena arena = Arena.ofConfined();
    /** What was read from the source and is not used yet. */
    private ByteBuffer input = ByteBuffer.allocate(0);
    private ByteBuffer plain = input;
    private boolean begun;
    /** The first bytes of the decompressed content. */
    private final ByteBuffer plainHead = ByteBuffer.allocate(Envelope.MAGIC.length());
    /** Null if the source is not compressed. */
    private @Nullable Decompressor decompressor;
    /** Every later read repeats it, because a reader that only peeks may ignore it. */
    private @Nullable CodecException failure;

    private PlainChannel(ReadableByteChannel source, Envelope envelope, long knownBytes) {
        this.source = source;
        this.envelope = envelope;
        this.knownBytes = knownBytes;
    }

    /**
     * Reads an RDB, which may be compressed. A compressed one ends with its frame.
     *
     * @param knownBytes the length of the source; 0 if it is unknown
     */
    public static PlainChannel ofRdb(ReadableByteChannel source, long knownBytes) {
        return new PlainChannel(source, Envelope.RDB, knownBytes);
    }

    /** Reads an endless compressed stream. Without an envelope it is {@link Deflate}, in which no block begins with the letter V. */
    public static PlainChannel ofCommands(ReadableByteChannel source) {
        return new PlainChannel(source, Envelope.COMMANDS, 0);
    }

    /** Reads at least one byte, or returns -1 at the end. */
    @Override
    public int read(ByteBuffer into) throws IOException {
        if (failure != null) {
            throw failure;
        }
        try {
            return readPlain(into);
        } catch (CodecException corrupt) {
            failure = corrupt;
            throw corrupt;
        }
    }

    private int readPlain(ByteBuffer into) throws IOException {
        if (!begun) {
            begin();
        }
        Decompressor compressed = decompressor;
        if (compressed == null) {
            return input.hasRemaining() ? move(input, into) : source.read(into);
        }
        while (!plain.hasRemaining()) {
            if (compressed.hasEnded()) {
                return -1;
            }
            plain = compressed.next(input);
            requireSingleLayer();
            if (!plain.hasRemaining() && !input.hasRemaining() && !compressed.hasEnded()) {
                if (source.read(input.clear()) < 0) {
                    throw CodecException.truncated();
                }
                input.flip();
            }
        }
        return move(plain, into);
    }

    /** Readers are stacked, and each would remove one layer. That would multiply the limit of the expansion. */
    private void requireSingleLayer() throws CodecException {
        if (plainHead.hasRemaining()) {
            move(plain.duplicate(), plainHead);
        }
        if (!plainHead.hasRemaining() && Envelope.mayBeginWith(plainHead)) {
            throw CodecException.corrupt("its content is compressed again");
        }
    }

    private void begin() throws IOException {
        begun = true;
        ByteBuffer head = ByteBuffer.allocate(Envelope.MAGIC.length());
        boolean more = true;
        while (more && head.hasRemaining() && Envelope.mayBeginWith(head)) {
            more = source.read(head) >= 0;
        }
        if (!head.hasRemaining() && Envelope.mayBeginWith(head)) {
            decompressor = new Decompressor(envelope, knownBytes);
        } else if (envelope == Envelope.COMMANDS) {
            decompressor = Decompressor.deflate();
        }
        input = decompressor == null ? head.flip() : arena.allocate(INPUT_BYTES).asByteBuffer().put(head.flip()).flip();
    }

    private static int move(ByteBuffer from, ByteBuffer to) {
        int count = Math.min(from.remaining(), to.remaining());
        to.put(from.slice(from.position(), count));
        from.position(from.position() + count);
        return count;
    }

    /** Verifies that a compressed source has no further content, and that the checksum of its frame is right. */
    public void finish() throws IOException {
        if (decompressor != null && read(ByteBuffer.allocate(1)) >= 0) {
            throw CodecException.corrupt("bytes follow the end of the RDB");
        }
    }

    /** Null if the source is not compressed. Known after the first read. */
    public @Nullable Codec codec() {
        return decompressor == null ? null : decompressor.codec();
    }

    /** The length of a compressed source, as far as it was decompressed; 0 for a plain one. */
    public long compressedBytes() {
        return decompressor == null ? 0 : decompressor.compressedBytes();
    }

    /** The bytes that were read from the source beyond the end of the frame. */
    public byte[] unread() {
        byte[] bytes = new byte[input.remaining()];
        input.get(input.position(), bytes);
        return bytes;
    }

    @Override
    public boolean isOpen() {
        return arena.scope().isAlive();
    }

    /** Frees the memory. The source stays open. */
    @Override
    public void close() {
        if (decompressor != null) {
            decompressor.close();
        }
        if (isOpen()) {
            arena.close();
        }
    }
}
