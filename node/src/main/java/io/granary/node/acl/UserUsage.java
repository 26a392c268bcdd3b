package io.granary.node.acl;

import java.util.concurrent.atomic.LongAdder;

/** What the clients of one user have asked of this node. Event loops add to it once per batch of requests, and any thread may read it. */
public final class UserUsage {

    private final LongAdder requests = new LongAdder();
    private final LongAdder errors = new LongAdder();
    private final LongAdder nanos = new LongAdder();

    UserUsage() {}

    public void addBatch(long requestCount, long errorCount, long elapsedNanos) {
        requests.add(requestCount);
        addTime(elapsedNanos);
        if (errorCount > 0) {
            addErrors(errorCount);
        }
    }

    /** Adds error replies that are written after their batch. */
    public void addErrors(long count) {
        errors.add(count);
    }

    /** Adds the time of a request that has continued after its batch. */
    public void addTime(long elapsedNanos) {
        nanos.add(elapsedNanos);
    }

    public long requests() {
        return requests.sum();
    }

    public long errors() {
        return errors.sum();
    }

    public long nanos() {
        return nanos.sum();
    }
}
