package io.granary.slots.keyspace;

import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.tree.TreeEvacuation;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * What is noted for single keys of a store, beside their records: keys that no policy evicts (BLESS), collections with a limit (LIMIT),
 * damaged values, and terms. The caller holds the slot's lock for every method unless it says otherwise.
 */
public final class NotedKeys {

    private static final long[] NO_TREES = {};

    private final SlotStore store;
    private @Nullable KeyNotes blessed;
    private @Nullable KeyNotes limits;
    private int countedBlessed;
    /** Whether {@link DamagedKeys} may have keys of this store. */
    private boolean anyDamaged;

    /** Whether {@link KeyTerms} may have keys of this store. */
    private boolean anyTerms;

    NotedKeys(SlotStore store) {
        this.store = store;
    }

    /** Whether the value in a record was found damaged. */
    public boolean isDamaged(long record) {
        return anyDamaged && store.database.damaged.contains(store.hash(record));
    }

    /** Notes that the value in a record is damaged, until it is removed or replaced. */
    public void markDamaged(long record) {
        store.hasHadNotes = true;
        anyDamaged = true;
        store.database.damaged.add(store, record);
    }

    /** Sets the {@linkplain KeyTerms terms} by which the key of a record is found, until its value is removed or replaced. */
    public void terms(long record, int[] terms) {
        if (anyTerms || terms.length > 0) {
            store.hasHadNotes = true;
            anyTerms = true;
            store.database.terms.set(store.heap(), store.slot(), store.hash(record), terms);
        }
    }

    private void forgetTerms(long hash) {
        if (anyTerms) {
            store.database.terms.remove(store.slot(), hash);
        }
    }

    private void forgetDamage(long hash) {
        if (anyDamaged) {
            store.database.damaged.remove(hash);
        }
    }

    private void forgetAllDamageAndTerms() {
        if (anyDamaged) {
            store.database.damaged.removeSlot(store.slot());
            anyDamaged = false;
        }
        if (anyTerms) {
            store.database.terms.removeSlot(store.slot());
            anyTerms = false;
        }
    }

    /** Whether no policy evicts the key of a record. */
    public boolean isBlessed(long record) {
        return blessed != null && blessed.get(store.hash(record)) != KeyNotes.NONE;
    }

    /** Sets whether the key of a record is protected from eviction. Returns whether this is a change. */
    public boolean bless(long record, boolean on) {
        if (isBlessed(record) == on) {
            return false;
        }
        store.keepWithoutValue(record);
        blessed().set(store.hash(record), on ? 1 : KeyNotes.NONE);
        countBlessed();
        return true;
    }

    /** Updates the sum of the database. */
    private void countBlessed() {
        int now = blessed == null ? 0 : blessed.size();
        store.database.totals().blessed.add((long) now - countedBlessed);
        countedBlessed = now;
    }

    /** Whether any collection has a limit. May be read without the lock. */
    public boolean hasLimits() {
        KeyNotes keys = limits;
        return keys != null && keys.size() > 0;
    }

    /** Whether the key with a hash has a limit. */
    public boolean isLimited(long hash) {
        return hasLimits() && limits != null && limits.get(hash) != KeyNotes.NONE;
    }

    /** The limit of the collection in a record, or null. */
    public @Nullable CollectionLimit limit(long record) {
        long number = limitNumber(record);
        return number == KeyNotes.NONE ? null : CollectionLimit.ofNumber(number);
    }

    /** The {@link CollectionLimit#number} of the limit of the collection in a record, or 0. */
    public long limitNumber(long record) {
        return hasLimits() && limits != null ? limits.get(store.hash(record)) : KeyNotes.NONE;
    }

    /** Sets the limit of the collection in a record, or removes it. */
    public void limit(long record, @Nullable CollectionLimit limit) {
        long number = limit == null ? KeyNotes.NONE : limit.number();
        if (limitNumber(record) != number) {
            store.keep(record);
            limits().set(store.hash(record), number);
        }
    }

