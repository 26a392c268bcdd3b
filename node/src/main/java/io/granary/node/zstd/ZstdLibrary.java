package io.granary.node.zstd;

import io.granary.persistence.codec.NativeLibrary;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import org.jspecify.annotations.Nullable;

/**
 * The C functions in the native library of zstd-jni. Its Java classes do not suit the hot path: they take no memory segments, and throw an
 * exception for each value that does not shrink.
 *
 * <p>All functions share one descriptor of six words, because the JVM generates code for each descriptor. A function with fewer or shorter
 * arguments finds them in the same registers.
 *
 * @see <a href="https://facebook.github.io/zstd/zstd_manual.html">The manual of Zstandard</a>
 */
final class ZstdLibrary {

    /** Why the library could not be loaded, or null. */
    static final @Nullable String FAILURE = NativeLibrary.zstd().failure();

    private static final MethodHandle CALL = Linker.nativeLinker().downcallHandle(FunctionDescriptor.of(
            ValueLayout.JAVA_LONG, ValueLayout.JAVA_LONG,
            ValueLayout.JAVA_LONG, ValueLayout.JAVA_LONG, ValueLayout.JAVA_LONG, ValueLayout.JAVA_LONG, ValueLayout.JAVA_LONG));

    private ZstdLibrary() {}

    /** A function of the library. Those that return a size report an error as a negative number. */
    enum Call {
        CREATE_COMPRESSOR("zstd_java_createCCtx"),
        SET_COMPRESSOR("zstd_java_CCtx_setParameter"),
        RESET_COMPRESSOR("zstd_java_CCtx_reset"),
        FREE_COMPRESSOR("zstd_java_freeCCtx"),
        CREATE_EXPANDER("zstd_java_createDCtx"),
        SET_EXPANDER("zstd_java_DCtx_setParameter"),
        FREE_EXPANDER("zstd_java_freeDCtx"),
        /** Takes the address, the length, whether to keep a reference, the content type, and the level. */
        CREATE_COMPRESSION_TABLES("zstd_java_createCDict"),
        USE_COMPRESSION_TABLES("zstd_java_CCtx_refCDict"),
        FREE_COMPRESSION_TABLES("zstd_java_freeCDict"),
        /** Takes the same, without the level. */
        CREATE_EXPANSION_TABLES("zstd_java_createDDict"),
        USE_EXPANSION_TABLES("zstd_java_DCtx_refDDict"),
        FREE_EXPANSION_TABLES("zstd_java_freeDDict"),
        COMPRESS("zstd_java_compress2"),
        EXPAND("zstd_java_decompressDCtx"),
        /** Takes the arguments of ZDICT_trainFromBuffer, and the level. */
        TRAIN("zstd_java_trainFromBuffer");

        @SuppressWarnings("ImmutableEnumChecker") // an address without content
        private final MemorySegment symbol;

        Call(String name) {
            symbol = NativeLibrary.zstd().find(name);
        }

        long with(long first, long second) {
            return with(first, second, 0, 0, 0);
        }

        long with(long first, long second, long third, long fourth, long fifth) {
            return with(first, second, third, fourth, fifth, 0);
        }

        long with(long first, long second, long third, long fourth, long fifth, long sixth) {
            try {
                return (long) CALL.invokeExact(symbol, first, second, third, fourth, fifth, sixth);
            } catch (Throwable failure) {
                throw new IllegalStateException("a call of Zstandard failed: " + this, failure);
            }
        }
    }
}
