package io.granary.node.condition;

import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StripeLock;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Queue;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The keys to which clients of a writable replica have given an expiry. The primary does not know of them and never sends their
 * deletion. So the replica deletes these keys itself, and no others (Redis: {@code expireSlaveKeys} in expire.c).
 *
 * <p>The replica remembers the names of the keys. If the primary changes or removes the expiry of such a key, the primary's
 * change applies. The replica forgets all names when it becomes a primary or finishes a full sync. The names are on the heap,
 * and their size is limited. Beyond the limit an expired key stays until it is overwritten or deleted. Clients do not see it,
 * like every expired key.
 */
public final class ReplicaExpiries {

    private static final long BYTES_MAX = 16 << 20;
    /** The approximate memory for a name beside its bytes. */
    private static final long BYTES_EACH = 144;

    private final Keyspace keyspace;
    private final NodeCondition condition;
    private final Set<Name> known = new HashSet<>();
    private final Queue<Name> round = new ArrayDeque<>();
    private long bytes;
    private int era;

    private record Name(int database, int slot, byte[] key) {

        long bytes() {
            return key.length + BYTES_EACH;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Name name && database == name.database && Arrays.equals(key, name.key);
        }

        @Override
        public int hashCode() {
            return Arrays.hashCode(key) + database;
        }
    }

    public ReplicaExpiries(Keyspace keyspace, NodeCondition condition) {
        this.keyspace = keyspace;
        this.condition = condition;
    }

    /** Reports that a client has changed a record of this replica. The lock of the slot is held. */
    public void changed(SlotStore store, byte[] key) {
        long record = store.find(key);
        if (record != SlotStore.NONE && store.expiry(record) >= 0) {
            remember(new Name(store.database(), store.slot(), key));
        }
    }

    private synchronized void remember(Name name) {
        forgetOldEra();
        if (bytes + name.bytes() <= BYTES_MAX && known.add(name)) {
            round.add(name);
            bytes += name.bytes();
        }
    }

    private void forgetOldEra() {
        if (era != condition.dataEra()) {
            era = condition.dataEra();
            known.clear();
            round.clear();
            bytes = 0;
        }
    }

    /** How many keys are remembered. */
    public synchronized int size() {
        forgetOldEra();
        return known.size();
    }

    /**
     * Deletes expired keys until {@code outOfTime} returns true. It checks each key at most once, and takes the locks of the
     * slots itself. One thread at a time.
     */
    public void step(long nowMs, BooleanSupplier outOfTime) {
        for (int left = size(); left > 0 && !outOfTime.getAsBoolean(); left--) {
            Name name = next();
            if (name == null) {
                return;
            }
            StripeLock lock = keyspace.lock(name.slot());
            lock.lock();
            try {
                settle(name, awaits(name, nowMs));
            } finally {
                lock.unlock();
            }
        }
    }

    private synchronized @Nullable Name next() {
        forgetOldEra();
        return round.poll();
    }

    /**
     * Deletes the key if it has expired. Returns true if it has to be checked again later. The lock of the slot is held, so
     * {@link NodeCondition#dataEra} cannot change.
     */
    private boolean awaits(Name name, long nowMs) {
        SlotStore store = keyspace.storeIfPresent(name.database(), name.slot());
        if (store == null || !remembers(name)) {
            return false;
        }
        long record = store.find(name.key());
        if (record == SlotStore.NONE || store.expiry(record) < 0) {
            return false;
        }
        if (store.expiry(record) >= nowMs || condition.paused()) {
            return true;
        }
        store.expireNow(record, store.hash(record));
        return false;
    }

    private synchronized boolean remembers(Name name) {
        forgetOldEra();
        return known.contains(name);
    }

    private synchronized void settle(Name name, boolean awaits) {
        if (awaits && known.contains(name)) {
            round.add(name);
        } else if (known.remove(name)) {
            bytes -= name.bytes();
        }
    }
}
