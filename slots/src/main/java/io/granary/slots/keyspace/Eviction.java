package io.granary.slots.keyspace;

import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;

/**
 * Evicts keys to free memory. The order approximates the eviction policy.
 *
 * <p>Exact LRU needs a linked list of all keys. Instead, each eviction samples a few neighbouring keys at a random place of the
 * table. A pool keeps the best 16 candidates of all samples, and the best one is evicted. The worst candidate is the first in the
 * pool. The pool identifies a candidate by its record and its hash. If the table still contains this record under this hash, it
 * belongs to the same key, because two keys practically never have the same 64-bit hash. Redis's evict.c works in the same way,
 * with the same scores: the time since the last access, the inverse of the frequency, or the nearness of the expiry.
 */
public final class Eviction {

    private static final int POOL = 16;
    private static final int ROUNDS_BETWEEN_COUNTS = 64;
    /** After so many rounds there are only {@link ReservedKeys} and blessed keys. */
    private static final int ROUNDS_MAX = 10_000;
    /** After so many blessed keys and no other one, the search ends if the limit may be exceeded for them. */
    private static final int BLESSED_MAX = 40;
    private static final int MAX_FREQUENCY = 255;

    private final Keyspace keyspace;
    private final EvictionSource source;
    private final BooleanSupplier allowed;
    private final BooleanSupplier tolerant;
    private final ReentrantLock turn = new ReentrantLock();
    private final SlotStore[] stores = new SlotStore[POOL];
    private final long[] records = new long[POOL];
    private final long[] hashes = new long[POOL];
    private final long[] scores = new long[POOL];
    private int pooled;

    /** How many blessed keys the current search has found. */
    private int blessed;

    private volatile boolean leftOnlyBlessed;
    private volatile Settings settings = new Settings(EvictionPolicy.NOEVICTION, 5, 1);
    private Settings current = settings;

    private record Settings(EvictionPolicy policy, int samples, int lfuDecayMinutes) {}

    /**
     * @param allowed also called with a slot's lock held; returns false while no key may be evicted
     * @param tolerant whether the limit may stay exceeded if only blessed keys are left. Then the search for other keys is short, because
     *     each write repeats it
     */
    public Eviction(Keyspace keyspace, BooleanSupplier allowed, BooleanSupplier tolerant) {
        this(keyspace, new RandomKeys(keyspace), allowed, tolerant);
    }

    private Eviction(Keyspace keyspace, EvictionSource source, BooleanSupplier allowed, BooleanSupplier tolerant) {
        this.keyspace = keyspace;
        this.source = source;
        this.allowed = allowed;
        this.tolerant = tolerant;
    }

    /** Evicts only the keys of the memory group with this number. The other parameters are those of the constructor. */
    public static Eviction ofGroup(Keyspace keyspace, int group, BooleanSupplier allowed, BooleanSupplier tolerant) {
        return new Eviction(keyspace, new KeysOfGroup(keyspace, group), allowed, tolerant);
    }

    /** Sets the policy. It takes effect with the next call of {@link #makeRoom}. */
    public void configure(EvictionPolicy policy, int samples, int lfuDecayMinutes) {
        settings = new Settings(policy, samples, lfuDecayMinutes);
    }

    /** As the next method, until at most {@code limit} bytes are used. */
    public boolean makeRoom(
            long limit, long nowMs, RandomGenerator random, BooleanSupplier outOfTime, StoreVisitor visitor) {
        return makeRoom(() -> keyspace.usedMemory() > limit, nowMs, random, outOfTime, visitor);
    }

    /**
     * Evicts keys until a limit is no longer exceeded. Takes the locks that it needs; the caller must hold none. Only one thread
     * evicts at a time. Meanwhile the method returns true at once in other threads.
     *
     * @param outOfTime called after each step that has freed memory; true ends the eviction
     * @param visitor receives each record before it is removed
     * @return false if the limit is exceeded and no (other) key may be evicted
     */
    public boolean makeRoom(
            BooleanSupplier exceeded, long nowMs, RandomGenerator random, BooleanSupplier outOfTime, StoreVisitor visitor) {
        if (!exceeded.getAsBoolean() || !turn.tryLock()) {
            return true;
        }
        try {
            useSettings();
            boolean more = true;
            while (exceeded.getAsBoolean() && allowed.getAsBoolean()) {
                boolean gained = true;
                if (more || keyspace.isFreeingTrees()) {
                    // Memory of flushed or evicted keys is freed first, so that no other keys are evicted in its place.
                    more = keyspace.freeFlushed();
                    gained = more;
                } else if (evictOne(nowMs, random, visitor) == EvictionSource.Found.NONE) {
                    return !allowed.getAsBoolean();
                }
                // The time limit counts only after a step that freed memory. Otherwise the caller would wait for memory that
                // never becomes free.
                if (gained && outOfTime.getAsBoolean()) {
                    return true;
                }
            }
            return true;
        } finally {
            turn.unlock();
        }
    }

