package io.granary.node.replication;

import io.granary.node.system.Clock;
import java.util.concurrent.TimeUnit;

/**
 * What a replica knows about its primary, for elections: whether the link was ever up, and how old the data are while the link is down.
 * Changed by one thread at a time, read by any.
 */
final class PrimaryContact {

    private final Clock clock;
    private String session = "";
    private volatile boolean linked;
    /** Whether there was a link to this primary, or to an earlier one since this node was last a primary itself. */
    private volatile boolean everLinked;
    /** When the last link went down. */
    private volatile long downSinceNanos;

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
    }

    String session() {
        return session;
    }

    /** This node becomes a primary. */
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

    /** A full sync is complete. The primary may have failed while the data were loaded, so the data are as old as its last message. */
    void loaded(long silentMs) {
        up();
        downSinceNanos = clock.nanos() - TimeUnit.MILLISECONDS.toNanos(silentMs);
    }

    /** Whether the link to this primary was ever up. If not, the data and the offset may belong to another history. */
    boolean linked() {
        return linked;
    }

    /** How long the link has been down, in milliseconds; {@link Long#MAX_VALUE} if there never was one. */
    long downMs() {
        return everLinked ? TimeUnit.NANOSECONDS.toMillis(clock.nanos() - downSinceNanos) : Long.MAX_VALUE;
    }
}
