package io.granary.node.network;

import io.granary.persistence.codec.Codec;
import io.granary.persistence.codec.Compressor;
import io.granary.persistence.codec.Envelope;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.function.Function;

/** Compresses the commands that one connection sends, from buffers into buffers. One thread may close it while another one uses it. */
public final class ConnectionCompressor implements AutoCloseable {

    private final Compressor compressor;
    private ByteBuf output = Unpooled.EMPTY_BUFFER;

    private ConnectionCompressor(Function<Compressor.Target, Compressor> create) {
        compressor = create.apply(compressed -> output.writeBytes(compressed));
    }

    public static ConnectionCompressor of(Codec codec) {
        return new ConnectionCompressor(target -> Compressor.of(codec, Envelope.COMMANDS, target));
    }

    /** For a link between sites on which one end lacks the native libraries of the codecs. */
    public static ConnectionCompressor deflate() {
        return new ConnectionCompressor(Compressor::deflate);
    }

    /** Takes all readable bytes, and appends the blocks that they complete to {@code into}. */
    public synchronized void write(ByteBuf plain, ByteBuf into) {
        output = into;
        try {
            compressor.write(plain.nioBuffer());
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
    }

    /** Appends the rest, so that the peer can decompress all that was written. */
    public synchronized void flush(ByteBuf into) {
        output = into;
        try {
            compressor.flush();
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
    }

    /** See {@link Compressor#compress}. */
    public synchronized void compress(boolean wanted) {
        compressor.compress(wanted);
    }

    @Override
    public synchronized void close() {
        compressor.close();
    }
}
