package io.granary.stress;

import static org.openjdk.jcstress.annotations.Expect.ACCEPTABLE;

import io.granary.slots.keyspace.StripeLock;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.openjdk.jcstress.annotations.Actor;
import org.openjdk.jcstress.annotations.Arbiter;
import org.openjdk.jcstress.annotations.JCStressTest;
import org.openjdk.jcstress.annotations.Outcome;
import org.openjdk.jcstress.annotations.State;
import org.openjdk.jcstress.infra.results.I_Result;

/** The lock of slots. Each outcome that is not listed fails. */
public final class StripeLockStress {

    @JCStressTest
    @State
    @Outcome(id = {"0", "2"}, expect = ACCEPTABLE, desc = "Only the last release frees the lock")
    @Outcome(id = "-1", expect = ACCEPTABLE, desc = "The event loop gives way")
    public static class Reentry {
        private final StripeLock lock = new StripeLock();
        private int count;

        @Actor
        public void holder() {
            lock.lock();
            lock.lock();
            count++;
            lock.unlock();
            count++;
            lock.unlock();
        }

        @Actor
        public void loop(I_Result result) {
            result.r1 = -1;
            lock.prefetch();
            if (lock.lockUnlessBusy()) {
                result.r1 = count;
                lock.unlock();
            }
        }
    }

    @JCStressTest
    @State
    @Outcome(id = {"0", "2"}, expect = ACCEPTABLE, desc = "A parked waiter gets the lock, even if the release misses it")
    public static class DescheduledHolder {
        private final StripeLock lock = new StripeLock();
        private int count;

        @Actor
        public void holder() {
            lock.lock();
            count++;
            LockSupport.parkNanos(50_000);
            count++;
            lock.unlock();
        }

        @Actor
        public void waiter(I_Result result) {
            lock.lock();
            result.r1 = count;
            lock.unlock();
        }
    }

    @JCStressTest
    @State
    @Outcome(id = "1", expect = ACCEPTABLE, desc = "A task runs once, at the latest with the check that its event loop makes later")
    public static class TaskAtRelease {
        private final StripeLock lock = new StripeLock();
        private final AtomicInteger runs = new AtomicInteger();

        @Actor
        public void holder() {
            lock.lock();
            lock.unlock();
        }

        @Actor
        public void loop() {
            lock.whenFree(runs::incrementAndGet);
            lock.runTasks();
        }

        @Arbiter
        public void later(I_Result result) {
            lock.runTasks();
            result.r1 = runs.get();
        }
    }
}
