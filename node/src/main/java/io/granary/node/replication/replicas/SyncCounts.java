package io.granary.node.replication.replicas;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/** Counts syncs and sent bytes since the start of the node or CONFIG RESETSTAT. */
public final class SyncCounts {

    private final LongAdder full = new LongAdder();
    private final LongAdder fullOfReplicas = new LongAdder();
    private final LongAdder partial = new LongAdder();
    private final LongAdder partialRefused = new LongAdder();
    private final LongAdder sentBytes = new LongAdder();
    private final LongAdder tooSlow = new LongAdder();
    private final LongAdder throttledNanos = new LongAdder();

    /** The number of requested full syncs. */
    public long full() {
        return full.sum();
    }

    /** As {@link #full}, without backups and other clients that only want a snapshot. */
    public long fullOfReplicas() {
        return fullOfReplicas.sum();
    }

    /** The number of partial syncs. */
    public long partial() {
        return partial.sum();
    }

    /** The number of refused partial syncs. */
    public long partialRefusals() {
        return partialRefused.sum();
    }

    /** The number of sent bytes, of snapshots and of the log. */
    public long sentBytes() {
        return sentBytes.sum();
    }

    /** How often a replica was disconnected because too many bytes waited for it. */
    public long tooSlowReplicas() {
        return tooSlow.sum();
    }

    /** For how long writes had to wait for replicas that were behind. */
    public long throttledMs() {
        return TimeUnit.NANOSECONDS.toMillis(throttledNanos.sum());
    }

    /** Sets all counts to zero. */
    public void reset() {
        full.reset();
        fullOfReplicas.reset();
        partial.reset();
        partialRefused.reset();
        sentBytes.reset();
        tooSlow.reset();
        throttledNanos.reset();
    }

    void fullBegun(ReplicaCapabilities terms) {
        full.increment();
        if (!terms.backup() && !terms.snapshotOnly()) {
            fullOfReplicas.increment();
        }
    }

    void partialBegun() {
        partial.increment();
    }

    void partialRefused() {
        partialRefused.increment();
    }

    void tooSlow() {
        tooSlow.increment();
    }

    void throttled(long nanos) {
        throttledNanos.add(nanos);
    }

    void sent(long bytes) {
        sentBytes.add(bytes);
    }
}
