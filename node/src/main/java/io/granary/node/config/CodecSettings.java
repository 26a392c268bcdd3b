package io.granary.node.config;

import io.granary.persistence.codec.Codec;
import org.jspecify.annotations.Nullable;

/** The directives {@code rdbcompression} and {@code repl-compression}. */
public final class CodecSettings {

    static final ValueSyntax OF_FILES = new CodecChoice(new OneOf("no", "yes", "lzf=yes", "lz4", "zstd"), Codec::named);
    static final ValueSyntax OF_REPLICATION = new CodecChoice(new OneOf("no", "yes", "lz4", "zstd"), CodecSettings::ofReplication);

    private final ChoiceSetting files;
    private final ChoiceSetting replication;

    public CodecSettings(Configuration configuration) {
        files = configuration.choice("rdbcompression");
        replication = configuration.choice("repl-compression");
    }

    /** Whether long strings are compressed with LZF, in payloads and in each RDB that is not compressed as a whole. */
    public boolean packsStrings() {
        return !files.is("no");
    }

    /** The codec that compresses RDB files as a whole, or null. */
    public @Nullable Codec files() {
        return Codec.named(files.value());
    }

    /** The strongest codec that this node uses for full syncs and slot migrations, or null. */
    public @Nullable Codec replication() {
        return ofReplication(replication.value());
    }

    private static @Nullable Codec ofReplication(String word) {
        return word.equals("yes") ? Codec.LZ4 : Codec.named(word);
    }
}
