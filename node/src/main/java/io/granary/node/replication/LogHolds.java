package io.granary.node.replication;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import java.util.function.LongSupplier;

/**
 * Holds back the tail of the replication log from one kind of reader, the replicas or the files, until the replies to pops have been sent.
 *
 * <p>A hold starts before its pop is appended, and {@link #end} reads the log's offset before the limit, so a reader that sees the pop also
 * sees the hold. Holds are removed in the order of their offsets, so the readers advance even if there is always an open hold. Any thread
 * may use this class, whatever locks it holds.
 */
public final class LogHolds {

    private final LongSupplier logEnd;
    @GuardedBy("this")
    private final ArrayDeque<Hold> holds = new ArrayDeque<>();
    /** The number of holds that have left the queue. */
    @GuardedBy("this")
    private long ended;
    private volatile long limit = Long.MAX_VALUE;
    private volatile Runnable onAdvance = () -> { };

    private static final class Hold {
        private final long offset;
        private boolean released;

        Hold(long offset) {
            this.offset = offset;
        }
    }

    LogHolds(LongSupplier logEnd) {
        this.logEnd = logEnd;
    }

    /** The offset up to which the readers may read. It is the end of a unit, and may be lower than an earlier result. */
    public long end() {
        long end = logEnd.getAsLong();
        return Math.min(end, limit);
    }

    boolean any() {
        return limit != Long.MAX_VALUE;
    }

    /** Sets the listener that wakes the readers. It must not block. */
    public void onAdvance(Runnable listener) {
        onAdvance = listener;
    }

    /** Holds back everything that is appended from now on, until the returned task runs. */
    synchronized Runnable hold() {
        Hold hold = new Hold(logEnd.getAsLong());
        holds.add(hold);
        limit = holds.getFirst().offset;
        return () -> {
            if (release(hold) && logEnd.getAsLong() != hold.offset) {
                onAdvance.run();
            }
        };
    }

    private synchronized boolean release(Hold hold) {
        hold.released = true;
        if (holds.peek() != hold) {
            return false;
        }
        while (!holds.isEmpty() && holds.getFirst().released) {
            holds.remove();
            ended++;
        }
        limit = holds.isEmpty() ? Long.MAX_VALUE : holds.getFirst().offset;
        notifyAll();
        return true;
    }

    /** Waits until the currently open holds are released. Must not be called on an event loop, or with the lock of a slot. */
    synchronized void await() throws InterruptedException {
        long last = ended + holds.size();
        while (ended < last) {
            wait();
        }
    }
}
