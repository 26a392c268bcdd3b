package io.granary.persistence.codec;

import com.github.luben.zstd.util.ZstdVersion;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A compression library in C, from the native builds of zstd-jni or lz4-java. Their Java classes take no memory segments.
 *
 * @param symbols null if the library has not loaded
 * @param failure why it has not loaded, or null
 */
public record NativeLibrary(@Nullable SymbolLookup symbols, @Nullable String failure) {

    private static final int WORDS = 8;

    /** Loads Zstandard at the first call. */
    public static NativeLibrary zstd() {
        return Zstd.LIBRARY;
    }

    static NativeLibrary lz4() {
        return Lz4.LIBRARY;
    }

    private static final class Zstd {
        static final NativeLibrary LIBRARY = load(platform() + System.mapLibraryName("zstd-jni-" + ZstdVersion.VERSION));
    }

    private static final class Lz4 {
        static final NativeLibrary LIBRARY = load("net/jpountz/util/" + platform() + System.mapLibraryName("lz4-java"));
    }

    /** All functions share one descriptor, because the JVM generates code for each. A function ignores the surplus arguments. */
    private static final class Downcall {
        static final MethodHandle HANDLE = Linker.nativeLinker().downcallHandle(FunctionDescriptor.of(ValueLayout.JAVA_LONG,
                Collections.nCopies(WORDS, ValueLayout.JAVA_LONG).toArray(ValueLayout[]::new)));
    }

    /** The address of a function. The library must have loaded. */
    public MemorySegment find(String name) {
        return Objects.requireNonNull(symbols, failure).findOrThrow(name);
    }

    /** Calls a function whose arguments are integers or addresses. If it returns a C {@code int}, only the lower half is valid. */
    static long call(MemorySegment function, long... arguments) {
        long[] words = Arrays.copyOf(arguments, WORDS);
        try {
            return (long) Downcall.HANDLE.invokeExact(
                    function, words[0], words[1], words[2], words[3], words[4], words[5], words[6], words[7]);
        } catch (Throwable failure) {
            throw new IllegalStateException("a call of a compression library failed", failure);
        }
    }

    private static String platform() {
        String system = System.getProperty("os.name").toLowerCase(Locale.ROOT);
        return (system.startsWith("mac") ? "darwin" : system) + "/" + System.getProperty("os.arch") + "/";
    }

    /**
     * The distribution has the library below {@code java.library.path}, because some hosts execute nothing from {@code /tmp}. A program
     * that embeds nodes has it in a jar.
     */
    private static NativeLibrary load(String name) {
        try {
            for (String directory : System.getProperty("java.library.path", "").split(File.pathSeparator, -1)) {
                Path file = Path.of(directory, name);
                if (file.isAbsolute() && Files.exists(file)) {
                    return open(file);
                }
            }
            return openResource(name);
        } catch (IOException | IllegalArgumentException | IllegalCallerException failure) {
            return new NativeLibrary(
                    null, "compression needs the native library " + name + ", which does not load: " + failure.getMessage());
        }
    }

    private static NativeLibrary openResource(String name) throws IOException {
        try (InputStream packed = NativeLibrary.class.getClassLoader().getResourceAsStream(name)) {
            if (packed == null) {
                throw new IOException("this installation does not contain it");
            }
            Path file = Files.createTempFile("granary-codec", null);
            try {
                return open(Files.write(file, packed.readAllBytes()));
            } finally {
                Files.delete(file);
            }
        }
    }

    private static NativeLibrary open(Path file) {
        return new NativeLibrary(SymbolLookup.libraryLookup(file, Arena.global()), null);
    }
}
