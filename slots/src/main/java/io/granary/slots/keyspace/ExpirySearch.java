package io.granary.slots.keyspace;

import java.lang.foreign.MemorySegment;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import java.util.random.RandomGenerator;

/**
 * Removes expired keys while they hold much memory. Each thread has its own instance, and these share nothing.
 *
 * <p>The search takes random samples of the keys with an expiry ({@link KeySample}), so it does not matter how they are spread over the
 * slots. It keeps a balance in bytes: an expired key adds nine times its size, and a living key subtracts its size. The search goes on
 * while the balance is positive, that is, while expired keys hold more than a tenth of the sampled memory. So one large expired key pays
 * for a long search among small living ones. With the highest effort, the share is a hundredth.
 */
public final class ExpirySearch {

    /** A thorough search reads so many keys even if none has expired. That takes about a millisecond. */
    private static final int THOROUGH_KEYS = 16_384;

    private static final int USUAL_KEYS = KeySample.KEYS / 2;

    /** A search begins with so few keys if the searches before it have read {@link #THOROUGH_KEYS} in vain. */
    private static final int FEW_KEYS = KeySample.KEYS / 8;

    /** If the search has seen each key so often on average without a removal, it ends in any case. */
    private static final int VISITS_MAX = 8;

    /** A balance pays for at most so many keys in succession that have not expired. */
    private static final int PAID_KEYS_MAX = 4 * THOROUGH_KEYS;

    /** The balance holds the gain of at most so many samples. Otherwise a long search in vain would follow a mass expiry. */
    private static final int GAINS_MAX = 4;

    /** The size that a wide record or a tree has at least. The exact size cannot be read without the lock. */
    private static final long LARGE_BYTES = 4096;

    private final Keyspace keyspace;
    private final MemorySegment memory;
    private final BooleanSupplier allowed;
    private final IntSupplier effort;
    private final RandomGenerator random;
    private final RemovalLog log;
    private final KeySample sample;
    private final RemovalLocks locks = new RemovalLocks();

    /** By the number of the memory group: the balance, and how many keys the search has read since its last removal. */
    private final long[] balances = new long[MemoryGroups.NUMBERS];
    private final long[] readInVain = new long[MemoryGroups.NUMBERS];

    /** Whether the search has had to leave expired keys of the current sample because of a lock. */
    private boolean blocked;

    /**
     * Creates the search of one thread.
     *
     * @param allowed also called with a slot's lock held; returns false while expired keys must not be removed
     * @param effort {@code active-expire-effort}, from 1 to 10
     */
    public ExpirySearch(Keyspace keyspace, BooleanSupplier allowed, IntSupplier effort, RandomGenerator random, RemovalLog log) {
        this.keyspace = keyspace;
        this.allowed = allowed;
        this.effort = effort;
        this.random = random;
        this.log = log;
        memory = keyspace.memory().segment();
        sample = new KeySample(keyspace, true);
    }

    /**
     * Removes expired keys until few are left. Takes the locks that it needs; the caller must hold none.
     *
     * @param group the number of the memory group whose keys are removed, or {@link MemoryGroups#ANY}
     * @param thorough whether to search long enough for expired keys that are rare, but large
     * @param enough ends a search that has success
     */
    public ExpiryProgress run(int group, boolean thorough, long nowMs, BooleanSupplier enough) {
        if (thorough) {
            sample.favourLargeKeys(nowMs, random);
        }
        boolean glances = !thorough && group == MemoryGroups.ANY && readInVain[group] >= THOROUGH_KEYS;
        long left = thorough ? THOROUGH_KEYS : glances ? 1 : USUAL_KEYS;
        long living = 0;
        while (allowed.getAsBoolean() && (left > 0 || balances[group] > 0)) {
            sample.takeRandom(glances && left > 0 ? FEW_KEYS : KeySample.KEYS, nowMs, random);
            left -= sample.cost();
            boolean removed = removeExpired(group, nowMs);
            if (balances[group] > 0 && blocked && !removed) {
                return ExpiryProgress.BLOCKED;
            }
            if (removed && !freeRemoved(enough)) {
                return ExpiryProgress.UNFINISHED;
            }
            living = removed ? 0 : living + Math.max(1, sample.size());
            readInVain[group] = removed ? 0 : readInVain[group] + sample.cost();
            if (living > VISITS_MAX * sample.population() || (left <= 0 && readInVain[group] > PAID_KEYS_MAX)) {
                balances[group] = 0;
                break;
            }
            if (left <= 0 && balances[group] > 0 && enough.getAsBoolean()) {
                return ExpiryProgress.UNFINISHED;
            }
        }
        return ExpiryProgress.DONE;
    }

    /** Frees large values, which outlast their keys. Returns whether the search may go on. */
    private boolean freeRemoved(BooleanSupplier enough) {
        while (keyspace.isFreeing() && keyspace.freeFlushed()) {
            if (enough.getAsBoolean()) {
                return false;
            }
        }
        return true;
    }

    /** Removes the expired keys of the sample, and updates the balance. Returns whether it has removed any. */
    private boolean removeExpired(int group, long nowMs) {
        long living = 0;
        long removed = 0;
        long locked = 0;
        blocked = false;
        try {
            for (int i = 0; i < sample.size(); i++) {
                long header = sample.header(i);
                if (!MemoryGroups.covers(group, header)) {
                    continue;
                }
                if (!hasExpired(sample.record(i), header, nowMs)) {
                    living += leastBytes(header);
                } else if (take(i)) {
                    removed += remove(sample.place(i), sample.record(i), nowMs);
                } else {
                    locked += leastBytes(header);
                }
            }
        } finally {
            locks.release(log);
        }
        blocked = locked > 0;
        int percent = ActiveExpiry.acceptedPercent(effort.getAsInt());
        long gain = (removed + locked) * (100 - percent) / percent;
        balances[group] = Math.clamp(balances[group] + gain - living, 0, Math.max(balances[group], GAINS_MAX * gain));
        return removed > 0;
    }

    /** Waits only for a slot with several buckets in the sample, because there is no way around it. */
    private boolean take(int index) {
        int slot = sample.slot(sample.place(index));
        boolean waits = !blocked && slot == sample.slot(sample.place((index + Bucket.ENTRIES) % sample.size()));
        boolean taken = locks.take(keyspace.lock(slot), waits, log);
        blocked |= waits && !taken;
        return taken;
    }

    /** Removes a record that still exists and has expired. Returns its bytes, or 0. The lock of its slot is held. */
    private long remove(long place, long record, long nowMs) {
        SlotStore store = sample.storeOf(place, record);
        if (store == null || !allowed.getAsBoolean() || !hasExpired(record, store.header(record), nowMs)) {
            return 0;
        }
        long bytes = store.heap.capacity(record) + store.treeBytes(record);
        log.visit(store, record);
        store.expireNow(record, store.hash(record));
        // A crowded slot has the keys of one hash tag, which often expire together.
        if (store.expiring() > Bucket.ENTRIES + 2 * sample.population() / keyspace.slots()) {
            sample.revisit(place, random);
        }
        return bytes;
    }

    private boolean hasExpired(long record, long header, long nowMs) {
        long expiryMs = RecordLayout.expiry(memory, record, header);
        return expiryMs != RecordLayout.NO_EXPIRY && expiryMs < nowMs;
    }

    private static long leastBytes(long header) {
        return RecordLayout.isWide(header) || RecordLayout.isLarge(header) ? LARGE_BYTES : RecordLayout.narrowBytes(header);
    }
}
