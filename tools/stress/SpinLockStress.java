package io.granary.stress;

import static org.openjdk.jcstress.annotations.Expect.ACCEPTABLE;

import io.granary.slots.memory.Heap;
import io.granary.slots.memory.MemoryOptions;
import io.granary.slots.memory.NativeMemory;
import io.granary.slots.memory.SpinLock;
import java.util.concurrent.locks.LockSupport;
import org.openjdk.jcstress.annotations.Actor;
import org.openjdk.jcstress.annotations.Arbiter;
import org.openjdk.jcstress.annotations.JCStressTest;
import org.openjdk.jcstress.annotations.Outcome;
import org.openjdk.jcstress.annotations.State;
import org.openjdk.jcstress.infra.results.II_Result;
import org.openjdk.jcstress.infra.results.I_Result;

/** The spin lock, alone and in a heap. Each outcome that is not listed fails. */
public final class SpinLockStress {

    private static final NativeMemory MEMORY = NativeMemory.reserve(1L << 30, MemoryOptions.TEST);

    @JCStressTest
    @State
    @Outcome(id = {"1, 2", "2, 1"}, expect = ACCEPTABLE, desc = "The second holder sees the write of the first")
    public static class Exclusion {
        private final SpinLock lock = new SpinLock();
        private int count;

        @Actor
        public void first(II_Result result) {
            lock.lock();
            result.r1 = ++count;
            lock.unlock();
        }

        @Actor
        public void second(II_Result result) {
            lock.lock();
            result.r2 = ++count;
            lock.unlock();
        }
    }

    @JCStressTest
    @State
    @Outcome(id = {"0", "2"}, expect = ACCEPTABLE, desc = "A waiter that may have parked sees all writes or none")
    public static class DescheduledHolder {
        private final SpinLock lock = new SpinLock();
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
    @Outcome(id = "1, 128", expect = ACCEPTABLE, desc = "Different cells, counted exactly, although a slab may become empty meanwhile")
    public static class Allocation {
        private final Heap heap = new Heap(MEMORY);
        private long one;
        private long other;

        @Actor
        public void first() {
            heap.free(heap.allocate(64));
            one = heap.allocate(64);
        }

        @Actor
        public void second() {
            other = heap.allocate(64);
        }

        @Arbiter
        public void check(II_Result result) {
            result.r1 = one != other ? 1 : 0;
            result.r2 = (int) heap.usedBytes();
            heap.free(one);
            heap.free(other);
        }
    }
}
