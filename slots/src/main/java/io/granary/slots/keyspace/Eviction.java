package io.granary.slots.keyspace;

import java.lang.foreign.MemorySegment;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Evicts keys to free memory. The order approximates the eviction policy. Each thread has its own instance, and these share nothing.
 *
 * <p>Exact LRU needs a linked list of all keys. Instead, the eviction samples a few keys for each key that it evicts ({@link KeySample}).
 * A pool keeps the best candidates of all samples. Redis's evict.c works in the same way, with the same scores: the time since the last
 * access, the inverse of the frequency, or the nearness of the expiry. Unlike Redis, this class samples for a batch of keys at once. It
 * skips a candidate that was used after the sample, or whose slot is busy. Only Granary has the {@link HitsScore}.
 *
 * <p>Keys that may be evicted can be rare among others. If the random samples have none, the search also goes through all tables. Only
 * this search can tell that there is no such key.
 */
public final class Eviction {

    private static final int BATCH = 16;

    /** A batch takes at most so many samples, which takes a fraction of a millisecond. */
    private static final int SAMPLES_MAX = 32;

    /** After so many blessed keys and no other one, the search ends if the limit may be exceeded for them. */
    private static final int BLESSED_TOLERATED = 40;

    /** After so many blessed keys and no other one, it ends in any case. */
    private static final int BLESSED_MAX = 50_000;

    private static final int MAX_FREQUENCY = 255;

    /** The few large keys have most of the memory, so a score with the size needs more samples to find them. */
    private static final int HITS_SAMPLES_FACTOR = 3;

    /**
     * How keys are chosen.
     *
     * @param samples the number of sampled keys for each evicted one
     * @param spareBytes how much more than necessary a batch may free, so that the next writes need no eviction
     */
    public record Settings(EvictionPolicy policy, int samples, int lfuDecayMinutes, long spareBytes) {}

    private final Keyspace keyspace;
    private final MemorySegment memory;
    private final int group;
    private final Settings settings;
    private final BooleanSupplier allowed;
    private final BooleanSupplier tolerant;
    private final KeySample sample;
    private final EvictionPool pool = new EvictionPool();
    private final RemovalLocks locks = new RemovalLocks();
    private final HitsScore hits = new HitsScore();
    private final int samplesPerKey;

    private @Nullable LongPredicate spared;

    /** The number of evictions for which the next batch takes samples. */
    private int batchKeys = BATCH;

    /** How many blessed keys the current search has found since its last eviction. */
    private int blessed;

    /** How often the search through all tables has reached their end since the last eviction. */
    private int ends;

    /** Whether the current batch has found a slot busy. */
    private boolean blocked;

    /**
     * Creates the eviction of one thread.
     *
     * @param group the number of the memory group whose keys are evicted, or {@link MemoryGroups#ANY}
     * @param allowed also called with a slot's lock held; returns false while no key may be evicted
     * @param tolerant whether the limit may stay exceeded if only blessed keys are left. Then the search for other keys is short, because
     *     each write repeats it
     */
    public Eviction(Keyspace keyspace, int group, Settings settings, BooleanSupplier allowed, BooleanSupplier tolerant) {
        this.keyspace = keyspace;
        this.group = group;
        this.settings = settings;
        this.allowed = allowed;
        this.tolerant = tolerant;
        memory = keyspace.memory().segment();
        sample = new KeySample(keyspace, settings.policy.onlyVolatile());
        samplesPerKey = settings.samples * (settings.policy.countsUses() ? HITS_SAMPLES_FACTOR : 1);
    }

    public Settings settings() {
        return settings;
    }

    /** Sets a test for the hashes of keys that must stay; null for none. */
    public void spare(@Nullable LongPredicate hashes) {
        spared = hashes;
    }

