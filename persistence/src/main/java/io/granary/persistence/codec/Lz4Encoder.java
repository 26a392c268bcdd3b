package io.granary.persistence.codec;

import static io.granary.slots.memory.Layouts.INT;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;

/** Writes one {@link Lz4Frame} with independent blocks and a content checksum. */
final class Lz4Encoder implements Encoder {

    private static final MemorySegment COMPRESS = NativeLibrary.lz4().find("LZ4_compress_default");

    private final Arena arena = Arena.ofShared();
    private final MemorySegment output = arena.allocate(OUTPUT_BYTES);
    private final Lz4Frame.ContentChecksum checksum = new Lz4Frame.ContentChecksum();
    private boolean begun;
    private boolean compresses = true;

    @Override
    public MemorySegment encode(MemorySegment block, boolean last) {
        long at = begun ? 0 : header();
        if (block.byteSize() > 0) {
            at += block(block, output.asSlice(at));
        }
        if (last) {
            output.set(INT, at, 0);
            output.set(INT, at + Integer.BYTES, checksum.value());
            at += 2 * Integer.BYTES;
        }
        return output.asSlice(0, at);
    }

    private int header() {
        begun = true;
        output.set(INT, 0, Lz4Frame.MAGIC);
        output.set(ValueLayout.JAVA_BYTE, Lz4Frame.FLAGS_AT,
                (byte) (Lz4Frame.VERSION_1 | Lz4Frame.INDEPENDENT_BLOCKS | Lz4Frame.CONTENT_CHECKSUM));
        output.set(ValueLayout.JAVA_BYTE, Lz4Frame.BLOCK_SIZE_AT, (byte) Lz4Frame.BLOCKS_OF_64_KB);
        output.set(ValueLayout.JAVA_BYTE, Lz4Frame.HEADER_BYTES - 1, Lz4Frame.headerChecksum(output, Lz4Frame.HEADER_BYTES));
        return Lz4Frame.HEADER_BYTES;
    }

    private int block(MemorySegment plain, MemorySegment target) {
        checksum.add(plain);
        int plainLength = (int) plain.byteSize();
        // 0 if the block does not shrink
        int length = compresses
                ? (int) NativeLibrary.call(COMPRESS, plain.address(), target.address() + Integer.BYTES, plainLength, plainLength - 1) : 0;
        if (length > 0) {
            target.set(INT, 0, length);
            return Integer.BYTES + length;
        }
        target.set(INT, 0, plainLength | Lz4Frame.STORED);
        target.asSlice(Integer.BYTES).copyFrom(plain);
        return Integer.BYTES + plainLength;
    }

    @Override
    public void compress(boolean wanted) {
        compresses = wanted;
    }

    @Override
    public void close() {
        checksum.close();
        arena.close();
    }
}
