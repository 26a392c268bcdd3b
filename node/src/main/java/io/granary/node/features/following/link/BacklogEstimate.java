package io.granary.node.features.following.link;

import io.granary.node.features.following.link.UpstreamServers.Primary;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Estimates how long a primary of the upstream retains the changes that this node lacks: during a network outage, and during a snapshot.
 * Both follow from its INFO, and from the write rate of the last ten minutes, or of the last ten seconds if that was higher.
 */
public final class BacklogEstimate {

    public static final long UNKNOWN = -1;

    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final int SAMPLES_MAX = 600;
    private static final int RECENT_SAMPLES = 10;
    /** The cap of the estimate. */
    private static final long BREAK_SECONDS_MAX = TimeUnit.DAYS.toSeconds(1);
    /** TCP slow start needs some time to reach the full bandwidth. */
    private static final long SETTLED_NANOS = 3 * SECOND_NANOS;
    private static final long MEGABYTE = 1 << 20;

    private record Sample(long nanos, long offset) {}

    /** The ends of the log, at most one for each second. */
    private final List<Sample> samples = new ArrayList<>();
    private @Nullable Primary primary;

    /** Records the INFO of the primary. */
    synchronized void onInfo(Primary info, long nanos) {
        primary = info;
        long offset = info.end();
        if (!samples.isEmpty() && offset < samples.getLast().offset()) {
            // another history
            samples.clear();
        }
        if (samples.isEmpty() || nanos - samples.getLast().nanos() >= SECOND_NANOS / 2) {
            samples.addLast(new Sample(nanos, offset));
        }
        if (samples.size() > SAMPLES_MAX) {
            samples.removeFirst();
        }
    }

    private double bytesPerSecond() {
        return Math.max(bytesPerSecondSince(samples.getFirst()),
                bytesPerSecondSince(samples.get(Math.max(0, samples.size() - 1 - RECENT_SAMPLES))));
    }

    private double bytesPerSecondSince(Sample first) {
        Sample last = samples.getLast();
        return (double) (last.offset() - first.offset()) * SECOND_NANOS / (last.nanos() - first.nanos());
    }

    /** How long an outage may last without a new copy, or {@link #UNKNOWN}. */
    synchronized long breakSeconds() {
        return samples.size() < 2 ? UNKNOWN : (long) Math.min((double) BREAK_SECONDS_MAX, number("repl_backlog_size") / bytesPerSecond());
    }

    /**
     * Describes why the primary will close the connection before a snapshot has arrived, if too many changes are buffered for it. Otherwise
     * returns null.
     *
     * @param offset the offset of the snapshot
     * @param elapsedNanos how long the received bytes have taken
     */
    synchronized @Nullable String overflow(long offset, long received, long length, long elapsedNanos) {
        if (samples.size() < 2 || elapsedNanos < SETTLED_NANOS || received == 0 || received >= length) {
            return null;
        }
        double secondsLeft = (double) elapsedNanos / SECOND_NANOS * (length - received) / received;
        long waiting = samples.getLast().offset() - offset + (long) (bytesPerSecond() * secondsLeft);
        long hard = number("distant_limit_hard");
        long soft = number("distant_limit_soft");
        boolean fits = (hard == 0 || waiting <= hard)
                && (soft == 0 || waiting <= soft + bytesPerSecond() * number("distant_limit_seconds"));
        // a power of two, so that the text does not change each second
        return fits ? null : "the changes during the copy will exceed client-output-buffer-limit of the source, and the copy will "
                + "begin again. Run CONFIG SET repl-backlog-size " + 4 * Long.highestOneBit(Math.max(1, waiting / MEGABYTE))
                + "mb there, which raises this limit";
    }

    private long number(String field) {
        return primary == null ? 0 : primary.number(field);
    }
}
