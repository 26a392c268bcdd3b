package io.granary.node.replication;

import io.granary.node.system.Clock;
import java.util.concurrent.TimeUnit;

/**
 * A replica's history of contact with its primary, for elections: whether the link was ever up, and how stale the data is while the link is
 * down. One thread at a time changes it, and any thread may read it.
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
     * Called when this node starts to follow a primary.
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

    /** Called when this node becomes a primary. */
    void end() {
        everLinked = false;
    }

    /** Called when the link is up, and the stream is being applied. */
    void up() {
        linked = true;
        everLinked = true;
    }

    /** Called when a link that was up has closed. */
    void down() {
        downSinceNanos = clock.nanos();
    }

    /** Called when a full sync is complete. The primary may have failed during the load, so the data is as old as its last message. */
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