    /**
     * Evicts keys until a limit is no longer exceeded, or the time is over. Takes the locks that it needs; the caller must hold none.
     *
     * @param excess the number of bytes above the limit
     * @return false if the limit is exceeded and no (other) key may be evicted
     */
    public boolean makeRoom(LongSupplier excess, long nowMs, RandomGenerator random, BooleanSupplier outOfTime, RemovalLog log) {
        blessed = 0;
        for (long bytes = excess.getAsLong(); bytes > 0 && allowed.getAsBoolean(); bytes = excess.getAsLong()) {
            int blessedBefore = blessed;
            blocked = false;
            if (keyspace.isFreeing()) {
                // Memory of flushed or evicted keys is freed first, so that no other keys are evicted in its place.
                keyspace.freeFlushed();
            } else if (!hasKeys()) {
                return needsNoKey(excess);
            } else if (evictBatch(bytes + settings.spareBytes, nowMs, random, log) || evictNext(nowMs, log)) {
                blessed = 0;
                ends = 0;
            } else if (isExhausted()) {
                ends = 0;
                return needsNoKey(excess);
            } else if (blocked && blessed == blessedBefore) {
                return true;
            }
            // Among blessed keys the search must come to its end. Otherwise they could grow without a limit.
            if (blessed <= blessedBefore && outOfTime.getAsBoolean()) {
                return settings.policy != EvictionPolicy.NOEVICTION || needsNoKey(excess);
            }
        }
        return true;
    }

    /** Other threads may have made room by removing the last keys. */
    private boolean needsNoKey(LongSupplier excess) {
        return !allowed.getAsBoolean() || keyspace.isFreeing() || excess.getAsLong() <= 0;
    }

    /** Whether the latest batch has waited in vain for the lock of a slot. */
    public boolean isBlocked() {
        return blocked;
    }

    /** Whether the latest search without success has found blessed keys. */
    public boolean leftOnlyBlessed() {
        return blessed > 0;
    }

    private boolean hasKeys() {
        MemoryGroups groups = keyspace.groups();
        return settings.policy != EvictionPolicy.NOEVICTION
                && (group == MemoryGroups.ANY || (settings.policy.onlyVolatile() ? groups.expiring(group) : groups.keys(group)) > 0);
    }

    /** The first way through the tables may have begun after the only keys. */
    private boolean isExhausted() {
        return ends > 1 || blessed >= BLESSED_MAX || blessed >= BLESSED_TOLERATED && tolerant.getAsBoolean();
    }

    /** Evicts the best keys of some random samples. Returns whether it has evicted any. */
    private boolean evictBatch(long bytes, long nowMs, RandomGenerator random, RemovalLog log) {
        int keys = fillPool(nowMs, random);
        for (int rank = 0; rank < Math.min(keys, pool.size()); rank++) {
            lockOf(pool.place(rank)).prefetch();
        }
        long freed = 0;
        int evicted = 0;
        try {
            while (evicted < keys && freed < bytes && pool.size() > 0) {
                StripeLock lock = lockOf(pool.place(0));
                // if most keys share one lock, there is no way around it
                boolean waits = pool.size() == 1 || lockOf(pool.place(1)) == lock;
                long gain = take(lock, waits, log) ? evict(pool.place(0), pool.bestRecord(), pool.bestScore(), nowMs, log) : 0;
                pool.dropBest();
                freed += gain;
                evicted += gain > 0 ? 1 : 0;
            }
        } finally {
            locks.release(log);
        }
        // A few large values complete a batch. Its spare samples only improve an order by time. But if accesses count, they find each
        // new key before its second access, and keys that were popular once stay in its place.
        if (settings.policy.countsFrequency() || settings.policy.countsUses()) {
            batchKeys = freed >= bytes ? evicted : Math.min(batchKeys + 1, BATCH);
        }
        return freed > 0;
    }