    private KeyNotes limits() {
        KeyNotes keys = limits;
        if (keys == null) {
            store.hasHadNotes = true;
            keys = new KeyNotes(store);
            limits = keys;
        }
        return keys;
    }

    private KeyNotes blessed() {
        KeyNotes keys = blessed;
        if (keys == null) {
            store.hasHadNotes = true;
            keys = new KeyNotes(store);
            blessed = keys;
        }
        return keys;
    }

    /**
     * Prepares {@link #take}, so that it needs no memory. If there is none now, nothing changes. If the value cannot be stored
     * afterwards, {@link #release} must follow.
     *
     * @param hash the hash of the key that gets the notes
     */
    public void reserve(long hash, SlotStore from, long source) {
        if (from.notes().isBlessed(source)) {
            blessed().reserve(hash);
        }
        if (from.notes().limitNumber(source) != KeyNotes.NONE) {
            try {
                limits().reserve(hash);
            } catch (MemoryExhaustedException e) {
                release(hash);
                throw e;
            }
        }
    }

    /** Undoes {@link #reserve}. */
    public void release(long hash) {
        if (blessed != null) {
            blessed.release(hash);
            countBlessed();
        }
        if (limits != null) {
            limits.release(hash);
        }
    }

    /** Gives a key the notes of another one. */
    public void take(long record, SlotStore from, long source) {
        bless(record, from.notes().isBlessed(source));
        limit(record, from.notes().limit(source));
        release(store.hash(record));
        if (from.notes().isDamaged(source)) {
            markDamaged(record);
        }
        if (from.notes().anyTerms) {
            terms(record, from.database.terms.of(from.slot(), from.hash(source)));
            if (!from.database.terms.isComplete()) {
                store.database.terms.markIncomplete();
            }
        }
    }

    /** Another value has replaced that of a key. The key stays reserved, because {@link #take} may follow. */
    void replaced(long hash, boolean otherType) {
        forgetDamage(hash);
        forgetTerms(hash);
        if (otherType && limits != null) {
            limits.empty(hash);
        }
    }

    /** The key was removed. Strings have no terms, so their removal does not take the lock of the index. */
    void forget(long hash, boolean string) {
        forgetDamage(hash);
        if (!string) {
            forgetTerms(hash);
        }
        if (blessed != null) {
            blessed.set(hash, KeyNotes.NONE);
            countBlessed();
        }
        if (limits != null) {
            limits.set(hash, KeyNotes.NONE);
        }
    }

    /** Moves some cells of the protected keys for {@link Compaction}. Returns whether they are complete. */
    boolean moveBlessed(TreeEvacuation trees) {
        return blessed == null || blessed.move(trees);
    }

    /** As {@link #moveBlessed}, for the limits. */
    boolean moveLimits(TreeEvacuation trees) {
        return limits == null || limits.move(trees);
    }

    /** Hands over all notes, because a snapshot or an undo needs them after a flush. The caller has to free their {@link #trees}. */
    NotedKeys detach() {
        forgetAllDamageAndTerms();
        NotedKeys detached = new NotedKeys(store);
        detached.blessed = blessed;
        detached.limits = limits;
        blessed = null;
        limits = null;
        countBlessed();
        return detached;
    }

    /** The heads of the trees in which the notes are stored. */
    long[] trees() {
        return blessed == null && limits == null ? NO_TREES
                : LongStream.of(blessed == null ? SlotStore.NONE : blessed.head(), limits == null ? SlotStore.NONE : limits.head())
                        .filter(head -> head != SlotStore.NONE).toArray();
    }

    /** The store is empty. */
    void clear() {
        forgetAllDamageAndTerms();
        if (blessed != null) {
            blessed.clear();
            countBlessed();
        }
        if (limits != null) {
            limits.clear();
        }
    }
}
