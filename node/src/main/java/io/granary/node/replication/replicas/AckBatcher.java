package io.granary.node.replication.replicas;

import io.granary.node.system.Clock;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Decides when REPLCONF GETACK is sent while replies to writes wait for the replicas ({@code cluster-write-quorum}). One request is in
 * flight at a time, and the log is sent with it. As in group commit, one round trip thus serves all clients that have written since the
 * previous request, and wakes each replica once.
 */
final class AckBatcher {

    /** If a request gets no reply within this time, the next one is sent. */
    private static final long TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final StreamRequests requests;
    private final Runnable send;
    private final Clock clock;
    private final AtomicBoolean inFlight = new AtomicBoolean();
    private volatile long sentNanos;
    /** The offset in the log at which the previous request ends. */
    private volatile long previousEnd;

    /** @param send sends the new bytes of the log to the replicas, followed by REPLCONF GETACK */
    AckBatcher(StreamRequests requests, Runnable send, Clock clock) {
        this.requests = requests;
        this.send = send;
        this.clock = clock;
    }

    /** Called when replies may have started to wait for the end of the log. Thread-safe. */
    void waiting() {
        boolean more = requests.askedOffset() < requests.offset();
        if (more && (inFlight.compareAndSet(false, true) || clock.nanos() - sentNanos > TIMEOUT_NANOS)) {
            sentNanos = clock.nanos();
            previousEnd = requests.askedOffset();
            send.run();
        }
    }

    /** Called when enough replicas have the log up to this offset. */
    void onCommit(long offset) {
        long requestEnd = requests.askedOffset();
        if (inFlight.get() && requestEnd != previousEnd && offset >= requestEnd) {
            inFlight.set(false);
            waiting();
        }
    }
}
