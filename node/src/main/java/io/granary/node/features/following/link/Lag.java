package io.granary.node.features.following.link;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * How far the owners are behind the upstream. As long as the log arrives without a break, this is the time from the arrival of a change at
 * this node until the owners have it. After a break, changes arrive that are old already. So this node asks the upstream once a second
 * where its log ends, and remembers the last such moment whose changes the owners have.
 */
public final class Lag {

    public static final long UNKNOWN = -1;

    /** Older moments show that there was a break. */
    private static final long BREAK_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** The end of the log that had arrived at some moment. */
    private long offset;
    private long sinceNanos;
    /** How long the owners took to get to the last such end. */
    private long lastNanos;

    /** Where the log of the upstream ended at a moment. */
    private record Moment(long offset, long nanos) {}

    /** The last moment whose changes the owners have. */
    private @Nullable Moment complete;
    /** The next one of which this will be examined. */
    private @Nullable Moment next;
    private @Nullable Moment latest;

    /** The upstream has said where its log ended when it was asked. */
    synchronized void told(long end, long askedNanos) {
        latest = new Moment(end, askedNanos);
        next = next == null ? latest : next;
    }

    /**
     * Measures. Called several times a second.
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

    /** The time in milliseconds; 0 if the owners have everything, and {@link #UNKNOWN} before the first moment whose changes they have. */
    synchronized long ms(long arrived, long confirmed, long nowNanos) {
        if (complete == null) {
            return UNKNOWN;
        }
        long ageNanos = nowNanos - complete.nanos();
        if (ageNanos > BREAK_NANOS) {
            return TimeUnit.NANOSECONDS.toMillis(ageNanos);
        }
        long open = confirmed < offset ? nowNanos - sinceNanos : 0;
        return confirmed >= arrived ? 0 : TimeUnit.NANOSECONDS.toMillis(Math.max(open, lastNanos));
    }
}
