package io.granary.node.network;

import io.granary.node.fault.NodeThreads;
import io.granary.node.system.Clock;
import io.netty.util.concurrent.EventExecutor;
import java.util.List;

/**
 * Measures how long a request waits for its event loop. An empty task stands in for the request: it also waits until the event loop has a
 * core, and has done its other work. So requests themselves are not timed, and the measurement costs nothing while it is not asked for.
 */
public final class WaitProbe {

    private final Clock clock;
    private final List<Probe> probes;

    public WaitProbe(EventLoops loops, Clock clock) {
        this.clock = clock;
        probes = loops.executors().stream().map(Probe::new).toList();
    }

    /** The longest wait that the last measurement has found at an event loop. Begins the next measurement. From any thread. */
    public synchronized long waitNanos() {
        long longest = 0;
        for (Probe probe : probes) {
            longest = Math.max(longest, probe.renew());
        }
        return longest;
    }

    /** The longest wait of the tasks of the last measurement that have not run yet; 0 if all have. From any thread. */
    long stillWaitsNanos() {
        return probes.stream().mapToLong(probe -> probe.waitedNanos == Probe.WAITING ? clock.nanos() - probe.sentNanos : 0).max().orElse(0);
    }

    private final class Probe implements Runnable {

        private static final long WAITING = -1;

        private final EventExecutor loop;
        private volatile long sentNanos;
        private volatile long waitedNanos;

        Probe(EventExecutor loop) {
            this.loop = loop;
        }

        /** Returns how long the task has waited, so far if it still waits. Otherwise the task is sent again. */
        long renew() {
            long waited = waitedNanos;
            if (waited == WAITING) {
                return clock.nanos() - sentNanos;
            }
            sentNanos = clock.nanos();
            waitedNanos = WAITING;
            NodeThreads.executeOrDrop(loop, this);
            return waited;
        }

        @Override
        public void run() {
            waitedNanos = clock.nanos() - sentNanos;
        }
    }
}
