package io.granary.persistence.codec;

import static io.granary.persistence.codec.NativeLibrary.call;

import java.lang.foreign.MemorySegment;

/**
 * The constants and the checksum of the frame format of LZ4. The native build of lz4-java has only the functions for single blocks, and its
 * Java classes refuse the linked blocks that Valkey writes.
 *
 * <pre>
 * magic 4 | flags 1 | block size 1 | [content size 8] | header checksum 1
 * length 4 | block | [block checksum 4]       repeated
 * zero 4 | [content checksum 4]
 * </pre>
 *
 * @see <a href="https://github.com/lz4/lz4/blob/dev/doc/lz4_Frame_format.md">LZ4 Frame Format Description</a>
 */
final class Lz4Frame {

    static final int MAGIC = 0x184D2204;
    static final int FLAGS_AT = 4;
    static final int BLOCK_SIZE_AT = 5;
    /** Without a content size. */
    static final int HEADER_BYTES = 7;

    static final int VERSION_1 = 0x40;
    static final int INDEPENDENT_BLOCKS = 0x20;
    static final int BLOCK_CHECKSUMS = 0x10;
    static final int CONTENT_SIZE = 0x08;
    static final int CONTENT_CHECKSUM = 0x04;

    static final int BLOCKS_OF_64_KB = 0x40;
    /** Marks the length of a block that is not compressed. */
    static final int STORED = 0x8000_0000;

    private static final MemorySegment HASH = NativeLibrary.lz4().find("XXH32");
    private static final MemorySegment CREATE = NativeLibrary.lz4().find("XXH32_createState");
    private static final MemorySegment RESET = NativeLibrary.lz4().find("XXH32_reset");
    private static final MemorySegment UPDATE = NativeLibrary.lz4().find("XXH32_update");
    private static final MemorySegment DIGEST = NativeLibrary.lz4().find("XXH32_digest");
    private static final MemorySegment FREE = NativeLibrary.lz4().find("XXH32_freeState");

    private Lz4Frame() {}

    static int checksum(MemorySegment bytes) {
        return (int) call(HASH, bytes.address(), bytes.byteSize(), 0);
    }

    /** The value for the last byte of a header with this length. */
    static byte headerChecksum(MemorySegment header, long length) {
        return (byte) (checksum(header.asSlice(FLAGS_AT, length - FLAGS_AT - 1)) >> Byte.SIZE);
    }

    /** The checksum of the plain bytes of a frame. */
    static final class ContentChecksum implements AutoCloseable {

        private final long state = call(CREATE);

        ContentChecksum() {
            if (state == 0) {
                throw new OutOfMemoryError("no memory for a checksum of LZ4");
            }
            call(RESET, state, 0);
        }

        void add(MemorySegment bytes) {
            call(UPDATE, state, bytes.address(), bytes.byteSize());
        }

        int value() {
            return (int) call(DIGEST, state);
        }

        @Override
        public void close() {
            call(FREE, state);
        }
    }
}