    /** Samples keys for one batch. Returns the number of evictions for which these are enough. */
    private int fillPool(long nowMs, RandomGenerator random) {
        int seen = 0;
        int wanted = samplesPerKey * batchKeys;
        // a sample may be a little smaller than expected
        long enough = Math.max(1, wanted * 3L / 4);
        for (int taken = 0; taken < SAMPLES_MAX && seen < enough; taken++) {
            // the samples grow, because the keys of a group may be rare
            sample.takeRandom(wanted + taken * taken, nowMs, random);
            enough = Math.min(enough, sample.population() * samplesPerKey);
            for (int i = 0; i < sample.size(); i++) {
                if (MemoryGroups.covers(group, sample.header(i))) {
                    seen++;
                    if (settings.policy.countsUses()) {
                        hits.sampled(sample.bytes(sample.record(i), sample.header(i)));
                    }
                    pool.offer(sample.place(i), sample.record(i), score(sample.record(i), sample.header(i), nowMs));
                }
            }
        }
        return Math.clamp(seen / samplesPerKey, 1, BATCH);
    }

    /** Continues the search through all tables, and evicts the first key that it may. Returns whether it has found one. */
    private boolean evictNext(long nowMs, RemovalLog log) {
        try {
            for (int taken = 0; taken < SAMPLES_MAX && !isExhausted(); taken++) {
                ends += sample.takeNext() ? 0 : 1;
                for (int i = 0; i < sample.size(); i++) {
                    if (MemoryGroups.covers(group, sample.header(i)) && take(lockOf(sample.place(i)), true, log)
                            && evict(sample.place(i), sample.record(i), Long.MIN_VALUE, nowMs, log) > 0) {
                        return true;
                    }
                }
            }
            return false;
        } finally {
            locks.release(log);
        }
    }

    private StripeLock lockOf(long place) {
        return keyspace.lock(sample.slot(place));
    }

    /** A batch waits in vain only once. */
    private boolean take(StripeLock lock, boolean waits, RemovalLog log) {
        if (locks.take(lock, waits && !blocked, log)) {
            return true;
        }
        blocked |= waits;
        ends = 0;
        return false;
    }

    /** The eviction score of a record: the record with the highest score is evicted first. */
    private long score(long record, long header, long nowMs) {
        int clock = RecordLayout.clock(header);
        return switch (settings.policy) {
            case ALLKEYS_LRU, VOLATILE_LRU, ALLKEYS_LRM, VOLATILE_LRM -> AccessClock.idleMs(clock, nowMs);
            case ALLKEYS_LFU, VOLATILE_LFU -> MAX_FREQUENCY - AccessClock.lfuCounter(clock, nowMs, settings.lfuDecayMinutes);
            case ALLKEYS_HITS, VOLATILE_HITS -> hits.of(clock, sample.bytes(record, header), nowMs);
            case VOLATILE_TTL -> Long.MAX_VALUE - RecordLayout.expiry(memory, record, header);
            case ALLKEYS_RANDOM, VOLATILE_RANDOM, NOEVICTION -> 0;
        };
    }

    /** Evicts a candidate that still exists, has its score, and may be evicted. Returns its bytes, or 0. The lock of its slot is held. */
    private long evict(long place, long record, long score, long nowMs, RemovalLog log) {
        SlotStore store = sample.storeOf(place, record);
        if (store == null || !allowed.getAsBoolean() || score(record, store.header(record), nowMs) < score || !mayEvict(store, record)) {
            return 0;
        }
        long bytes = store.heap.capacity(record) + store.treeBytes(record);
        log.visit(store, record);
        store.evict(record, store.hash(record));
        return bytes;
    }

    /** Whether a key may be evicted. {@code allowed} says whether this node may evict any key at the moment. */
    private boolean mayEvict(SlotStore store, long record) {
        // While keys change their groups, a record may still count for this group although another policy already protects it.
        boolean leaves = group != MemoryGroups.ANY && keyspace.isRegrouping() && store.groupByName(record) != group;
        if (leaves || !MemoryGroups.covers(group, store.header(record)) || ReservedKeys.isNeverEvicted(store, record)
                || (spared != null && spared.test(store.hash(record)))) {
            return false;
        }
        if (store.notes().isBlessed(record)) {
            blessed++;
            return false;
        }
        return true;
    }
}
