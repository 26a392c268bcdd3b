package io.granary.persistence.codec;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The compression algorithms of {@code rdbcompression} and {@code repl-compression}, from the weakest to the strongest. */
public enum Codec {
    LZ4(1),
    ZSTD(2);

    /** Its number in an {@link Envelope}. */
    final int id;

    Codec(int id) {
        this.id = id;
    }

    /** The codec with this name; null for any other word. */
    public static @Nullable Codec named(String word) {
        for (Codec codec : values()) {
            if (codec.word().equals(word)) {
                return codec;
            }
        }
        return null;
    }

    /** The strongest codec that two sides accept, if each accepts those up to its own. Null stands for no compression. */
    public static @Nullable Codec common(@Nullable Codec one, @Nullable Codec other) {
        if (one == null || other == null) {
            return null;
        }
        return one.compareTo(other) <= 0 ? one : other;
    }

    /** Its name in directives and requests. */
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Loads the library. Returns why this machine cannot use the codec, or null if it can. */
    public @Nullable String unavailable() {
        return (this == LZ4 ? NativeLibrary.lz4() : NativeLibrary.zstd()).failure();
    }

    /** Whether this machine can read whichever codec a peer chooses. */
    public static boolean areAllAvailable() {
        return LZ4.unavailable() == null && ZSTD.unavailable() == null;
    }

    Encoder encoder() {
        return this == LZ4 ? new Lz4Encoder() : new ZstdEncoder();
    }

    Decoder decoder() {
        return this == LZ4 ? new Lz4Decoder() : new ZstdDecoder();
    }
}
