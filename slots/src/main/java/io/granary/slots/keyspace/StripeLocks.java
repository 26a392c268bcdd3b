package io.granary.slots.keyspace;

import java.util.BitSet;

/**
 * The locks of all slots. Each lock guards the slots of one stripe. A thread that needs several locks takes them in ascending
 * order of their stripes, unless it has the {@link LockingPermit}.
 */
final class StripeLocks {

    private final StripeLock[] locks;
    private final BitSet all = new BitSet();
    private final LockingPermit permit = new LockingPermit();

    /** @param count a power of two */
    StripeLocks(int count) {
        locks = new StripeLock[count];
        for (int i = 0; i < count; i++) {
            locks[i] = new StripeLock();
            all.set(i);
        }
    }

    int count() {
        return locks.length;
    }

    StripeLock stripe(int index) {
        return locks[index];
    }

    StripeLock ofSlot(int slot) {
        return locks[slot & (locks.length - 1)];
    }

    LockingPermit permit() {
        return permit;
    }

    void lockAll() {
        lock(all);
    }

    void unlockAll() {
        unlock(all);
    }

    /**
     * Takes the locks of some stripes. If a script holds one of them for long, this thread releases the others while it waits.
     *
     * @throws HeldLongException if a script holds one of the locks for long and this thread must not wait
     */
    void lock(BitSet stripes) {
        for (int busy = collect(stripes); busy >= 0; busy = collect(stripes)) {
            locks[busy].awaitEndOfHold();
        }
    }

    /** Takes the locks and returns -1. If a script holds one of them for long, this method takes none and returns its stripe. */
    private int collect(BitSet stripes) {
        boolean overtaken = false;
        int next = stripes.nextSetBit(0);
        while (next >= 0) {
            if (locks[next].lockSoon()) {
                next = stripes.nextSetBit(next + 1);
                continue;
            }
            if (locks[next].isHeldLong()) {
                unlock(stripes.get(0, next));
                break;
            }
            int awaited = permit.awaited();
            if (awaited >= 0 && awaited < next && stripes.get(awaited)) {
                permit.countOvertaken(overtaken ? 0 : 1);
                overtaken = true;
                unlock(stripes.get(0, next));
                awaitRelease(locks[next]);
                next = stripes.nextSetBit(0);
            }
        }
        if (overtaken) {
            permit.countOvertaken(-1);
        }
        return next;
    }

    private static void awaitRelease(StripeLock lock) {
        while (!lock.isHeldLong()) {
            if (lock.lockSoon()) {
                lock.unlock();
                return;
            }
        }
    }

    void unlock(BitSet stripes) {
        for (int i = stripes.nextSetBit(0); i >= 0; i = stripes.nextSetBit(i + 1)) {
            locks[i].unlock();
        }
    }

    /** Records that a script will hold the locks of this thread for long, until it releases them. */
    void holdLong(LongHold holder) {
        if (permit.lock().heldByCurrentThread()) {
            permit.lock().holdLong(holder);
        }
        for (StripeLock lock : locks) {
            if (lock.heldByCurrentThread()) {
                lock.holdLong(holder);
            }
        }
    }
}
