package io.granary.node.replication.replicas;

import io.granary.node.replication.LogReader;
import io.granary.node.spool.Spool;
import io.netty.buffer.ByteBuf;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The part of the log that is buffered in memory for one replica. The backlog is kept in any case, so it is never spilled to disk.
 *
 * @param inFullSync whether the replica is in a full sync, or has yet to catch up with the writes during it
 */
record UnsentLog(LogReader reader, ReplicaSettings settings, BooleanSupplier slowsWriters, BooleanSupplier inFullSync, Runnable wake)
        implements Spool.Source {

    @Override
    public @Nullable ByteBuf next() {
        int bytes = Math.clamp(reader.end() - reader.offset(), 0, Integer.MAX_VALUE);
        return bytes == 0 ? null : reader.next(bytes);
    }

    @Override
    public long movableBytes() {
        return reader.lost() ? 0 : Math.max(0, reader.behind() - reader.spilledBytes() - settings.backlogBytes());
    }

    /**
     * The bytes are spilled well before the soft limit. If the backlog has raised that limit, they are spilled soon after they leave it.
     */
    @Override
    public long movableBytesMax() {
        long soft = settings.output().soft();
        return settings.limitsOnlyMemory() ? Math.max(soft / 16, soft / 4 * 3 - settings.backlogBytes()) : Long.MAX_VALUE;
    }

    @Override
    public long diskBytesMax() {
        return inFullSync.getAsBoolean() ? settings.fullSyncDiskBytesMax() : settings.diskBytesMax();
    }

    @Override
    public boolean maySlowWriters() {
        return slowsWriters.getAsBoolean();
    }

    @Override
    public void wakeReader() {
        wake.run();
    }
}
