package io.granary.node.replication;

import io.granary.gossip.CountedReplicas;
import io.granary.node.system.Clock;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * What a replica knows about its primary, for elections: whether the link was ever up, how old the data are while the link is down,
 * and whose acknowledgements the primary counts. Changed by one thread at a time, read by any.
 */
final class PrimaryContact {

    private final Clock clock;
    private String session = "";
    private volatile boolean linked;
    /** Whether there was a link to this primary, or to an earlier one since this node was last a primary itself. */
    private volatile boolean everLinked;
    /** When the last link went down. */
    private volatile long downSinceNanos;
    private volatile @Nullable CountedReplicas counted;

    PrimaryContact(Clock clock) {
        this.clock = clock;
    }

    /**
     * This node starts to follow a primary.
     *
     * @param name the ID of the new session
     */
    void begin(String name) {
        session = name;
        linked = false;
        counted = null;
    }

    String session() {
        return session;
    }

    /** This node becomes a primary. It keeps what its last primary has told it. */
    void end() {
        everLinked = false;
    }

    /** The link is up, and the stream is being applied. */
    void up() {
        linked = true;
        everLinked = true;
    }

    /** A link that was up has ended. */
    void down() {
        downSinceNanos = clock.nanos();
    }

    /** A snapshot is about to replace the data. The primary may have sent a newer list of the counted replicas before it. */
    void replacing() {
        counted = null;
    }

    /** A full sync is complete. The primary may have failed while the data were loaded, so the data are as old as its last message. */
    void loaded(long silentMs) {
        up();
        replacing();
        downSinceNanos = clock.nanos() - TimeUnit.MILLISECONDS.toNanos(silentMs);
    }

    /**
     * The stream contains the replicas whose acknowledgements the primary counts. While this replica catches up, it reads old
     * lists. So it ignores all lists before the first one that contains its current session.
     */
    void told(CountedReplicas replicas) {
        if (counted != null || replicas.sessions().contains(session)) {
            counted = replicas;
        }
    }

    /** Whether the link to this primary was ever up. If not, the data and the offset may belong to another history. */
    boolean linked() {
        return linked;
    }

    /** How long the link has been down, in milliseconds; {@link Long#MAX_VALUE} if there never was one. */
    long downMs() {
        return everLinked ? TimeUnit.NANOSECONDS.toMillis(clock.nanos() - downSinceNanos) : Long.MAX_VALUE;
    }

    /** The replicas whose acknowledgements the primary counts; null if it has not told in this session. */
    @Nullable CountedReplicas counted() {
        return counted;
    }
}
