package io.granary.slots.memory;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.util.Locale;

/** The system calls for virtual memory, with the constants of Linux and macOS. */
final class SystemMemory {

    private static final long PROT_READ_WRITE = 3;
    private static final int MAP_PRIVATE = 2;
    private static final int MAP_FIXED = 0x10;
    private static final int MAP_ANONYMOUS_LINUX = 0x20;
    private static final int MAP_NORESERVE_LINUX = 0x4000;
    private static final int MAP_ANONYMOUS_MACOS = 0x1000;
    private static final int MAP_NORESERVE_MACOS = 0x40;
    private static final long MADV_DONTNEED_LINUX = 4;
    private static final long MADV_FREE_LINUX = 8;
    private static final long MADV_HUGEPAGE_LINUX = 14;
    private static final long MADV_NOHUGEPAGE_LINUX = 15;
    private static final long MAP_FAILED = -1;

    private final boolean linux = System.getProperty("os.name").toLowerCase(Locale.ROOT).contains("linux");
    private final int mapFlags = MAP_PRIVATE
            | (linux ? MAP_ANONYMOUS_LINUX | MAP_NORESERVE_LINUX : MAP_ANONYMOUS_MACOS | MAP_NORESERVE_MACOS);
    private final MethodHandle mmap;
    private final MethodHandle munmap;
    private final MethodHandle madvise;
    private final long pageBytes;

    SystemMemory() {
        this(0);
    }

    /** @param pageBytesMin lets a test imitate a system with larger pages */
    SystemMemory(long pageBytesMin) {
        ValueLayout.OfLong word = ValueLayout.JAVA_LONG;
        ValueLayout.OfInt integer = ValueLayout.JAVA_INT;
        // All functions have the same descriptor, including those of ThreadPriority. The JVM generates code for each descriptor
        // at every start, which takes 0.1 s of a core. Functions with shorter or fewer arguments find them in the same registers
        // and ignore the rest.
        FunctionDescriptor shape = FunctionDescriptor.of(word, word, word, word, integer, integer, word);
        mmap = link("mmap", shape);
        munmap = link("munmap", shape);
        madvise = link("madvise", shape);
        pageBytes = Math.max(pageBytesMin, pageBytes(link("getpagesize", shape)));
    }

    private static long pageBytes(MethodHandle getpagesize) {
        try {
            return (int) (long) getpagesize.invokeExact(0L, 0L, 0L, 0, 0, 0L);
        } catch (Throwable e) {
            throw new IllegalStateException("getpagesize failed", e);
        }
    }

    /** The page size of the operating system: usually 4 KiB, and up to 64 KiB on some ARM processors. */
    long pageBytes() {
        return pageBytes;
    }

    private static MethodHandle link(String name, FunctionDescriptor descriptor) {
        Linker linker = Linker.nativeLinker();
        MemorySegment symbol = linker.defaultLookup().find(name)
                .orElseThrow(() -> new IllegalStateException("the system has no function " + name));
        return linker.downcallHandle(symbol, descriptor);
    }

    /**
     * Reserves memory that reads as zeros and costs nothing until it is used. Returns its address, or 0 if the operating system
     * refuses.
     */
    long reserve(long bytes) {
        try {
            long address = (long) mmap.invokeExact(0L, bytes, PROT_READ_WRITE, mapFlags, -1, 0L);
            return address == MAP_FAILED ? 0 : address;
        } catch (Throwable e) {
            throw new IllegalStateException("mmap failed", e);
        }
    }

    void release(long address, long bytes) {
        try {
            check((int) (long) munmap.invokeExact(address, bytes, 0L, 0, 0, 0L), "munmap");
        } catch (Throwable e) {
            throw new IllegalStateException("munmap failed", e);
        }
    }

    /**
     * Gives the memory of the pages back to the operating system. The pages then read as zeros. A reader at the same time never
     * causes a fault.
     */
    void decommit(long address, long bytes) {
        try {
            if (linux) {
                check((int) (long) madvise.invokeExact(address, bytes, MADV_DONTNEED_LINUX, 0, 0, 0L), "madvise");
            } else {
                // On macOS no madvise option guarantees zeros. A new mapping at the same address does.
                long mapped = (long) mmap.invokeExact(address, bytes, PROT_READ_WRITE, mapFlags | MAP_FIXED, -1, 0L);
                check(mapped == address ? 0 : -1, "mmap");
            }
        } catch (Throwable e) {
            throw new IllegalStateException("memory could not be given back", e);
        }
    }

    /** Asks for huge pages, or forbids them. An operating system without them uses small pages. */
    void useHugePages(long address, long bytes, boolean huge) {
        advise(address, bytes, huge ? MADV_HUGEPAGE_LINUX : MADV_NOHUGEPAGE_LINUX);
    }

    /**
     * Splits the huge page of which some pages are about to be given back. Their content may be lost. {@link #decommit} alone would only
     * unmap them: Linux would keep the whole huge page, and charge it to the container, until memory runs short. MADV_FREE splits it at
     * once. The range must consist of whole pages, because Linux rounds its length up.
     */
    void splitHugePage(long address, long bytes) {
        advise(address, bytes, MADV_FREE_LINUX);
    }

    /** An advice that the operating system may refuse. */
    private void advise(long address, long bytes, long advice) {
        if (linux) {
            try {
                int ignored = (int) (long) madvise.invokeExact(address, bytes, advice, 0, 0, 0L);
            } catch (Throwable e) {
                throw new IllegalStateException("madvise failed", e);
            }
        }
    }

    private static void check(int result, String call) {
        if (result != 0) {
            throw new IllegalStateException(call + " was refused");
        }
    }
}
