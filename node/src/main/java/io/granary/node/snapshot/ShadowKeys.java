package io.granary.node.snapshot;

import io.granary.modules.DataTypes;
import io.granary.persistence.rdb.MisplacedKeys;
import io.granary.persistence.rdb.RdbEntry;
import io.granary.persistence.rdb.RdbException;
import io.granary.slots.command.CollectionLimits;
import io.granary.slots.command.CommandException;
import io.granary.slots.keyspace.DamagedKeys;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.Shadow;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.GrowthWatch;
import io.granary.slots.memory.Layouts;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.concurrent.atomic.AtomicLongArray;

/** Stores the keys of an RDB in a second set of databases. Different threads may store keys of different slots. */
final class ShadowKeys implements KeyBatch.Taker {

    private final Keyspace keyspace;
    private final Shadow shadow;
    private final CollectionLimits limits;
    private final MisplacedKeys misplaced;
    private final SkippedValues skipped;
    /** The expected number of keys per slot, for each database. */
    private final AtomicLongArray expected;

    ShadowKeys(Keyspace keyspace, Shadow shadow, CollectionLimits limits, MisplacedKeys misplaced, SkippedValues skipped) {
        this.skipped = skipped;
        this.keyspace = keyspace;
        this.shadow = shadow;
        this.limits = limits;
        this.misplaced = misplaced;
        expected = new AtomicLongArray(keyspace.databases());
    }

    void expect(int database, long keysOfSlot) {
        expected.set(database, keysOfSlot);
    }

    @Override
    public void locate(LoadedKey key, MemorySegment memory) {
        key.store = shadow.store(key.database, key.slot);
        key.store.table().expect(expected.get(key.database));
        key.hash = keyspace.hash(memory, key.offset, key.length);
    }

    @Override
    public void take(LoadedKey key, MemorySegment memory) throws RdbException {
        int value = key.offset + key.length;
        int kind = DataTypes.KINDS.kindOf(key.type, key.form, memory, value, key.valueLength, limits);
        MemorySegment name = freeName(key, memory);
        try {
            complete(key, DataTypes.KINDS.insert(
                    key.store, name, key.offset, key.length, key.hash, memory, value, key.valueLength, kind, key.expiryMs));
        } catch (CommandException _) {
            removePart(key, name);
            skipped.add(key.database, DamagedKeys.shown(name, key.offset, key.length), damage(key), key.position);
        }
    }

    /** Stores a key that fits no batch, on the thread that reads the rest of its value. */
    void takeLarge(LoadedKey key, RdbEntry entry, GrowthWatch growth) throws IOException {
        locate(key, entry.key().segment());
        MemorySegment name = freeName(key, entry.key().segment());
        try {
            complete(key, ValueIntake.insert(
                    key.store, name, key.offset, key.length, key.hash, entry.value(), limits, key.expiryMs, growth::add));
        } catch (CommandException _) {
            removePart(key, name);
            throw RdbException.ofValue(damage(key), key.position);
        } catch (RdbException refusal) {
            removePart(key, name);
            throw refusal;
        }
    }

    private void complete(LoadedKey key, long stored) {
        long record = DataTypes.KINDS.of(key.type).applyLimits(key.store, stored, key.hash, limits);
        key.store.accessClock(record, key.accessClock);
        if (key.blessed) {
            key.store.notes().bless(record, true);
        }
        key.store.compress(record, key.hash);
    }

    private static String damage(LoadedKey key) {
        return "a " + key.type.text() + " is damaged";
    }

    /** Removes what was stored of a damaged value. */
    private static void removePart(LoadedKey key, MemorySegment name) {
        long record = key.store.find(name, key.offset, key.length, key.hash);
        if (record != SlotStore.NONE) {
            key.store.remove(record, key.hash);
        }
    }

    /** If an earlier key has the same name, renames the misplaced one of both. Returns the memory with the name of the new key. */
    private MemorySegment freeName(LoadedKey key, MemorySegment memory) throws RdbException {
        SlotStore store = key.store;
        long first = store.find(memory, key.offset, key.length, key.hash);
        if (first == SlotStore.NONE) {
            return memory;
        }
        if (!MisplacedKeys.isSuspect(key.type, key.expiryMs) || (isSuspect(store, first) && key.real)) {
            renameEarlier(key, first);
            return memory;
        }
        MemorySegment name = newName(store, first);
        key.offset = 0;
        key.length = (int) name.byteSize();
        key.hash = keyspace.hash(name, 0, key.length);
        return name;
    }

    /**
     * In a cluster the earlier key may have any type: up to release 0.3.0, a node has also stored the keys of a command over several slots
     * in slot 0, if the command came from an append-only file.
     */
    private void renameEarlier(LoadedKey key, long first) throws RdbException {
        SlotStore store = key.store;
        if (!isSuspect(store, first) && !keyspace.numbers().areDistributed(key.database)) {
            throw new RdbException(
                    "this RDB holds a key of database " + keyspace.numbers().forClients(key.database) + " twice", key.position);
        }
        MemorySegment name = newName(store, first);
        int length = (int) name.byteSize();
        long moved = store.move(store, first, name, 0, length, keyspace.hash(name, 0, length), store.expiry(first));
        store.accessClock(moved, store.accessClock(first));
        store.remove(first, key.hash);
    }

    private static boolean isSuspect(SlotStore store, long record) {
        return MisplacedKeys.isSuspect(ValueType.of(store.type(record)), store.expiry(record));
    }

    private MemorySegment newName(SlotStore store, long record) {
        byte[] name;
        do {
            name = misplaced.newName(store.key(record));
        } while (store.find(name) != SlotStore.NONE);
        return Layouts.nativeCopy(name).asSlice(0, name.length);
    }
}
