package io.granary.persistence.rdb;

import io.granary.slots.packed.NativeBytes;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes a string that arrives in pieces, and is never in memory as a whole.
 *
 * <p>A compressed string begins with its compressed length. So the pieces are compressed into a buffer, where their blocks form one valid
 * block. If the buffer gets too long, or if it saves nothing, its pieces are unpacked, and the whole string is written uncompressed.
 */
final class LongString implements AutoCloseable {

    /** A shorter string needs no pieces. */
    static final int PIECE_BYTES = 1 << 20;

    private record Block(long packedBytes, long bytes) {}

    private final RdbOutput out;
    private final long packedBytesMax;
    private final NativeBytes packed = new NativeBytes();
    private final List<Block> blocks = new ArrayList<>();
    private final long length;
    /** Null if the string is not compressed. */
    private @Nullable Lzf lzf;
    private long done;

    /** @param packedBytesMax the longest buffer; 0 for no compression */
    LongString(RdbOutput out, long length, long packedBytesMax) {
        this.out = out;
        this.length = length;
        this.packedBytesMax = packedBytesMax;
        lzf = packedBytesMax > 0 && length <= RdbFormat.STRING_BYTES_MAX ? new Lzf() : null;
    }

    /** Writes the next piece, which must not be empty. The string is complete when it has its length. */
    void add(MemorySegment bytes, long offset, long count) throws IOException {
        boolean first = done == 0;
        done += count;
        if (lzf != null && pack(lzf, bytes, offset, (int) count)) {
            if (done == length) {
                out.unsignedByte(RdbFormat.SPECIAL << 6 | RdbFormat.LZF);
                out.length(packed.length());
                out.length(length);
                out.bytes(packed.segment(), 0, packed.length());
            }
            return;
        }
        if (first || lzf != null) {
            beginUncompressed();
        }
        out.bytes(bytes, offset, count);
    }

    /** Returns false if the piece does not fit. */
    private boolean pack(Lzf with, MemorySegment bytes, long offset, int count) {
        long at = packed.length();
        long room = Math.min(Lzf.bytesMax(count), Math.min(packedBytesMax, done - StringEncoder.SAVING_MIN) - at);
        long packedBytes = room > 0 ? with.pack(bytes, offset, count, packed.resize(at + room), at, room) : 0;
        packed.resize(at + packedBytes);
        if (packedBytes > 0) {
            blocks.add(new Block(packedBytes, count));
        }
        return packedBytes > 0;
    }

    private void beginUncompressed() throws IOException {
        lzf = null;
        out.length(length);
        try (NativeBytes piece = new NativeBytes()) {
            long at = 0;
            for (Block block : blocks) {
                Lzf.unpack(packed.segment(), at, block.packedBytes(), piece.resize(block.bytes()), 0, block.bytes());
                out.bytes(piece.segment(), 0, block.bytes());
                at += block.packedBytes();
            }
        }
        packed.clear();
    }

    @Override
    public void close() {
        packed.close();
    }
}
