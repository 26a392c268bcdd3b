package io.granary.persistence.codec;

import static io.granary.persistence.codec.NativeLibrary.call;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;

/** Writes frames of Zstandard (RFC 8878) with a checksum. */
final class ZstdEncoder implements Encoder {

    private static final int LEVEL = 1;
    /** Skips almost all of its input. */
    private static final int COPYING_LEVEL = -10_000;

    // ZSTD_cParameter and ZSTD_EndDirective of zstd.h
    private static final int COMPRESSION_LEVEL = 100;
    private static final int WITH_CHECKSUM = 201;
    private static final int FLUSH = 1;
    private static final int END = 2;

    private static final MemorySegment CREATE = NativeLibrary.zstd().find("zstd_java_createCCtx");
    private static final MemorySegment SET = NativeLibrary.zstd().find("zstd_java_CCtx_setParameter");
    private static final MemorySegment COMPRESS = NativeLibrary.zstd().find("zstd_java_compressStream2_simpleArgs");
    private static final MemorySegment FREE = NativeLibrary.zstd().find("zstd_java_freeCCtx");

    private final Arena arena = Arena.ofShared();
    private final MemorySegment output = arena.allocate(OUTPUT_BYTES);
    private final MemorySegment written = arena.allocate(ValueLayout.JAVA_LONG);
    private final MemorySegment read = arena.allocate(ValueLayout.JAVA_LONG);
    private final long context = call(CREATE);
    private int level = LEVEL;
    private int wantedLevel = LEVEL;

    ZstdEncoder() {
        if (context == 0) {
            throw new OutOfMemoryError("no memory for a context of Zstandard");
        }
        check(call(SET, context, COMPRESSION_LEVEL, level));
        check(call(SET, context, WITH_CHECKSUM, 1));
    }

    @Override
    public MemorySegment encode(MemorySegment block, boolean last) {
        written.fill((byte) 0);
        if (level != wantedLevel) {
            // a frame has one level
            feed(MemorySegment.NULL, END);
            level = wantedLevel;
            check(call(SET, context, COMPRESSION_LEVEL, level));
        }
        feed(block, last ? END : FLUSH);
        return output.asSlice(0, written.get(ValueLayout.JAVA_LONG, 0));
    }

    private void feed(MemorySegment block, int directive) {
        read.fill((byte) 0);
        long unwritten = check(call(COMPRESS, context, output.address(), OUTPUT_BYTES, written.address(),
                block.address(), block.byteSize(), read.address(), directive));
        if (unwritten > 0) {
            throw new IllegalStateException("a compressed block exceeds its buffer by " + unwritten + " bytes");
        }
    }

    @Override
    public void compress(boolean wanted) {
        wantedLevel = wanted ? LEVEL : COPYING_LEVEL;
    }

    private static long check(long result) {
        if (result < 0) {
            throw new IllegalStateException("Zstandard has failed with the error " + -result);
        }
        return result;
    }

    @Override
    public void close() {
        call(FREE, context);
        arena.close();
    }
}
