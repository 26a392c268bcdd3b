package io.granary.slots.keyspace;

import java.util.random.RandomGenerator;

/**
 * The keys of one memory group. Its keys may be rare among those of other groups, so random places would seldom have one. Instead, each
 * sample continues behind the last one and goes round all tables. A table is in the order of the keys' hashes, so neighbours are as good
 * a sample as keys at random places.
 */
final class KeysOfGroup implements EvictionSource {

    /** A search looks at some thousand keys at most, which takes a fraction of a millisecond. */
    private static final int BUCKETS_PER_SAMPLE = 256;

    private static final int BUCKETS_UNDER_ONE_LOCK = 32;

    private final Keyspace keyspace;
    private final int group;
    private boolean onlyExpiring;
    private int database;
    private int slot;
    private long position;

    /** How often the search has gone round without finding a key. */
    private int emptyRounds;

    private int bucketsLeft;
    private int keysLeft;

    KeysOfGroup(Keyspace keyspace, int group) {
        this.keyspace = keyspace;
        this.group = group;
    }

    @Override
    public void restart(boolean expiring) {
        onlyExpiring = expiring;
        emptyRounds = 0;
    }

    @Override
    public boolean hasKeys() {
        return (onlyExpiring ? keyspace.groups().expiring(group) : keyspace.groups().keys(group)) > 0;
    }

    /** While keys change their groups, a record may still count for this group although another policy already protects it. */
    @Override
    public boolean covers(SlotStore store, long record) {
        return store.group(record) == group && (!keyspace.isRegrouping() || store.groupByName(record) == group)
                && !ReservedKeys.contains(store, record);
    }

    @Override
    public Found sample(int count, RandomGenerator random, StoreVisitor visitor) {
        keysLeft = count;
        bucketsLeft = BUCKETS_PER_SAMPLE;
        while (keysLeft > 0) {
            // The first round may have begun behind the only keys. All keys may be in slots that are hidden.
            if (!hasKeys() || emptyRounds > 1) {
                emptyRounds = 0;
                return Found.NONE;
            }
            if (bucketsLeft <= 0) {
                return Found.NOT_YET;
            }
            bucketsLeft--;
            if (findSlot()) {
                look(visitor);
            }
        }
        return Found.SOME;
    }

    /** Goes on to the next slot with keys, unless the search is inside one. Returns false when a round is complete. */
    private boolean findSlot() {
        while (database < keyspace.databases()) {
            slot = position > 0 ? slot : keyspace.database(database).nextOccupied(slot, onlyExpiring);
            if (slot < keyspace.slots()) {
                return true;
            }
            database++;
            slot = 0;
        }
        database = 0;
        emptyRounds++;
        return false;
    }

    /** Looks at some buckets of the current slot. */
    private void look(StoreVisitor visitor) {
        StripeLock lock = keyspace.lock(slot);
        lock.lock();
        try {
            SlotStore store = keyspace.storeIfPresent(database, slot);
            if (store == null || keyspace.hides(slot)) {
                position = SlotTable.END;
            } else {
                for (int i = 0; i < BUCKETS_UNDER_ONE_LOCK && keysLeft > 0 && position < SlotTable.END; i++) {
                    bucketsLeft--;
                    show(store, store.table().bucketAt(position), visitor);
                    position = store.table().nextBucketFrom(position);
                }
            }
        } finally {
            lock.unlock();
        }
        if (position >= SlotTable.END) {
            position = 0;
            slot++;
        }
    }

    private void show(SlotStore store, long bucket, StoreVisitor visitor) {
        int bits = onlyExpiring ? Bucket.expiring(store.memory, bucket) : Bucket.taken(store.memory, bucket);
        for (; bits != 0; bits &= bits - 1) {
            long record = store.table().record(bucket, Integer.numberOfTrailingZeros(bits));
            if (covers(store, record)) {
                emptyRounds = 0;
                keysLeft--;
                visitor.visit(store, record);
            }
        }
    }
}
