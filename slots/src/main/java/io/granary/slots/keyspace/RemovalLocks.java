package io.granary.slots.keyspace;

/**
 * The locks that a thread keeps while it removes a few keys, so that their removals go to the log together. The thread releases all of
 * them before it waits for another one, and it never waits for a long command.
 */
final class RemovalLocks {

    private static final int LOCKS_MAX = 16;

    private final StripeLock[] held = new StripeLock[LOCKS_MAX];
    private int count;

    /**
     * Returns false if another thread holds the lock.
     *
     * @param waits whether the lock is worth a wait of a fraction of a millisecond
     */
    boolean take(StripeLock lock, boolean waits, RemovalLog log) {
        if (count > 0 && held[count - 1] == lock) {
            return true;
        }
        if (count == LOCKS_MAX) {
            release(log);
        }
        boolean taken = lock.tryLock();
        if (!taken && waits) {
            release(log);
            taken = lock.tryLockBriefly();
        }
        if (taken) {
            held[count++] = lock;
        }
        return taken;
    }

    void release(RemovalLog log) {
        try {
            log.flush();
        } finally {
            while (count > 0) {
                held[--count].unlock();
            }
        }
    }
}
