package io.granary.node.replication.replicas;

import io.granary.node.client.ReplyGate;
import io.granary.node.replication.CommitNotice;
import io.granary.node.replication.ReplicationLog;
import io.granary.node.system.Clock;
import io.granary.slots.command.Effects;
import java.util.concurrent.TimeUnit;

/** Appends a {@link CommitNotice} to the log of this primary, at most once per second, after writes were committed. Not thread-safe. */
final class CommitNotices {

    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final ReplicationLog history;
    private final StreamRequests stream;
    private final Clock clock;
    /** The end of the write that the next notice will cover. It stays fixed until it is committed, which later writes may never be. */
    private long pendingOffset;
    private long nextNanos;

    CommitNotices(ReplicationLog history, StreamRequests stream, Clock clock) {
        this.history = history;
        this.stream = stream;
        this.clock = clock;
        nextNanos = clock.nanos();
    }

    /** Called periodically while this primary has a write quorum. */
    void update(ReplyGate gate) {
        if (clock.nanos() - nextNanos < 0) {
            return;
        }
        if (pendingOffset <= history.committedOffset()) {
            pendingOffset = history.endOf(Effects.NO_SLOT);
        }
        // in this order, as for a reply: without the lease, a successor may lack writes that enough replicas have
        if (pendingOffset > history.committedOffset() && gate.isSafe(pendingOffset) && gate.hasLease(false)
                && stream.announceCommit(pendingOffset)) {
            history.committedUpTo(pendingOffset);
            nextNanos = clock.nanos() + INTERVAL_NANOS;
        }
    }

    /** Revokes all earlier notices. Returns false if nothing may be appended now. */
    boolean revoke() {
        if (!stream.announceCommit(CommitNotice.REVOKED)) {
            return false;
        }
        history.committedUpTo(CommitNotice.REVOKED);
        return true;
    }

    /** Called when this node becomes a primary. Its history may have been replaced since it last was one. */
    void clear() {
        pendingOffset = 0;
    }
}
