package io.granary.node.replication;

import io.granary.node.replication.Handshake.Step.FullSync;
import io.granary.node.replication.ReplicationIds.Former;
import io.granary.node.replication.SnapshotIntake.Arrival;
import io.granary.node.snapshot.SetAsideFiles;
import io.granary.node.system.Clock;
import io.granary.persistence.RdbOrigin.ReplicationPoint;
import io.granary.persistence.aof.RequestScanner;
import io.granary.persistence.disk.DiskReason;
import io.granary.slots.keyspace.Keyspace;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.TimeUnit;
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
    /** A blocked replica still connects now and then, because its primary may have got its data back. */
    private static final long PAUSE_MS_MAX = TimeUnit.HOURS.toMillis(1);

    private final Keyspace keyspace;
    private final ReplicationLog history;
    private final SetAsideFiles files;
    private final Clock clock;
    /** Whether the next sync may replace the data, because an operator has asked for it, or because they are set aside. */
    private volatile boolean released;
    private volatile @Nullable Blockage blockage;

    /**
     * The last of some consecutive failures to set the data aside.
     *
     * @param snapshotBytes the space that the snapshot of the primary needs
     * @param pauseMs the least time until the next attempt, which grows with each failure that the free space does not explain
     */
    private record Blockage(long nanos, long snapshotBytes, long pauseMs) {}

    LastCopy(Keyspace keyspace, ReplicationLog history, SetAsideFiles files, Clock clock) {
        this.keyspace = keyspace;
        this.history = history;
        this.files = files;
        this.clock = clock;
    }

    /** An operator allows the next sync to replace the data. */
    void release() {
        released = true;
        blockage = null;
    }

    /** Ends a {@link #release}, which is valid for one sync. */
    void guard() {
        released = false;
        blockage = null;
    }

    /** Whether the last full sync has failed, because the data could not be set aside. */
    boolean blocksSync() {
        return blockage != null;
    }

    /** Whether the replica should not connect yet, because its primary would send another snapshot in vain. Not for an event loop. */
    boolean postponesSync() {
        Blockage last = blockage;
        if (last == null) {
            return false;
        }
        long waitedMs = TimeUnit.NANOSECONDS.toMillis(clock.nanos() - last.nanos());
        return waitedMs < PAUSE_MS_MAX && (waitedMs < last.pauseMs() || !files.fits(last.snapshotBytes()));
    }

    /**
     * Sets the data aside if a snapshot may lack acknowledged writes. Called by the loading thread.
     *
     * @throws IOException if the snapshot must not replace the data
     */
    void protect(FullSync sync, Arrival snapshot, BooleanSupplier stop) throws IOException {
        // keys without a history have not come from a primary
        if (released || !history.hasHistory() || keyspace.size() == 0 || hasAcknowledgedWrites(sync, snapshot.point())) {
            return;
        }
        long furtherBytes = snapshot.onDisk() ? 0 : snapshot.bytes();
        try {
            files.save(furtherBytes, stop);
        } catch (IOException reason) {
            Blockage last = blockage;
            long pauseMs = last == null || !files.fits(furtherBytes) ? 0 : Math.clamp(2 * last.pauseMs(), 1000, PAUSE_MS_MAX);
            blockage = new Blockage(clock.nanos(), snapshot.bytes(), pauseMs);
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
        // only a commit notice proves that such a write was acknowledged. A primary that stops syncing each write revokes its notices.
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
