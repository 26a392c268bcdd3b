package io.granary.node.replay;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Divides work between the event loop of a stream and other event loops. Each takes one part after the other. So the stream never waits for
 * an event loop that has not begun, and which may itself wait for a lock of the stream.
 */
public final class StreamWorkers {

    /** More would mostly wait for the serial part. */
    public static final int COUNT_MAX = 8;

    /** The last parts mostly end sooner than a parked thread wakes up. */
    private static final int SPINS = 1000;

    private final StreamWorker own;
    private final List<Assistant> assistants = new ArrayList<>();
    private volatile @Nullable Job job;

    /** @param own the worker of the stream's event loop, which alone calls the methods of this class */
    public StreamWorkers(StreamWorker own) {
        this.own = own;
    }

    public void add(Executor loop, StreamWorker worker) {
        assistants.add(new Assistant(loop, worker));
    }

    public int count() {
        return 1 + assistants.size();
    }

    StreamWorker own() {
        return own;
    }

    /** Runs all parts, and returns when they have ended. Then it throws the fault of a part, if there was one. */
    void run(int parts, ObjIntConsumer<StreamWorker> work) {
        Job begun = new Job(parts, work);
        job = begun;
        for (int i = 0; i < Math.min(parts - 1, assistants.size()); i++) {
            assistants.get(i).call();
        }
        begun.work(own);
        for (int spins = 0; begun.unfinished.get() > 0; spins++) {
            if (spins < SPINS) {
                Thread.onSpinWait();
            } else {
                LockSupport.park(this);
            }
        }
        job = null;
        if (begun.fault instanceof Error error) {
            throw error;
        }
        if (begun.fault instanceof RuntimeException fault) {
            throw fault;
        }
    }

    private static final class Job {

        private final Thread caller = Thread.currentThread();
        private final ObjIntConsumer<StreamWorker> work;
        private final AtomicInteger untaken;
        private final AtomicInteger unfinished;
        private volatile @Nullable Throwable fault;

        Job(int parts, ObjIntConsumer<StreamWorker> work) {
            this.work = work;
            untaken = new AtomicInteger(parts);
            unfinished = new AtomicInteger(parts);
        }

        void work(StreamWorker worker) {
            for (int part = untaken.decrementAndGet(); part >= 0; part = untaken.decrementAndGet()) {
                try {
                    work.accept(worker, part);
                } catch (RuntimeException | Error thrown) {
                    fault = thrown;
                }
                if (unfinished.decrementAndGet() == 0 && Thread.currentThread() != caller) {
                    LockSupport.unpark(caller);
                }
            }
        }
    }

    /** Another event loop, in whose queue at most one task waits. */
    private final class Assistant implements Runnable {

        private final Executor loop;
        private final StreamWorker worker;
        private volatile boolean called;

        Assistant(Executor loop, StreamWorker worker) {
            this.loop = loop;
            this.worker = worker;
        }

        void call() {
            if (!called) {
                called = true;
                try {
                    loop.execute(this);
                } catch (RejectedExecutionException _) {
                    // the node shuts down, and the other workers take the parts
                }
            }
        }

        @Override
        public void run() {
            called = false;
            Job current = job;
            if (current != null) {
                current.work(worker);
            }
        }
    }
}
