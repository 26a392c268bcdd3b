package io.granary.slots.keyspace;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.slots.memory.MemoryOptions;
import io.granary.slots.memory.NativeMemory;
import java.util.BitSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A script that does not end holds the lock of a stripe. */
@Timeout(60)
class LongHoldTest {

    private static final int HELD = 5;

    private final NativeMemory memory = NativeMemory.reserve(1L << 30, MemoryOptions.TEST);
    private final Keyspace keyspace = new Keyspace(memory, new KeyHash(1, 2), 1, true, 8);
    private final Script script = new Script();

    @AfterEach
    void close() {
        memory.close();
    }

    /** Lets no thread wait, unless told otherwise. */
    private static final class Script implements LongHold {

        private volatile boolean running = true;
        private volatile boolean othersWait;

        @Override
        public boolean isRunning() {
            return running;
        }

        @Override
        public void requirePatience() {
            if (!othersWait) {
                throw new HeldLongException("busy");
            }
        }
    }

    private static Throwable failureOn(Runnable task) throws InterruptedException {
        AtomicReference<Throwable> failure = new AtomicReference<>();
        Thread other = new Thread(() -> {
            try {
                task.run();
            } catch (HeldLongException | AssertionError e) {
                failure.set(e);
            }
        });
        other.start();
        other.join();
        return failure.get();
    }

    @Test
    void otherThreadsAreRefusedAndKeepNoOtherLock() throws InterruptedException {
        keyspace.stripe(HELD).lock();
        keyspace.holdLong(script);
        assertThat(failureOn(keyspace.stripe(HELD)::lock)).hasMessage("busy");
        assertThat(failureOn(keyspace::lockAll)).hasMessage("busy");
        assertThat(failureOn(() -> {
            for (int i = 0; i < keyspace.stripes(); i++) {
                assertThat(keyspace.stripe(i).tryLock()).isEqualTo(i != HELD);
            }
        })).isNull();
    }

    @Test
    void itsOwnThreadIsRefusedForOtherWork() {
        StripeLock lock = keyspace.stripe(HELD);
        lock.lock();
        keyspace.holdLong(script);
        lock.lock();
        lock.unlock();
        script.running = false;
        assertThat(lock.heldByCurrentThread()).isFalse();
        assertThat(lock.tryLock()).isFalse();
        assertThatThrownBy(lock::lock).isInstanceOf(HeldLongException.class);
        assertThatThrownBy(keyspace::lockAll).isInstanceOf(HeldLongException.class);
        script.running = true;
        lock.unlock();
        assertThat(lock.isHeldLong()).isFalse();
        keyspace.lockAll();
        keyspace.unlockAll();
    }

    @Test
    void aPatientThreadGetsAllLocksInTheEnd() throws InterruptedException {
        script.othersWait = true;
        keyspace.stripe(HELD).lock();
        keyspace.holdLong(script);
        CountDownLatch taken = new CountDownLatch(1);
        Thread other = new Thread(() -> {
            keyspace.lockAll();
            taken.countDown();
            keyspace.unlockAll();
        });
        other.start();
        BitSet before = new BitSet();
        before.set(0, HELD);
        // the thread that waits gives back what it has taken
        keyspace.lock(before);
        keyspace.unlock(before);
        assertThat(taken.getCount()).isEqualTo(1);
        keyspace.stripe(HELD).unlock();
        taken.await();
        other.join();
    }
}
