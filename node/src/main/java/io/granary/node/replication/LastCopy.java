package io.granary.node.replication;

import io.granary.node.replication.Handshake.Step.FullSync;
import io.granary.node.replication.ReplicationIds.Former;
import io.granary.node.snapshot.SetAsideFiles;
import io.granary.persistence.RdbOrigin.ReplicationPoint;
import io.granary.persistence.aof.RequestScanner;
import io.granary.persistence.disk.DiskReason;
import io.granary.slots.keyspace.Keyspace;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a full sync from destroying acknowledged writes that the primary has lost, for example in a restart with an empty directory. The
 * replica may have their last copy, so it first saves its data to {@link SetAsideFiles a file of their own}.
 *
 * <p>The replica then follows its primary. A refusal would often be wrong, because Redis starts an unrelated history after each restart
 * from an append-only file. And Sentinel does not repair a replica that refuses, but may promote its stale data later.
 *
 * <p>This is for replicas without cluster mode. In a cluster, a restarted primary waits for its replicas instead. From any thread.
 */
final class LastCopy {

    /** The pings of several days. */
    private static final int SCANNED_BYTES_MAX = 1 << 20;

    private final Keyspace keyspace;
    private final ReplicationLog history;
    private final SetAsideFiles files;
    /** Whether the next sync may replace the data, because an operator has asked for it, or because they are set aside. */
    private volatile boolean released;
    private volatile boolean blocksSync;

    LastCopy(Keyspace keyspace, ReplicationLog history, SetAsideFiles files) {
        this.keyspace = keyspace;
        this.history = history;
        this.files = files;
    }

    /** An operator allows the next sync to replace the data. */
    void release() {
        released = true;
        blocksSync = false;
    }

    /** Ends a {@link #release}, which is valid for one sync. */
    void guard() {
        released = false;
        blocksSync = false;
    }

    /** Whether the last full sync has failed, because the data could not be set aside. */
    boolean blocksSync() {
        return blocksSync;
    }

    /**
     * Sets the data aside if a snapshot may lack acknowledged writes. Called by the loading thread.
     *
     * @param point what the snapshot says about its history
     * @throws IOException if the snapshot must not replace the data
     */
    void protect(FullSync sync, @Nullable ReplicationPoint point, BooleanSupplier stop) throws IOException {
        // keys without a history have not come from a primary
        if (released || !history.hasHistory() || keyspace.size() == 0 || hasAcknowledgedWrites(sync, point)) {
            return;
        }
        try {
            files.save(stop);
        } catch (IOException reason) {
            blocksSync = true;
            throw new IOException("the primary may have lost writes, and this replica cannot set its data aside: " + DiskReason.of(reason)
                    + ". Free up disk space, or send the replica REPLICAOF NO ONE to keep its data, or REPLICAOF with the address of its"
                    + " primary to discard them", reason);
        }
        release();
    }

    /** Whether the snapshot is known to have all acknowledged writes of this replica. */
    private boolean hasAcknowledgedWrites(FullSync sync, @Nullable ReplicationPoint point) {
        List<Former> theirs = ReplicationIds.of(sync.id()).inheriting(point == null ? "" : point.ancestors()).lineage(sync.offset());
        long commonEnd = history.ids().lineage(history.offset()).stream()
                .flatMapToLong(mine -> theirs.stream().filter(each -> each.id().equals(mine.id()))
                        .mapToLong(each -> Math.min(each.end(), mine.end())))
                .max().orElse(0);
        if (commonEnd == 0) {
            return false;
        }
        // A primary sends each write before its own fsync, so a crash leaves its replicas ahead. If it syncs each write before the reply,
        // only a commit notice proves that such a write was acknowledged.
        boolean announcesCommits = point != null && point.committedOffset() > 0 && history.committedOffset() > 0;
        return (announcesCommits && history.committedOffset() < commonEnd) || !hasChangesAfter(commonEnd - 1);
    }

    /** An idle primary that crashes loses only its pings. */
    private boolean hasChangesAfter(long offset) {
        long length = history.offset() - offset;
        if (length > SCANNED_BYTES_MAX) {
            return true;
        }
        if (length <= 0) {
            return false;
        }
        ByteBuffer requests = read(offset, (int) length);
        RequestScanner scanner = new RequestScanner();
        return !scanner.scan(requests)
                || IntStream.range(0, scanner.marks()).mapToLong(i -> scanner.markedTo(i) - scanner.markedFrom(i)).sum() < length;
    }

    /** Returns fewer bytes if the backlog lacks some. */
    private ByteBuffer read(long after, int length) {
        ByteBuffer bytes = ByteBuffer.allocate(length);
        try (LogReader reader = history.reader(after)) {
            while (reader != null && bytes.hasRemaining()) {
                ByteBuf part = reader.next(bytes.remaining());
                if (part == null) {
                    break;
                }
                bytes.put(part.nioBuffer());
                part.release();
            }
        }
        return bytes.flip();
    }
}
