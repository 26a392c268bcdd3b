package io.granary.node.replication.replicas;

import java.util.concurrent.TimeUnit;

/**
 * How fast a replica applies the log while it has more work than it can do. The event loop of the replica's connection measures this
 * between acknowledgements. Any thread may read the result.
 */
final class ReplicaSpeed {

    private static final long SAMPLE_NANOS = TimeUnit.MILLISECONDS.toNanos(40);

    /** After this time without progress a replica is silent. Other servers acknowledge only once a second. */
    private static final long SILENT_NANOS = TimeUnit.MILLISECONDS.toNanos(1500);

    private long beganNanos;
    private long beganAt;
    /** The end of the log when the sample began; 0 if no bytes waited for the replica. */
    private long logEnd;
    private volatile long measuredNanos;
    private volatile double bytesPerNano;

    /** @param waiting whether the log has bytes that the socket has not taken */
    void advanced(long offset, long end, boolean waiting, long nowNanos) {
        long nanos = nowNanos - beganNanos;
        // a replica that has passed this point may have been idle, and could be faster
        if (offset < logEnd && nanos < SILENT_NANOS) {
            if (nanos < SAMPLE_NANOS) {
                return;
            }
            double sample = (double) (offset - beganAt) / nanos;
            double before = bytesPerNano(nowNanos);
            bytesPerNano = before == 0 ? sample : (before + sample) / 2;
            measuredNanos = nowNanos;
        }
        beganNanos = nowNanos;
        beganAt = offset;
        logEnd = waiting ? end : 0;
    }

    /** Returns 0 for a replica that keeps up or is silent. */
    double bytesPerNano(long nowNanos) {
        return nowNanos - measuredNanos < SILENT_NANOS ? bytesPerNano : 0;
    }
}
