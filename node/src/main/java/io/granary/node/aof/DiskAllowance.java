package io.granary.node.aof;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * How far the incremental files may grow before further changes have to wait: for the next measurement of the free space, or for the end of
 * a rewrite that needs the rest of it. The last write may exceed this by one request. For any thread.
 */
final class DiskAllowance {

    private final AtomicLong appendedBytes = new AtomicLong();
    private final AtomicReference<@Nullable Share> share = new AtomicReference<>();
    private volatile long pauseBytes = Long.MAX_VALUE;

    /** What the files may take during one rewrite. */
    final class Share {

        private final long fromBytes = appendedBytes();
        private final long bytes;

        private Share(long bytes) {
            this.bytes = bytes;
        }

        private long restBytes() {
            return bytes - (appendedBytes() - fromBytes);
        }

        boolean isExceeded() {
            return restBytes() < 0;
        }

        /** Removes this limit, unless that of a later rewrite has replaced it. */
        void end() {
            share.compareAndSet(this, null);
        }
    }

    /** The bytes that were written to all files so far. */
    long appendedBytes() {
        return appendedBytes.get();
    }

    void appended(long bytes) {
        appendedBytes.addAndGet(bytes);
    }

    /** Lets changes wait once {@link #appendedBytes} has passed this value, until the next call. */
    void pauseAfter(long bytes) {
        pauseBytes = bytes;
    }

    /** Lets changes wait after so many further bytes, until the result ends. */
    Share limit(long bytes) {
        Share next = new Share(bytes);
        share.set(next);
        return next;
    }

    /** Negative if changes have to wait. */
    long restBytes() {
        Share ofRewrite = share.get();
        return Math.min(pauseBytes - appendedBytes(), ofRewrite == null ? Long.MAX_VALUE : ofRewrite.restBytes());
    }
}
