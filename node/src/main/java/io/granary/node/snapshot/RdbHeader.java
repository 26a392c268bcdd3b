package io.granary.node.snapshot;

import io.granary.persistence.RdbOrigin.ReplicationPoint;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.rdb.RdbReader;
import java.io.IOException;
import java.nio.channels.ReadableByteChannel;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The moment that an RDB shows, according to its first fields.
 *
 * @param point its replication ID and offset; null if it has none
 * @param createdSeconds the Unix time of the snapshot; negative if it has none
 */
public record RdbHeader(@Nullable ReplicationPoint point, long createdSeconds) {

    /** The header of a file that is no RDB. */
    public static final RdbHeader NONE = new RdbHeader(null, -1);

    public static RdbHeader read(Disk disk, Path file) throws IOException {
        RdbFacts facts = new RdbFacts();
        try (ReadableByteChannel source = disk.open(file); RdbReader reader = new RdbReader(source, disk.size(file), false, 1)) {
            reader.readFacts(facts::add);
        }
        return new RdbHeader(facts.replication(), facts.createdSeconds());
    }
}
