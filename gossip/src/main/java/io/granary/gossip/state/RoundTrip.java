package io.granary.gossip.state;

/**
 * The round-trip time of the bus to one node: the median of the last three samples.
 *
 * <p>A GC pause delays all pings in flight, but says nothing about the distance. A ping is therefore a sample only if it was sent after
 * the previous sample was taken. A pause then yields a single slow sample, which the median ignores. A lasting change counts from its
 * second sample on.
 */
public final class RoundTrip {

    /** Two times are similar if the longer one is at most twice the shorter one, plus this. */
    private static final long TOLERANCE_MS = 50;

    private long latestMs;
    private long previousMs;
    private long medianMs;
    private long sampledAtMs;

    /** Handles the reply to a ping that was sent at the given time. */
    public void onReply(long pingSentMs, long nowMs) {
        if (pingSentMs >= sampledAtMs) {
            long sampleMs = nowMs - pingSentMs;
            medianMs = Math.clamp(sampleMs, Math.min(latestMs, previousMs), Math.max(latestMs, previousMs));
            previousMs = latestMs;
            latestMs = sampleMs;
            sampledAtMs = nowMs;
        }
    }

    /** The estimate; 0 until there are two samples. */
    public long ms() {
        return medianMs;
    }

    /** Whether the latest sample contradicts the estimate. The next one shows whether it was an outlier. */
    public boolean isUncertain() {
        return Math.max(latestMs, medianMs) > 2 * Math.min(latestMs, medianMs) + TOLERANCE_MS;
    }
}
