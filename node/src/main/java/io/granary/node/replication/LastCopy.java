package io.granary.node.replication;

import io.granary.node.replication.Handshake.Step.FullSync;
import io.granary.node.replication.ReplicationIds.Former;
import io.granary.persistence.RdbOrigin.ReplicationPoint;
import io.granary.persistence.aof.RequestScanner;
import io.granary.slots.keyspace.Keyspace;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a replica from giving up writes that its primary has lost, for example in a restart with an empty directory. The replica may have
 * their last copy. It accepts a full sync only if the snapshot's history includes its own, or if an operator has asked for the sync.
 *
 * <p>This is for replicas without cluster mode. In a cluster, a restarted primary waits for its replicas instead. From any thread.
 */
final class LastCopy {

    /** The pings of several days. */
    private static final int SCANNED_BYTES_MAX = 1 << 20;

    private final Keyspace keyspace;
    private final ReplicationLog history;
    private volatile boolean released;
    /** The replication IDs at the last sync. A replica that cannot apply the stream gives its own history another ID. */
    private volatile @Nullable ReplicationIds syncedIds;
    private volatile @Nullable String refusedId;

    /** @param released see {@link #release} */
    LastCopy(Keyspace keyspace, ReplicationLog history, boolean released) {
        this.keyspace = keyspace;
        this.history = history;
        this.released = released;
    }

    /** An operator allows the next sync to replace the data. */
    void release() {
        released = true;
    }

    /** The data are those of the primary. */
    void synced() {
        released = false;
        refusedId = null;
        syncedIds = history.ids();
    }

    /** Whether an earlier snapshot of this history was refused, so that another one need not be received. */
    boolean hasRefused(FullSync sync) {
        return isProtected() && sync.id().equals(refusedId);
    }

    /** @param point what the snapshot says about its history */
    boolean refuses(FullSync sync, @Nullable ReplicationPoint point) {
        boolean refuses = isProtected() && !isIncludedIn(sync, point);
        refusedId = refuses ? sync.id() : null;
        return refuses;
    }

    /** Keys without a history have not come from a primary. */
    private boolean isProtected() {
        return !released && history.hasHistory() && keyspace.size() > 0;
    }

    private boolean isIncludedIn(FullSync sync, @Nullable ReplicationPoint point) {
        List<Former> theirs = ReplicationIds.of(sync.id()).inheriting(point == null ? "" : point.ancestors()).lineage(sync.offset());
        ReplicationIds synced = syncedIds;
        List<Former> own = (synced == null ? history.ids() : synced).lineage(history.offset());
        if (theirs.contains(new Former(own.getFirst().id(), Former.REPLACED))) {
            return true;
        }
        // no offset has counted the changes between a replaced history and its successor
        long commonEnd = own.stream().takeWhile(mine -> mine.end() != Former.REPLACED)
                .flatMapToLong(mine -> theirs.stream().filter(each -> each.id().equals(mine.id()))
                        .mapToLong(each -> Math.min(each.end(), mine.end())))
                .max().orElse(0);
        return commonEnd > 0 && !hasChangesAfter(commonEnd - 1);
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
