package io.granary.persistence.codec;

import static io.granary.persistence.codec.NativeLibrary.call;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;

/** Reads frames of Zstandard (RFC 8878). */
final class ZstdDecoder implements Decoder {

    /** The header of a frame sets the memory of its reader. RFC 8878 recommends this limit of 8 MB, which all levels up to 19 keep. */
    private static final int WINDOW_BITS_MAX = 23;
    /** ZSTD_d_windowLogMax of zstd.h. */
    private static final int WINDOW_LIMIT = 100;
    // ZSTD_ErrorCode of zstd_errors.h
    private static final int WINDOW_TOO_LARGE = 16;
    private static final int WRONG_CHECKSUM = 22;

    private static final MemorySegment CREATE = NativeLibrary.zstd().find("zstd_java_createDCtx");
    private static final MemorySegment SET = NativeLibrary.zstd().find("zstd_java_DCtx_setParameter");
    private static final MemorySegment DECOMPRESS = NativeLibrary.zstd().find("zstd_java_decompressStream_simpleArgs");
    private static final MemorySegment FREE = NativeLibrary.zstd().find("zstd_java_freeDCtx");

    private final Arena arena = Arena.ofShared();
    private final MemorySegment output = arena.allocate(Encoder.BLOCK_BYTES);
    private final MemorySegment written = arena.allocate(ValueLayout.JAVA_LONG);
    private final MemorySegment read = arena.allocate(ValueLayout.JAVA_LONG);
    private final long context = call(CREATE);
    private boolean atFrameEnd;
    /** Whether the last call has filled the output, so that the library may hold more. */
    private boolean filled;

    ZstdDecoder() {
        if (context == 0) {
            throw new OutOfMemoryError("no memory for a context of Zstandard");
        }
        if (call(SET, context, WINDOW_LIMIT, WINDOW_BITS_MAX) < 0) {
            throw new IllegalStateException("Zstandard has refused the limit of its window");
        }
    }

    @Override
    public ByteBuffer decode(ByteBuffer input) throws CodecException {
        written.fill((byte) 0);
        // the library reports an error after several calls without progress
        if (input.hasRemaining() || (filled && !atFrameEnd)) {
            read.fill((byte) 0);
            long result = call(DECOMPRESS, context, output.address(), output.byteSize(), written.address(),
                    MemorySegment.ofBuffer(input).address(), input.remaining(), read.address());
            if (result < 0) {
                throw refusal(-result);
            }
            atFrameEnd = result == 0;
            input.position(input.position() + (int) read.get(ValueLayout.JAVA_LONG, 0));
        }
        long length = written.get(ValueLayout.JAVA_LONG, 0);
        filled = length == output.byteSize();
        return output.asSlice(0, length).asByteBuffer();
    }

    private static CodecException refusal(long error) {
        if (error == WINDOW_TOO_LARGE) {
            return new CodecException("the compressed data needs a window of more than " + (1 << (WINDOW_BITS_MAX - 20)) + " MB");
        }
        return CodecException.corrupt(error == WRONG_CHECKSUM ? "zstd: wrong content checksum" : "zstd: error " + error);
    }

    @Override
    public boolean isAtFrameEnd() {
        return atFrameEnd;
    }

    @Override
    public void close() {
        call(FREE, context);
        arena.close();
    }
}
