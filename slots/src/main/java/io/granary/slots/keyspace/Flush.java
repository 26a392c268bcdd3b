package io.granary.slots.keyspace;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

/** Removes all keys of databases. Their records are freed later, in bounded steps ({@link Reclaimer}). */
final class Flush {

    private static final int STEPS_AT_ONCE = 64;

    private final Keyspace keyspace;
    private final Reclaimer reclaimer;
    private final List<IntConsumer> listeners = new CopyOnWriteArrayList<>();

    Flush(Keyspace keyspace, Reclaimer reclaimer) {
        this.keyspace = keyspace;
        this.reclaimer = reclaimer;
    }

    /** See {@link Keyspace#onFlush}. */
    void add(IntConsumer listener) {
        listeners.add(listener);
    }

    /**
     * Flushes a database, or all databases of its server. Returns the number of keys removed.
     *
     * @param nowMs if the keys may come back; else {@link DetachedTable#NOT_KEPT}
     */
    long run(int database, boolean all, long nowMs) {
        long removed = removeKeys(database, all, nowMs);
        int flushed = all ? allOfServer(database) : database;
        listeners.forEach(told -> told.accept(flushed));
        // If the caller holds locks, the memory is freed later, so that other threads do not wait for it.
        if (!keyspace.lock(keyspace.numbers().homeSlot(database)).heldByCurrentThread()) {
            freeSome();
        }
        return removed;
    }

    /** The number that tells the listeners about a flush of all databases of this database's server. */
    private int allOfServer(int database) {
        int server = keyspace.numbers().standaloneServer(database);
        return server < 0 ? Keyspace.ALL : StandaloneDatabases.allOfServer(server);
    }

    /**
     * Removes the keys of a database, or of all databases of its server. If one lock guards all of them, this thread holds it meanwhile,
     * so that no client sees one database empty and the next one still full.
     */
    private long removeKeys(int database, boolean all, long nowMs) {
        if (keyspace.numbers().areDistributed(database)) {
            return removeFrom(database, all, nowMs);
        }
        StripeLock lock = keyspace.lock(keyspace.numbers().homeSlot(database));
        lock.lock();
        try {
            return removeFrom(database, all, nowMs);
        } finally {
            lock.unlock();
        }
    }

    private long removeFrom(int database, boolean all, long nowMs) {
        IntStream emptied = all ? keyspace.numbers().atServer(database) : IntStream.of(database);
        return emptied.mapToLong(each -> removeKeys(keyspace.database(each), nowMs)).sum();
    }

    private long removeKeys(Database database, long nowMs) {
        if (IntStream.range(0, keyspace.stripes()).allMatch(stripe -> keyspace.stripe(stripe).heldByCurrentThread())) {
            // much faster than slot by slot
            database.terms.clear();
        }
        database.flushes.incrementAndGet();
        long removed = 0;
        for (int slot = 0; (slot = database.nextOccupied(slot, false)) < keyspace.slots(); slot++) {
            StripeLock lock = keyspace.lock(slot);
            lock.lock();
            try {
                removed += database.store(slot).clear(nowMs);
            } finally {
                lock.unlock();
            }
        }
        return removed;
    }

    /** Frees a part of the flushed memory. The caller holds no lock. */
    void freeSome() {
        boolean more = true;
        for (int i = 0; i < STEPS_AT_ONCE && more; i++) {
            more = reclaimer.step();
        }
    }
}
