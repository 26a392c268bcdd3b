package io.granary.node.features.source;

import org.jspecify.annotations.Nullable;

/**
 * Notices that a source does not work. After several failures without a success, or if there is no connection, requests fail at once,
 * except one in each second that tries again.
 */
final class CircuitBreaker {

    private static final int FAILURES_MAX = 5;
    private static final long RETRY_MS = 1000;

    private int failures;
    private long retryAtMs;
    private @Nullable String reason;

    /** Why the source is not asked now, or null if it is. */
    synchronized @Nullable String refusal(long nowMs) {
        if (failures < FAILURES_MAX) {
            return null;
        }
        if (nowMs >= retryAtMs) {
            retryAtMs = nowMs + RETRY_MS;
            return null;
        }
        return reason;
    }

    /** Returns whether the source did not work before. */
    synchronized boolean succeeded() {
        boolean recovered = failures >= FAILURES_MAX;
        failures = 0;
        reason = null;
        return recovered;
    }

    /**
     * Returns whether the source counts as not working from now on.
     *
     * @param unreachable whether there is no connection, so that further requests would fail, too
     */
    synchronized boolean failed(String why, boolean unreachable, long nowMs) {
        boolean worked = failures < FAILURES_MAX;
        failures = unreachable ? FAILURES_MAX : Math.min(failures + 1, FAILURES_MAX);
        reason = why;
        boolean ends = worked && failures == FAILURES_MAX;
        if (ends) {
            retryAtMs = nowMs + RETRY_MS;
        }
        return ends;
    }

    /** The latest failure, or null if the source has answered since. */
    synchronized @Nullable String reason() {
        return reason;
    }
}
