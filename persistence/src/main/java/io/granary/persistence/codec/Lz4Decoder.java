package io.granary.persistence.codec;

import static io.granary.slots.memory.Layouts.INT;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;

/** Reads one {@link Lz4Frame}, with linked or independent blocks. It gathers each field of the frame before it interprets the field. */
final class Lz4Decoder implements Decoder {

    /** How far a linked block can refer back. */
    private static final int WINDOW_BYTES = 64 * 1024;
    private static final int KNOWN_OPTIONS =
            Lz4Frame.INDEPENDENT_BLOCKS | Lz4Frame.BLOCK_CHECKSUMS | Lz4Frame.CONTENT_SIZE | Lz4Frame.CONTENT_CHECKSUM;
    private static final MemorySegment DECOMPRESS = NativeLibrary.lz4().find("LZ4_decompress_safe_usingDict");

    private enum Field { HEADER, LENGTH, BLOCK, CONTENT_CHECKSUM, NONE }

    private final Arena arena = Arena.ofShared();
    private final Lz4Frame.ContentChecksum checksum = new Lz4Frame.ContentChecksum();
    private Field expected = Field.HEADER;
    /** Gathers the expected field, whose length is the limit. */
    private ByteBuffer field = arena.allocate(Lz4Frame.HEADER_BYTES + Long.BYTES).asByteBuffer().limit(Lz4Frame.HEADER_BYTES);
    /** The plain bytes of the last block. Up to a window of earlier ones precede them. */
    private MemorySegment output = MemorySegment.NULL;
    private int earlierBytes;
    private int lastBytes;
    private int flags;
    private int blockBytesMax;
    private int length;

    @Override
    public ByteBuffer decode(ByteBuffer input) throws CodecException {
        require(expected != Field.NONE || !input.hasRemaining(), "bytes follow the frame");
        while (expected != Field.NONE && gather(input)) {
            MemorySegment bytes = MemorySegment.ofBuffer(field.duplicate().flip());
            switch (expected) {
                case HEADER -> header(bytes);
                case LENGTH -> length(bytes.get(INT, 0));
                case BLOCK -> {
                    return block(bytes).asByteBuffer();
                }
                default -> {
                    require(bytes.get(INT, 0) == checksum.value(), "wrong content checksum");
                    expect(Field.NONE, 0);
                }
            }
        }
        return field.slice(0, 0);
    }

    private boolean gather(ByteBuffer input) {
        int count = Math.min(field.remaining(), input.remaining());
        field.put(input.slice(input.position(), count));
        input.position(input.position() + count);
        return !field.hasRemaining();
    }

    private void expect(Field next, int bytes) {
        expected = next;
        field.clear().limit(bytes);
    }

    private void header(MemorySegment bytes) throws CodecException {
        flags = Byte.toUnsignedInt(bytes.get(ValueLayout.JAVA_BYTE, Lz4Frame.FLAGS_AT));
        require(bytes.get(INT, 0) == Lz4Frame.MAGIC && (flags & ~KNOWN_OPTIONS) == Lz4Frame.VERSION_1, "unknown frame header");
        if (has(Lz4Frame.CONTENT_SIZE) && bytes.byteSize() == Lz4Frame.HEADER_BYTES) {
            field.limit(Lz4Frame.HEADER_BYTES + Long.BYTES);
            return;
        }
        require(bytes.get(ValueLayout.JAVA_BYTE, bytes.byteSize() - 1) == Lz4Frame.headerChecksum(bytes, bytes.byteSize()),
                "wrong header checksum");
        blockBytesMax = switch (bytes.get(ValueLayout.JAVA_BYTE, Lz4Frame.BLOCK_SIZE_AT)) {
            case Lz4Frame.BLOCKS_OF_64_KB -> 64 << 10;
            case 0x50 -> 256 << 10;
            case 0x60 -> 1 << 20;
            case 0x70 -> 4 << 20;
            default -> throw CodecException.corrupt("lz4: unknown block size");
        };
        field = arena.allocate((long) blockBytesMax + Integer.BYTES).asByteBuffer();
        output = arena.allocate((long) WINDOW_BYTES + blockBytesMax);
        expect(Field.LENGTH, Integer.BYTES);
    }

    private void length(int word) throws CodecException {
        length = word;
        if (word != 0) {
            require((word & ~Lz4Frame.STORED) <= blockBytesMax, "a block is too long");
            expect(Field.BLOCK, (word & ~Lz4Frame.STORED) + (has(Lz4Frame.BLOCK_CHECKSUMS) ? Integer.BYTES : 0));
        } else if (has(Lz4Frame.CONTENT_CHECKSUM)) {
            expect(Field.CONTENT_CHECKSUM, Integer.BYTES);
        } else {
            expect(Field.NONE, 0);
        }
    }

    private MemorySegment block(MemorySegment bytes) throws CodecException {
        MemorySegment block = bytes.asSlice(0, length & ~Lz4Frame.STORED);
        require(!has(Lz4Frame.BLOCK_CHECKSUMS) || bytes.get(INT, block.byteSize()) == Lz4Frame.checksum(block), "wrong block checksum");
        int kept = has(Lz4Frame.INDEPENDENT_BLOCKS) ? 0 : Math.min(WINDOW_BYTES, earlierBytes + lastBytes);
        MemorySegment.copy(output, earlierBytes + lastBytes - kept, output, 0, kept);
        earlierBytes = kept;
        MemorySegment target = output.asSlice(kept, blockBytesMax);
        if ((length & Lz4Frame.STORED) != 0) {
            target.copyFrom(block);
            lastBytes = (int) block.byteSize();
        } else {
            lastBytes = (int) NativeLibrary.call(
                    DECOMPRESS, block.address(), target.address(), block.byteSize(), blockBytesMax, output.address(), kept);
            require(lastBytes >= 0, "invalid block");
        }
        MemorySegment plain = target.asSlice(0, lastBytes);
        checksum.add(plain);
        expect(Field.LENGTH, Integer.BYTES);
        return plain;
    }

    private boolean has(int option) {
        return (flags & option) != 0;
    }

    private static void require(boolean condition, String reason) throws CodecException {
        if (!condition) {
            throw CodecException.corrupt("lz4: " + reason);
        }
    }

    @Override
    public boolean isAtFrameEnd() {
        return expected == Field.NONE;
    }

    @Override
    public void close() {
        checksum.close();
        arena.close();
    }
}
