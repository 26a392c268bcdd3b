package io.granary.persistence.codec;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Decompresses a stream that begins with an {@link Envelope}, one block at a time. It never waits, and limits the ratio of the stream, so
 * that a small file cannot occupy a reader for long. One thread after another may use it.
 */
public final class Decompressor implements AutoCloseable {

    static final int RATIO_MAX = 1024;
    /** So many plain bytes are accepted at any ratio. */
    static final long FREE_BYTES = 64 << 20;

    private final Envelope envelope;
    private final ByteBuffer head = ByteBuffer.allocate(Envelope.BYTES);
    private final long knownBytes;
    private @Nullable Codec codec;
    /** Null until the envelope is complete. */
    private @Nullable Decoder decoder;
    /** A decoder must not be used after an error. */
    private @Nullable CodecException failure;
    private long compressedBytes;
    private long plainBytes;

    /** @param knownBytes the length of the compressed file; 0 for a stream */
    public Decompressor(Envelope envelope, long knownBytes) {
        this.envelope = envelope;
        this.knownBytes = knownBytes;
    }

    /** Reads {@link Deflate}. */
    static Decompressor deflate() {
        Decompressor stream = new Decompressor(Envelope.COMMANDS, 0);
        stream.decoder = new Deflate.Reader();
        return stream;
    }

    static long plainBytesMax(long compressedBytes) {
        return FREE_BYTES + (compressedBytes * RATIO_MAX);
    }

    /**
     * Takes some bytes from a direct buffer.
     *
     * @return the next plain bytes, valid until the next call. If there are none and the input is used up, more input is needed
     */
    public ByteBuffer next(ByteBuffer input) throws CodecException {
        if (failure == null) {
            try {
                return decode(input);
            } catch (CodecException refusal) {
                failure = refusal;
            }
        }
        throw failure;
    }

    private ByteBuffer decode(ByteBuffer input) throws CodecException {
        int before = input.remaining();
        Decoder known = decoder == null ? open(input) : decoder;
        ByteBuffer plain = known == null ? head.slice(0, 0) : known.decode(input);
        compressedBytes += before - input.remaining();
        plainBytes += plain.remaining();
        if (plainBytes > plainBytesMax(Math.max(knownBytes, compressedBytes))) {
            throw new CodecException("the compressed data expands to more than " + RATIO_MAX + " times its size. If you trust it, "
                    + "decompress the file with: tail -c +" + (Envelope.BYTES + 1) + " FILE | zstd -d");
        }
        return plain;
    }

    private @Nullable Decoder open(ByteBuffer input) throws CodecException {
        while (head.hasRemaining() && input.hasRemaining()) {
            head.put(input.get());
        }
        if (!Envelope.mayBeginWith(head)) {
            throw CodecException.corrupt("no envelope");
        }
        if (!head.hasRemaining()) {
            Codec named = envelope.codec(head);
            String reason = named.unavailable();
            if (reason != null) {
                throw new CodecException(reason);
            }
            codec = named;
            decoder = named.decoder();
        }
        return decoder;
    }

    /** Null until the envelope is complete. */
    @Nullable Codec codec() {
        return codec;
    }

    /** Whether the stream is complete with the bytes that were returned so far. */
    boolean hasEnded() {
        return envelope == Envelope.RDB && decoder != null && decoder.isAtFrameEnd();
    }

    /** The number of bytes that were taken from the input. */
    long compressedBytes() {
        return compressedBytes;
    }

    @Override
    public void close() {
        if (decoder != null) {
            decoder.close();
            decoder = null;
        }
    }
}
