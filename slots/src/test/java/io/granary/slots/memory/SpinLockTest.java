package io.granary.slots.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

class SpinLockTest {

    @Test
    void aWaiterParksAndKeepsItsInterrupt() throws Exception {
        SpinLock lock = new SpinLock();
        FutureTask<Boolean> interrupted = new FutureTask<>(() -> {
            Thread.currentThread().interrupt();
            lock.lock();
            return Thread.interrupted();
        });
        lock.lock();
        try {
            Thread waiter = Thread.ofPlatform().start(interrupted);
            long began = System.nanoTime();
            while (!lock.equals(LockSupport.getBlocker(waiter))) {
                assertThat(System.nanoTime() - began).as("until the waiter parks").isLessThan(TimeUnit.SECONDS.toNanos(30));
                Thread.onSpinWait();
            }
            assertThat(interrupted).isNotDone();
        } finally {
            lock.unlock();
        }
        assertThat(interrupted.get()).isTrue();
    }
}
