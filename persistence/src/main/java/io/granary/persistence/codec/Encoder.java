package io.granary.persistence.codec;

import java.lang.foreign.MemorySegment;

/** The compressing side of a codec, for one stream. One thread after another may use it. */
interface Encoder extends AutoCloseable {

    int BLOCK_BYTES = 64 * 1024;

    /** Enough for an incompressible block with the header and the end of a frame. */
    int OUTPUT_BYTES = BLOCK_BYTES + 1024;

    /**
     * Compresses a block of native memory. The result lets a reader decode all of it, and is valid until the next call.
     *
     * @param last whether the stream ends with this block
     */
    MemorySegment encode(MemorySegment block, boolean last);

    /** Sets whether the next blocks are compressed at all, or cost little more than a copy. */
    void compress(boolean wanted);

    @Override
    void close();
}
