package io.granary.node.log;

import io.granary.node.system.Clock;
import java.util.concurrent.TimeUnit;

/**
 * Logs invalid messages and failed connections of peers. It writes a few lines a minute, and then only the number of the
 * others. Any machine that reaches a port can cause such lines, and must not be able to fill the disk.
 */
public final class Complaints {

    static final int LINES_MAX = 10;
    static final long PERIOD_S = 60;

    private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(PERIOD_S);

    private final String summary;
    private final NodeLog log;
    private final Clock clock;
    private long since;
    private int written;
    private long leftOut;

    /** @param summary the line about omitted lines, with {@code %d} for their number */
    public Complaints(String summary, NodeLog log, Clock clock) {
        this.summary = summary;
        this.log = log;
        this.clock = clock;
    }

    /** Writes a warning, or only counts it. */
    public synchronized void add(String text) {
        settle();
        if (written == 0) {
            since = clock.nanos();
        }
        if (written < LINES_MAX) {
            written++;
            log.warning(text);
        } else {
            leftOut++;
        }
    }

    /** Logs how many lines were omitted, at the end of each period. Called regularly. */
    public synchronized void settle() {
        if (written == 0 || clock.nanos() - since < PERIOD_NANOS) {
            return;
        }
        if (leftOut > 0) {
            log.warning(summary.formatted(leftOut) + ", in " + PERIOD_S + " seconds");
        }
        written = 0;
        leftOut = 0;
    }
}
