package io.granary.slots.keyspace;

/**
 * A second set of databases that can replace the databases of a keyspace. Only the threads that fill it can see it.
 *
 * <p>Its records lie in the keyspace's memory and count as used memory. No lock guards them, because only one thread uses each slot.
 * Expiry, eviction, scans and snapshots ignore them.
 */
public final class Shadow {

    private final Keyspace keyspace;
    private final Database[] databases;
    private final int groupsVersion;

    /**
     * The tables that are being moved. The thread that fills them also moves them when they grow, until the databases are in use.
     */
    private final Reclaimer reclaimer;

    Shadow(Keyspace keyspace, int groupsVersion, Database... databases) {
        this.keyspace = keyspace;
        this.reclaimer = new Reclaimer(keyspace.stats());
        this.groupsVersion = groupsVersion;
        this.databases = databases;
        for (Database database : databases) {
            database.reclaimer = reclaimer;
        }
    }

    /** The version of the memory groups that the first keys belong to ({@link MemoryGroups#version}). */
    int groupsVersion() {
        return groupsVersion;
    }

    /** The store of a slot. It is created on first use. */
    public SlotStore store(int database, int slot) {
        return databases[database].store(slot);
    }

    Database database(int index) {
        return databases[index];
    }

    /** Visits every record with its store, one database after the other. */
    public void forEach(StoreVisitor visitor) {
        for (Database database : databases) {
            for (int slot = 0; (slot = database.nextOccupied(slot, false)) < database.slots(); slot++) {
                SlotStore store = database.store(slot);
                long cursor = 0;
                do {
                    cursor = store.table().scan(cursor, Integer.MAX_VALUE, record -> visitor.visit(store, record));
                } while (cursor != 0);
            }
        }
    }

    /** Removes all keys; {@link Keyspace#reclaim} frees them step by step. The shadow must not be filled any more. */
    public void discard() {
        for (Database database : databases) {
            keyspace.discard(database);
        }
    }

    /** Returns the databases for use in the keyspace. The keyspace's reclaimer continues to move their tables. */
    Database[] takeOver(Reclaimer other) {
        for (SlotStore moving = reclaimer.moving(); moving != null; moving = reclaimer.moving()) {
            reclaimer.moved(moving);
            if (moving.table().isMoving()) {
                other.moveStarted(moving);
            }
        }
        Database[] taken = databases.clone();
        for (Database database : taken) {
            database.reclaimer = other;
        }
        return taken;
    }
}
