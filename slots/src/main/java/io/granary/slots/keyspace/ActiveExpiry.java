package io.granary.slots.keyspace;

import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;

/**
 * Visits all keys with an expiry in turn, so that each expired key is removed in the end. {@link ExpirySearch} finds large amounts of them
 * sooner.
 *
 * <p>The search visits each store in the order of its table and continues where the last step stopped. It reads only records
 * whose expiry bit is set. A round samples some dozens of keys with an expiry, from as many slots as necessary. If more than a
 * tenth of them had expired, another round follows at once, because so many expired keys are worth the time. Otherwise the search
 * leaves the database until the next step. With the highest effort, the share is a hundredth. Redis's expire.c works in the same way.
 */
public final class ActiveExpiry {

    private static final int KEYS_PER_ROUND = 20;
    /** So many more keys for each step of the effort. */
    private static final int KEYS_PER_EFFORT = 5;
    private static final int BUCKETS_PER_ROUND = 4096;
    private static final int BUCKETS_UNDER_ONE_LOCK = 512;
    /** One percent less for each step of the effort. */
    private static final int ACCEPTED_PERCENT = 10;

    private final Keyspace keyspace;
    private final BooleanSupplier allowed;
    private final IntSupplier effort;
    private final ExpirySample sample = new ExpirySample();
    private final int[] nextSlot;
    private final long[] averageTtlMs;
    private int keysPerRound;

    /**
     * @param allowed called with a slot's lock held; returns false while expired keys of this slot must not be removed
     * @param effort {@code active-expire-effort}, from 1 to 10
     */
    public ActiveExpiry(Keyspace keyspace, BooleanSupplier allowed, IntSupplier effort) {
        this.keyspace = keyspace;
        this.allowed = allowed;
        this.effort = effort;
        this.nextSlot = new int[keyspace.databases()];
        this.averageTtlMs = new long[keyspace.databases()];
    }

    /** The share of expired keys that is not worth a longer search. */
    static int acceptedPercent(int effort) {
        return ACCEPTED_PERCENT + 1 - effort;
    }

    /** Whether any key has an expiry. */
    public boolean isNeeded() {
        for (int database = 0; database < keyspace.databases(); database++) {
            if (keyspace.database(database).expires()) {
                return true;
            }
        }
        return false;
    }

    /**
     * Continues where the last step stopped. Ends when few of the sampled keys have expired, or when {@code outOfTime} returns
     * true. Takes the locks of the slots itself, each for a short time. Only one thread at a time may call this method.
     *
     * @param visitor shown each record before it is removed
     * @return the number of keys removed
     */
    public int step(long nowMs, BooleanSupplier outOfTime, StoreVisitor visitor) {
        int removed = 0;
        int more = effort.getAsInt() - 1;
        keysPerRound = KEYS_PER_ROUND + more * KEYS_PER_EFFORT;
        for (int database = skipToExpiring(0); database < keyspace.databases(); database = skipToExpiring(database + 1)) {
            do {
                sample.clear();
                round(database, nowMs, visitor);
                removed += sample.expired;
                noteTtl(database);
            } while (sample.expired * 100 > sample.looked * acceptedPercent(more + 1) && !outOfTime.getAsBoolean());
        }
        return removed;
    }

    /**
     * The next database with keys to expire. The skipped ones have no average TTL any more. Inside {@link #step}, this loop over mostly
     * empty databases would make that method hot, and C2 would compile it twice with all of the removal inlined.
     */
    private int skipToExpiring(int from) {
        int database = from;
        while (database < keyspace.databases() && (!keyspace.database(database).expires() || keyspace.isCopy(database))) {
            averageTtlMs[database++] = 0;
        }
        return database;
    }

    /** Samples a few keys, from the next slot on. Visits each slot at most once. */
    private void round(int index, long nowMs, StoreVisitor visitor) {
        Database database = keyspace.database(index);
        int first = database.nextOccupied(nextSlot[index], true);
        boolean wrapped = first == database.slots();
        int slot = wrapped ? database.nextOccupied(0, true) : first;
        while (slot < database.slots() && sample.looked < keysPerRound && sample.buckets < BUCKETS_PER_ROUND) {
            expire(database.store(slot), nowMs, visitor);
            slot = database.nextOccupied(slot + 1, true);
            if (slot == database.slots() && !wrapped) {
                wrapped = true;
                slot = database.nextOccupied(0, true);
            }
            if (wrapped && slot >= first) {
                break;
            }
        }
        nextSlot[index] = slot == database.slots() ? 0 : slot;
    }

    private void expire(SlotStore store, long nowMs, StoreVisitor visitor) {
        StripeLock lock = keyspace.lock(store.slot());
        if (!lock.tryLockBriefly()) {
            // A long command runs in this slot. The event loop that expires keys must not wait for it, because it also serves
            // clients.
            return;
        }
        try {
            if (allowed.getAsBoolean() && !keyspace.hides(store.slot()) && !keyspace.isCopy(store.database())) {
                int budget = keysPerRound - sample.looked;
                store.expire(nowMs, budget, BUCKETS_UNDER_ONE_LOCK, sample, record -> visitor.visit(store, record));
            }
        } finally {
            lock.unlock();
        }
    }

    private void noteTtl(int database) {
        int alive = sample.looked - sample.expired;
        if (alive > 0) {
            long mean = sample.ttlSumMs / alive;
            long before = averageTtlMs[database];
            averageTtlMs[database] = before == 0 ? mean : before / 50 * 49 + mean / 50;
        } else if (keyspace.database(database).expiring() == 0) {
            averageTtlMs[database] = 0;
        }
    }

    /** The mean time to live of the keys that were sampled lately, in milliseconds; 0 if there were none. */
    public long averageTtlMs(int database) {
        return averageTtlMs[database];
    }
}
