package io.granary.node.features.following.link;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The replication lag of the owners behind the upstream. While the log arrives without interruption, it is the time from the arrival of a
 * change at this node until the owners have it. After an outage, changes are already old when they arrive. This node therefore polls the
 * end of the upstream's log once per second, and remembers the last such sample whose changes the owners have.
 */
public final class Lag {

    public static final long UNKNOWN = -1;

    /** An older sample shows that there was an outage. */
    private static final long OUTAGE_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** The end of the log that had arrived at some moment. */
    private long offset;
    private long sinceNanos;
    /** How long the owners took to reach the last such end. */
    private long lastNanos;

    /** The end of the upstream's log at one time. */
    private record Sample(long offset, long nanos) {}

    /** The last sample whose changes the owners have. */
    private @Nullable Sample complete;
    /** The next sample that the owners have to reach. */
    private @Nullable Sample next;
    private @Nullable Sample latest;

    /** Records the end of the upstream's log at the time of a poll. */
    synchronized void onUpstreamEnd(long end, long askedNanos) {
        latest = new Sample(end, askedNanos);
        next = next == null ? latest : next;
    }

    /**
     * Updates the lag. Called several times per second.
     *
     * @param arrived the end of the log that has arrived
     * @param confirmed the offset up to which the owners have everything
     */
    synchronized void measure(long arrived, long confirmed, long nowNanos) {
        if (confirmed >= offset) {
            lastNanos = offset == 0 ? 0 : nowNanos - sinceNanos;
            offset = arrived;
            sinceNanos = nowNanos;
        }
        if (latest != null && confirmed >= latest.offset()) {
            complete = latest;
            next = null;
        } else if (next != null && confirmed >= next.offset()) {
            complete = next;
            next = latest;
        }
    }

    /** The lag in milliseconds; 0 if the owners have everything, and {@link #UNKNOWN} before they have reached the first sample. */
    synchronized long ms(long arrived, long confirmed, long nowNanos) {
        if (complete == null) {
            return UNKNOWN;
        }
        long ageNanos = nowNanos - complete.nanos();
        if (ageNanos > OUTAGE_NANOS) {
            return TimeUnit.NANOSECONDS.toMillis(ageNanos);
        }
        long open = confirmed < offset ? nowNanos - sinceNanos : 0;
        return confirmed >= arrived ? 0 : TimeUnit.NANOSECONDS.toMillis(Math.max(open, lastNanos));
    }
}
