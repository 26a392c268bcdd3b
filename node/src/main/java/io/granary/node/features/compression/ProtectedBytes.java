package io.granary.node.features.compression;

import io.granary.node.condition.GroupFigures;
import io.granary.node.condition.MemoryGuard;
import io.granary.slots.keyspace.EvictionPolicy;
import io.granary.slots.keyspace.HeldLongException;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.MemoryGroup;
import io.granary.slots.keyspace.MemoryGroups;
import io.granary.slots.keyspace.SlotStore;
import java.util.function.BooleanSupplier;

/** One scan that adds up the uncompressed size of the keys that the node may not evict. No counter has this size. */
final class ProtectedBytes {

    private static final int KEYS_PER_STEP = 256;

    private final Keyspace keyspace;
    private final EvictionPolicy policy;
    /** For the number of each memory group: the part of its keys that its reserve protects. */
    private final double[] reservedShares = new double[MemoryGroups.NUMBERS];
    private int database;
    private long cursor;
    private long bytes;

    ProtectedBytes(Keyspace keyspace, MemoryGuard memory) {
        this.keyspace = keyspace;
        policy = memory.policy();
        for (GroupFigures figures : memory.groups().figures()) {
            for (MemoryGroup group : keyspace.groups().defined()) {
                if (group.name().equals(figures.name())) {
                    reservedShares[keyspace.groups().numberOf(group)] = (double) figures.reserveBytes() / Math.max(1, figures.bytes());
                }
            }
        }
    }

    /** Continues the scan. Returns whether it is complete. */
    boolean advance(BooleanSupplier outOfTime) {
        try {
            while (database < keyspace.databases() && !outOfTime.getAsBoolean()) {
                cursor = keyspace.scanStored(database, cursor, KEYS_PER_STEP, this::add);
                database += cursor == 0 ? 1 : 0;
            }
        } catch (HeldLongException _) {
            // a script is busy; the next call repeats the step
        }
        return database == keyspace.databases();
    }

    private void add(SlotStore store, long record) {
        EvictionPolicy its = store.policy(record, policy);
        boolean kept = its == EvictionPolicy.NOEVICTION || (its.onlyVolatile() && store.expiry(record) < 0)
                || store.notes().isBlessed(record);
        int group = keyspace.groups().of(database, store.memory(), store.keyOffset(record), store.keyLength(record));
        bytes += (long) (store.plainMemoryUsage(record) * (kept ? 1 : Math.min(1, reservedShares[group])));
    }

    long bytes() {
        return bytes;
    }
}
