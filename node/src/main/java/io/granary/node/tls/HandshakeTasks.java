package io.granary.node.tls;

import io.granary.node.fault.NodeThreads;
import java.util.concurrent.Executor;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The threads for the expensive parts of handshakes: signatures and the verification of certificates.
 *
 * <p>The handshakes that are most advanced go first. If thousands of clients connected at once and took turns, all handshakes
 * would end at the same late time, or time out shortly before. With this order the first clients are served at once, and the
 * last ones wait no longer than they would in any case.
 */
final class HandshakeTasks implements AutoCloseable {

    private final ThreadPoolExecutor threads;
    private final AtomicLong lastNumber = new AtomicLong();

    /** Creates the executor. Its threads start with the first task, and end after some time without tasks. */
    HandshakeTasks(int threadsMost, String name, NodeThreads source) {
        threads = source.pool(name, threadsMost, new PriorityBlockingQueue<>());
    }

    /** A task of a handshake. {@code done} is the number of earlier tasks of the same handshake. */
    private record Part(int done, long number, Runnable task) implements Runnable, Comparable<Part> {

        @Override
        public void run() {
            task.run();
        }

        @Override
        public int compareTo(Part other) {
            return done != other.done ? Integer.compare(other.done, done) : Long.compare(number, other.number);
        }
    }

    /** Returns an executor for the tasks of one handshake, which run one after the other. */
    Executor handshake() {
        return new Executor() {
            private int begun;

            @Override
            public void execute(Runnable task) {
                threads.execute(new Part(begun++, lastNumber.incrementAndGet(), task));
            }
        };
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
