package io.granary.persistence.codec;

import java.nio.ByteBuffer;

/** The decompressing side of a codec, for one stream. One thread after another may use it. */
interface Decoder extends AutoCloseable {

    /**
     * Takes bytes from a direct buffer, at most up to the end of a frame.
     *
     * @return the next plain bytes, valid until the next call; none if the input is used up, or a frame has ended
     */
    ByteBuffer decode(ByteBuffer input) throws CodecException;

    /** Whether the last call has completed a frame, and has verified its checksum. */
    boolean isAtFrameEnd();

    @Override
    void close();
}
