package io.granary.slots.keyspace;

import io.granary.slots.SlotSet;
import io.granary.slots.compression.Dictionary;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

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

    /** The dictionaries that slots have had. A thread that fills a slot may still use the former one. */
    private final List<Dictionary> retained = new ArrayList<>();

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

    /**
     * A store in which a command builds a result for a slot, whose lock is held. Until the next call, it compresses as that slot does. So
     * a long list is never plain as a whole.
     */
    public SlotStore workbench(int slot) {
        databases[0].resultCompression = keyspace.compression();
        databases[0].resultSlot = slot;
        return store(0, keyspace.slotOfSameHeap(slot));
    }

    Database database(int index) {
        return databases[index];
    }

    /**
     * Sets the {@linkplain Compression state} of some slots, which at first are not compressed. The keyspace adopts the states with the
     * keys. Other threads may fill the slots meanwhile. Earlier keys keep their form until the keyspace's walk converts them.
     */
    public synchronized void compress(SlotSet slots, byte @Nullable [] content) {
        Dictionary dictionary = content == null ? null : keyspace.compression().acquire(content);
        if (dictionary != null) {
            retained.add(dictionary);
        }
        keyspace.compression().existing(slots).forEach(slot -> databases[0].dictionaries.set(slot, dictionary, isUsed(slot)));
    }

    /** Notes that the states are {@linkplain Compression#isLocal local}. */
    public void markStatesAsLocal() {
        databases[0].dictionaries.local = true;
    }

    private boolean isUsed(int slot) {
        for (int i = 0; i < databases.length; i = keyspace.numbers().nextAt(slot, i)) {
            if (databases[i].storeIfPresent(slot) != null) {
                return true;
            }
        }
        return false;
    }

    /** See {@link Compression#savedBytes}. */
    public long savedBytes() {
        return Stream.of(databases).mapToLong(Database::savedBytes).sum();
    }

    private synchronized void releaseDictionaries() {
        retained.forEach(dictionary -> keyspace.memory().dictionaries().release(dictionary.number()));
        retained.clear();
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
                store.endOwnViews();
            }
        }
    }

    /** Removes all keys; {@link Keyspace#reclaim} frees them step by step. The shadow must not be filled any more. */
    public void discard() {
        for (Database database : databases) {
            keyspace.discard(database);
        }
        databases[0].dictionaries.clear();
        releaseDictionaries();
    }

    /** Returns the databases for use in the keyspace. The keyspace's reclaimer continues to move their tables. */
    Database[] takeOver(Reclaimer other) {
        for (SlotStore moving = reclaimer.moving(); moving != null; moving = reclaimer.moving()) {
            reclaimer.moved(moving);
            if (moving.table().isMoving()) {
                other.moveStarted(moving);
            }
        }
        releaseDictionaries();
        Database[] taken = databases.clone();
        for (Database database : taken) {
            database.reclaimer = other;
        }
        return taken;
    }
}