    /** Whether the latest search without success has found blessed keys. */
    public boolean leftOnlyBlessed() {
        return leftOnlyBlessed;
    }

    private void useSettings() {
        if (current != settings) {
            current = settings;
            source.restart(current.policy.onlyVolatile());
            clearPool();
        }
    }

    private void clearPool() {
        while (pooled > 0) {
            stores[--pooled] = null;
        }
    }

    /** Evicts a key. Returns {@link EvictionSource.Found#NOT_YET} if the search for one has to continue. */
    private EvictionSource.Found evictOne(long nowMs, RandomGenerator random, StoreVisitor visitor) {
        if (current.policy == EvictionPolicy.NOEVICTION) {
            leftOnlyBlessed = false;
            return EvictionSource.Found.NONE;
        }
        boolean anyone =
                current.policy == EvictionPolicy.ALLKEYS_RANDOM || current.policy == EvictionPolicy.VOLATILE_RANDOM;
        if (anyone) {
            clearPool();
        }
        EvictionSource.Found found = EvictionSource.Found.SOME;
        blessed = 0;
        for (int i = 0; found == EvictionSource.Found.SOME && allowed.getAsBoolean()
                && (i < ROUNDS_BETWEEN_COUNTS || i < ROUNDS_MAX && source.hasKeys())
                && (blessed < BLESSED_MAX || !tolerant.getAsBoolean()); i++) {
            found = source.sample(
                    anyone ? 1 : current.samples, random, (store, record) -> consider(store, record, nowMs));
            while (pooled > 0) {
                if (evictBest(visitor)) {
                    return EvictionSource.Found.SOME;
                }
            }
        }
        leftOnlyBlessed = blessed > 0;
        return found == EvictionSource.Found.SOME ? EvictionSource.Found.NONE : found;
    }

    /** The eviction score of a record: the record with the highest score is evicted first. */
    private long score(SlotStore store, long record, long nowMs) {
        return switch (current.policy) {
            case ALLKEYS_LRU, VOLATILE_LRU, ALLKEYS_LRM, VOLATILE_LRM -> AccessClock.idleMs(store.accessClock(record), nowMs);
            case ALLKEYS_LFU, VOLATILE_LFU -> MAX_FREQUENCY
                    - AccessClock.lfuCounter(store.accessClock(record), nowMs, current.lfuDecayMinutes);
            case VOLATILE_TTL -> Long.MAX_VALUE - store.expiry(record);
            case ALLKEYS_RANDOM, VOLATILE_RANDOM, NOEVICTION -> 0;
        };
    }

    /** Adds a candidate to the pool if the pool has room, or if the candidate is better than the worst one in the pool. */
    private void consider(SlotStore store, long record, long nowMs) {
        long score = score(store, record, nowMs);
        long hash = store.hash(record);
        for (int i = 0; i < pooled; i++) {
            if (stores[i] == store && hashes[i] == hash) {
                return;
            }
        }
        if (pooled == POOL) {
            if (score <= scores[0]) {
                return;
            }
            dropFromPool(0);
        }
        int at = pooled;
        while (at > 0 && scores[at - 1] > score) {
            move(at - 1, at);
            at--;
        }
        stores[at] = store;
        records[at] = record;
        hashes[at] = hash;
        scores[at] = score;
        pooled++;
    }

    private void dropFromPool(int index) {
        for (int i = index; i < pooled - 1; i++) {
            move(i + 1, i);
        }
        stores[--pooled] = null;
    }

    private void move(int from, int to) {
        stores[to] = stores[from];
        records[to] = records[from];
        hashes[to] = hashes[from];
        scores[to] = scores[from];
    }

    /**
     * Whether a key may be evicted. All rules for single keys are here. {@code allowed} says whether this node may evict any key at the
     * moment.
     */
    private boolean mayEvict(SlotStore store, long record) {
        if (keyspace.hides(store.slot()) || keyspace.isCopy(store.database()) || !source.covers(store, record) || ReservedKeys.contains(store, record)
                || current.policy.onlyVolatile() && store.expiry(record) == RecordLayout.NO_EXPIRY) {
            return false;
        }
        if (store.notes().isBlessed(record)) {
            blessed++;
            return false;
        }
        return true;
    }

    /** Removes the best candidate from the pool, and evicts its key if the key still exists and may be evicted. */
    private boolean evictBest(StoreVisitor visitor) {
        int best = pooled - 1;
        SlotStore store = stores[best];
        long record = records[best];
        long hash = hashes[best];
        dropFromPool(best);
        StripeLock lock = keyspace.lock(store.slot());
        lock.lock();
        try {
            if (!allowed.getAsBoolean() || !store.table().stillHolds(record, hash) || !mayEvict(store, record)) {
                return false;
            }
            visitor.visit(store, record);
            store.evict(record, hash);
            return true;
        } finally {
            lock.unlock();
        }
    }
}
