package io.granary.node.replication.replicas;

import java.util.concurrent.TimeUnit;

/**
 * The throughput at which a replica applies the log while it is saturated. The event loop of the replica's connection measures it between
 * acknowledgements. Any thread may read the result.
 */
final class ReplicaSpeed {

    private static final long SAMPLE_NANOS = TimeUnit.MILLISECONDS.toNanos(40);

    /** After this time without progress, a replica counts as stalled. Other servers acknowledge only once per second. */
    private static final long STALL_NANOS = TimeUnit.MILLISECONDS.toNanos(1500);

    private long sampleStartNanos;
    private long sampleStartOffset;
    /** The end of the log when the sample began; 0 if no bytes waited for the replica. */
    private long logEnd;
    private volatile long measuredNanos;
    private volatile double bytesPerNano;

    /** @param waiting whether the log has bytes that the socket has not accepted yet */
    void advanced(long offset, long end, boolean waiting, long nowNanos) {
        long nanos = nowNanos - sampleStartNanos;
        // a replica that has passed this point may have been idle, and could be faster
        if (offset < logEnd && nanos < STALL_NANOS) {
            if (nanos < SAMPLE_NANOS) {
                return;
            }
            double sample = (double) (offset - sampleStartOffset) / nanos;
            double before = bytesPerNano(nowNanos);
            bytesPerNano = before == 0 ? sample : (before + sample) / 2;
            measuredNanos = nowNanos;
        }
        sampleStartNanos = nowNanos;
        sampleStartOffset = offset;
        logEnd = waiting ? end : 0;
    }

    /** Returns 0 for a replica that keeps up or is stalled. */
    double bytesPerNano(long nowNanos) {
        return nowNanos - measuredNanos < STALL_NANOS ? bytesPerNano : 0;
    }
}
