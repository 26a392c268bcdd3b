package io.granary.node.replication.replicas;

import io.granary.persistence.codec.Codec;
import io.granary.slots.packed.ListpackDialect;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A full sync that writes the snapshot to a file before sending it. It is for replicas that must know the length first, and for
 * distant ones. It is also used if {@code repl-diskless-sync} is off. A replica that connects while the file is written may still share it.
 */
final class FiledSync extends FullSync {

    /** The bytes between two fsyncs. Dirty pages count for the memory limit of a container. */
    private static final long SYNC_BYTES = 4 << 20;

    private final boolean filtered;
    private final ListpackDialect dialect;
    private final int version;
    private final int standaloneServer;
    private final @Nullable Codec codec;
    private SnapshotFile file;
    private long syncedBytes;

    /** @param filtered whether the snapshot contains no keys */
    FiledSync(Replicas replicas, List<ReplicaLink> links, boolean filtered) {
        super(replicas, links);
        this.filtered = filtered;
        dialect = links.getFirst().terms().dialect();
        version = FullSyncs.version(links);
        standaloneServer = links.getFirst().terms().standaloneServer();
        codec = links.getFirst().snapshotCodec();
    }

    /** Adds a replica. Returns false if it is too late, or if the replica needs another snapshot. */
    synchronized boolean join(ReplicaLink link) {
        return !isOver() && filtered == link.terms().filtered() && link.level().includes(level())
                && link.databases() >= databases() && link.terms().dialect() == dialect && link.snapshotCodec() == codec
                && FullSyncs.version(List.of(link)) == version && link.terms().standaloneServer() == standaloneServer && admit(link);
    }

    @Override
    public void chunk(ByteBuf bytes) throws IOException {
        try {
            if (file == null) {
                SnapshotFile made = SnapshotFile.create(replicas().settings().folder());
                announce();
                opened(made);
            }
            requireReplicas();
            file.write(bytes);
            if (file.length() - syncedBytes >= SYNC_BYTES) {
                syncedBytes = file.length();
                file.sync();
                replicas().spools().requireMemoryForFile(SYNC_BYTES);
            }
        } finally {
            bytes.release();
        }
    }

    private synchronized void opened(SnapshotFile made) {
        file = made;
    }

    @Override
    public synchronized void done() {
        end();
        links().forEach(link -> link.sendFile(file.retain()));
        file.release();
    }

    @Override
    public synchronized void failed(Throwable reason) {
        if (file != null) {
            file.release();
        }
        super.failed(reason);
    }
}
