package io.granary.slots.keyspace;

import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Draws random keys of a database, for RANDOMKEY. Any thread may use it. */
public final class RandomKeys {

    /** After so many draws in vain, hidden slots are left out. */
    private static final int TRIES = 16;

    private final Keyspace keyspace;
    /** The weights of the latest draw from a database with many slots. */
    private volatile @Nullable SlotWeights weights;

    RandomKeys(Keyspace keyspace) {
        this.keyspace = keyspace;
    }

    /**
     * Shows a random record to the visitor, with the lock of its slot held. Each record has about the same probability. Returns
     * false if the database is empty.
     */
    public boolean visit(int database, RandomGenerator random, StoreVisitor visitor) {
        if (!keyspace.numbers().areDistributed(database)) {
            return visitInSlot(database, keyspace.numbers().homeSlot(database), random, visitor);
        }
        int tries = 0;
        for (Database keys = keyspace.database(database); keys.size() > 0; keys = keyspace.database(database)) {
            // Most keys may be hidden.
            SlotWeights slots = tries++ < TRIES ? weights(keys) : new SlotWeights(keys, keyspace::hides);
            if (slots.isEmpty()) {
                return false;
            }
            if (visitInSlot(database, slots.pick(random), random, visitor)) {
                return true;
            }
        }
        return false;
    }

    SlotWeights weights(Database database) {
        SlotWeights known = weights;
        if (known == null || !known.serve(database)) {
            known = new SlotWeights(database, _ -> false);
            weights = known;
        }
        return known;
    }

    private boolean visitInSlot(int database, int slot, RandomGenerator random, StoreVisitor visitor) {
        StripeLock lock = keyspace.lock(slot);
        lock.lock();
        try {
            SlotStore store = keyspace.storeIfPresent(database, slot);
            if (store == null || store.size() == 0 || keyspace.hides(database, slot)) {
                return false;
            }
            visitor.visit(store, store.table().random(random));
            return true;
        } finally {
            lock.unlock();
        }
    }
}
