package io.granary.node.snapshot;

import io.granary.node.config.BooleanSetting;
import io.granary.node.config.CodecSettings;
import io.granary.node.config.Configuration;
import io.granary.persistence.codec.Codec;
import io.granary.slots.keyspace.Keyspace;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/** The codecs of a node's data files: those of the files that it has written or loaded, and that of the next one. Null stands for none. */
public final class FileCodecs {

    private final CodecSettings settings;
    private final BooleanSetting appendOnly;
    private final BooleanSetting rdbBase;
    private volatile @Nullable Codec ofRdbFile;
    private volatile @Nullable Codec ofBase;

    public FileCodecs(Configuration configuration) {
        settings = new CodecSettings(configuration);
        appendOnly = configuration.flag("appendonly");
        rdbBase = configuration.flag("aof-use-rdb-preamble");
    }

    public @Nullable Codec next() {
        return settings.files();
    }

    /** A high estimate of the length of the next snapshot file. Only Zstandard shrinks values as much as {@code compression} does. */
    public long estimate(Keyspace keyspace) {
        return next() == Codec.ZSTD && (rdbBase.value() || !appendOnly.value()) ? keyspace.usedMemory() : keyspace.plainMemory();
    }

    void rdbFileHas(@Nullable Codec codec) {
        ofRdbFile = codec;
    }

    public void baseHas(@Nullable Codec codec) {
        ofBase = codec;
    }

    /** The directives and files that have a codec, such as {@code rdbcompression=zstd,rdb_file=zstd}; empty if there are none. */
    public String inUse() {
        StringJoiner uses = new StringJoiner(",");
        add(uses, "rdbcompression", settings.files());
        add(uses, "repl-compression", settings.replication());
        add(uses, "rdb_file", ofRdbFile);
        add(uses, "aof_base", appendOnly.value() ? ofBase : null);
        return uses.toString();
    }

    private static void add(StringJoiner uses, String name, @Nullable Codec codec) {
        if (codec != null) {
            uses.add(name + "=" + codec.word());
        }
    }
}
