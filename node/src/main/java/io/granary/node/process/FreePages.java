package io.granary.node.process;

import io.granary.node.system.SystemCalls;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import org.jspecify.annotations.Nullable;

/**
 * Pages of the process that hold nothing, on Linux. Elsewhere the methods do nothing.
 *
 * <p><b>Free pages of the heap.</b> The JVM has no call that gives them back. But they can be turned into an array of zeros, and
 * Linux can take the pages of such an array: they still read as zeros afterwards. The array is garbage at once. It
 * stays in the young generation until the next collection, and takes no memory until then. For the length of a critical call, the
 * collector cannot move the array. Between two such calls it can, so each finds out anew where the array is.
 */
final class FreePages {

    private static final long MADV_DONTNEED = 4;
    /** A multiple of the size of a page on all processors. */
    private static final long ALIGNMENT = 1 << 16;

    private static final long M_TRIM_THRESHOLD = -1;
    private static final long M_MMAP_THRESHOLD = -3;
    /** The highest value to which glibc raises its trim threshold. */
    private static final long TRIM_BYTES_MAX = 64 << 20;

    private final @Nullable MethodHandle madvise;
    private final @Nullable MethodHandle memset;
    /** Null if the C library is not glibc. */
    private final @Nullable MethodHandle mallocTrim;

    private FreePages(boolean heap) {
        boolean linux = System.getProperty("os.name").equals("Linux");
        madvise = linux && heap ? onHeap("madvise") : null;
        memset = linux && heap ? onHeap("memset") : null;
        mallocTrim = linux ? SystemCalls.find("malloc_trim").orElse(null) : null;
    }

    static FreePages ofThisSystem() {
        return new FreePages(true);
    }

    /** Only the pages of the C library. The calls for the heap would cost the JVM 0.1 s. */
    static FreePages ofLibrary() {
        return new FreePages(false);
    }

    /** A function that takes an address in the heap and two numbers. */
    private static MethodHandle onHeap(String name) {
        ValueLayout.OfLong word = ValueLayout.JAVA_LONG;
        Linker linker = Linker.nativeLinker();
        return linker.downcallHandle(linker.defaultLookup().find(name).orElseThrow(),
                FunctionDescriptor.of(word, ValueLayout.ADDRESS, word, word), Linker.Option.critical(true));
    }

    /** Releases the pages of so many free bytes of the young generation. */
    void releaseHeap(long bytes) {
        if (madvise == null || memset == null) {
            return;
        }
        // at the first segment of another kind of array, the JVM would discard the compiled code that uses segments
        MemorySegment zeros = MemorySegment.ofArray(new byte[Math.toIntExact(bytes)]);
        try {
            long address = (long) memset.invokeExact(zeros, 0L, 0L);   // writes nothing, and returns the address
            long start = -address & (ALIGNMENT - 1);
            long length = (zeros.byteSize() - start) & -ALIGNMENT;
            if (length > 0) {
                // refused if the collector has moved the array meanwhile, or if the heap has reserved huge pages
                long _ = (long) madvise.invokeExact(zeros.asSlice(start), length, MADV_DONTNEED);
            }
        } catch (Throwable failure) {
            throw new IllegalStateException("the free pages of the heap could not be given back", failure);
        }
    }

    /**
     * Limits the free memory that the C library keeps at the end of each thread's arena, where {@link #releaseNative} has no effect. By
     * default, glibc raises this limit to twice the size of the largest freed buffer.
     */
    void limitNative(long bytes) {
        MethodHandle mallopt = mallocTrim == null ? null : SystemCalls.find("mallopt").orElse(null);
        if (mallopt == null) {
            return;
        }
        long trimBytes = Math.min(bytes, TRIM_BYTES_MAX);
        try {
            long _ = (long) mallopt.invokeExact(M_TRIM_THRESHOLD, trimBytes, 0L, 0, 0, 0L);
            long _ = (long) mallopt.invokeExact(M_MMAP_THRESHOLD, trimBytes / 2, 0L, 0, 0, 0L);
        } catch (Throwable failure) {
            throw new IllegalStateException("the thresholds of the C library could not be set", failure);
        }
    }

    /** Releases the pages that the C library keeps for later allocations. */
    void releaseNative() {
        if (mallocTrim == null) {
            return;
        }
        try {
            long _ = (long) mallocTrim.invokeExact(0L, 0L, 0L, 0, 0, 0L);
        } catch (Throwable failure) {
            throw new IllegalStateException("the free memory of the C library could not be given back", failure);
        }
    }
}
