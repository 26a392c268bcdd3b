package io.granary.persistence.codec;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;

/**
 * Compresses the bytes that are written to it, in blocks. It keeps the stream within the ratio that a {@link Decompressor} accepts. One
 * thread after another may use it.
 */
public final class Compressor implements WritableByteChannel {

    /** Each block takes at least four bytes, so blocks of this size have half the highest ratio at most. */
    private static final int SHORT_BLOCK_BYTES = 2 * Decompressor.RATIO_MAX;

    private final Arena arena = Arena.ofShared();
    private final ByteBuffer block = arena.allocate(Encoder.BLOCK_BYTES).asByteBuffer();
    private final Encoder encoder;
    private final ByteBuffer header;
    private final Target target;
    private long plainBytes;
    private long compressedBytes;

    /** Receives the compressed stream. */
    @FunctionalInterface
    public interface Target {

        /** Takes all remaining bytes, which are valid only during this call. */
        void take(ByteBuffer compressed) throws IOException;

        /** @param channel blocking */
        static Target of(WritableByteChannel channel) {
            return compressed -> {
                while (compressed.hasRemaining()) {
                    channel.write(compressed);
                }
            };
        }
    }

    private Compressor(Encoder encoder, ByteBuffer header, Target target) {
        this.encoder = encoder;
        this.header = header;
        this.target = target;
    }

    /** The codec must be {@linkplain Codec#unavailable available}. */
    public static Compressor of(Codec codec, Envelope envelope, Target target) {
        return new Compressor(codec.encoder(), envelope.header(codec), target);
    }

    /** Writes {@link Deflate}. */
    public static Compressor deflate(Target target) {
        return new Compressor(new Deflate.Writer(), ByteBuffer.allocate(0), target);
    }

    /** Takes all remaining bytes. */
    @Override
    public int write(ByteBuffer plain) throws IOException {
        int length = plain.remaining();
        while (plain.hasRemaining()) {
            int count = Math.min(plain.remaining(), block.remaining());
            block.put(plain.slice(plain.position(), count));
            plain.position(plain.position() + count);
            if (!block.hasRemaining()) {
                send(false);
            }
        }
        return length;
    }

    /** Lets the reader decode all that was written so far. */
    public void flush() throws IOException {
        if (block.position() > 0) {
            send(false);
        }
    }

    /** Ends the frame with its checksum. Without this call, the result is truncated. */
    public void finish() throws IOException {
        send(true);
    }

    /** Sets whether the next blocks of {@link Envelope#COMMANDS} are compressed at all, or cost little more than a copy. */
    public void compress(boolean wanted) {
        encoder.compress(wanted);
    }

    private void send(boolean last) throws IOException {
        emit(header);
        MemorySegment plain = MemorySegment.ofBuffer(block.flip());
        boolean nearLimit = plainBytes > Decompressor.plainBytesMax(compressedBytes) - (2L * Encoder.BLOCK_BYTES);
        plainBytes += plain.byteSize();
        while (nearLimit && plain.byteSize() > SHORT_BLOCK_BYTES) {
            emit(encoder.encode(plain.asSlice(0, SHORT_BLOCK_BYTES), false).asByteBuffer());
            plain = plain.asSlice(SHORT_BLOCK_BYTES);
        }
        emit(encoder.encode(plain, last).asByteBuffer());
        block.clear();
    }

    private void emit(ByteBuffer bytes) throws IOException {
        compressedBytes += bytes.remaining();
        if (bytes.hasRemaining()) {
            target.take(bytes);
        }
    }

    @Override
    public boolean isOpen() {
        return arena.scope().isAlive();
    }

    /** Frees the memory. */
    @Override
    public void close() {
        if (isOpen()) {
            encoder.close();
            arena.close();
        }
    }
}
