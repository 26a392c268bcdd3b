package io.granary.persistence.codec;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.zip.DataFormatException;
import java.util.zip.Deflater;
import java.util.zip.Inflater;

/** An endless stream of deflate (RFC 1951) without an envelope. The link between sites uses it if one end cannot load Zstandard. */
final class Deflate {

    private Deflate() {}

    static final class Writer implements Encoder {

        private final Arena arena = Arena.ofShared();
        private final MemorySegment output = arena.allocate(OUTPUT_BYTES);
        private final Deflater deflater = new Deflater(Deflater.BEST_SPEED, true);

        @Override
        public MemorySegment encode(MemorySegment block, boolean last) {
            ByteBuffer target = output.asByteBuffer();
            // the call that changes the level treats its input with the former one
            deflater.setInput(ByteBuffer.allocate(0));
            deflater.deflate(target, Deflater.NO_FLUSH);
            deflater.setInput(block.asByteBuffer());
            deflater.deflate(target, Deflater.SYNC_FLUSH);
            if (!target.hasRemaining()) {
                throw new IllegalStateException("a compressed block exceeds its buffer");
            }
            return output.asSlice(0, target.position());
        }

        @Override
        public void compress(boolean wanted) {
            deflater.setLevel(wanted ? Deflater.BEST_SPEED : Deflater.NO_COMPRESSION);
        }

        @Override
        public void close() {
            deflater.end();
            arena.close();
        }
    }

    static final class Reader implements Decoder {

        private final Arena arena = Arena.ofShared();
        private final ByteBuffer output = arena.allocate(Encoder.BLOCK_BYTES).asByteBuffer();
        private final Inflater inflater = new Inflater(true);

        @Override
        public ByteBuffer decode(ByteBuffer input) throws CodecException {
            inflater.setInput(input);
            try {
                inflater.inflate(output.clear());
            } catch (DataFormatException corrupt) {
                throw CodecException.corrupt("deflate: " + corrupt.getMessage());
            }
            if (inflater.finished()) {
                throw CodecException.corrupt("deflate: a final block");
            }
            return output.flip();
        }

        @Override
        public boolean isAtFrameEnd() {
            return false;
        }

        @Override
        public void close() {
            inflater.end();
            arena.close();
        }
    }
}
