package io.granary.slots.pathhash;

import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.tree.ScoreTree;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * The path hash in a record, as a command reads and changes it. The caller holds the slot's lock. The tree contains the entries as
 * members with the same score, which it orders by their bytes.
 */
final class PathHashValue {

    private final long record;
    private final ScoreTree tree;
    private final PathEntry entry = new PathEntry();

    PathHashValue(long record, ScoreTree tree) {
        this.record = record;
        this.tree = tree;
    }

    /** The path hash of a key for a command that only reads it, or null if the key does not exist. */
    static @Nullable PathHashValue toRead(SlotCall call) {
        return of(call, call.lookupRead(1));
    }

    /** The path hash of a key for a command that changes it, or null if the key does not exist. */
    static @Nullable PathHashValue toWrite(SlotCall call) {
        long record = call.lookupWrite(1);
        PathHashValue value = of(call, record);
        if (value != null) {
            call.store().keep(record);
        }
        return value;
    }

    private static @Nullable PathHashValue of(SlotCall call, long record) {
        if (!call.isPresent(record, ValueType.PATH_HASH)) {
            return null;
        }
        SlotStore store = call.store();
        ScoreTree tree = call.trees().sortedSet();
        tree.open(store, store.head(record));
        return new PathHashValue(record, tree);
    }

    /** Creates an empty path hash for a key that does not exist. The caller must add a field at once. */
    static PathHashValue create(SlotCall call) {
        SlotStore store = call.store();
        ScoreTree tree = call.trees().sortedSet();
        long head = tree.create(store);
        return new PathHashValue(
                call.attach(store, 1, head, Encoding.RAW.kind(ValueType.PATH_HASH), SlotCall.NO_EXPIRY), tree);
    }

    long record() {
        return record;
    }

    boolean isEmpty() {
        return tree.size() == 0;
    }

    /** The entry that was found last. */
    PathEntry entry() {
        return entry;
    }

    // -- search

    /** Finds the first entry that is not below a key; returns false if there is none. */
    boolean seek(PathKey key) {
        return show(tree.countBelow(key.bytes().segment(), 0, key.length(), false));
    }

    private boolean show(long rank) {
        if (rank >= tree.size()) {
            return false;
        }
        tree.at(rank);
        return read();
    }

    private boolean read() {
        return entry.read(tree.entry().memory(), tree.entry().memberOffset(), tree.entry().memberLength());
    }

    /** Finds the last entry that is below a key; returns false if there is none. */
    boolean seekBefore(PathKey key) {
        long rank = tree.countBelow(key.bytes().segment(), 0, key.length(), false);
        return rank > 0 && show(rank - 1);
    }

    /** Finds the first entry that begins with a key; returns false if there is none. */
    boolean find(PathKey key) {
        return seek(key) && entry.beginsWith(key);
    }

    /** Moves to the next entry if it begins with a key, too. */
    boolean next(PathKey key) {
        return tree.next() && read() && entry.beginsWith(key);
    }

    // -- changes

    /** Sets the value of a field. Returns whether the field is new. If there is no memory, nothing changes. */
    boolean set(PathKey field, MemorySegment value, long offset, int length) {
        long rank = tree.countBelow(field.bytes().segment(), 0, field.length(), false);
        boolean found = show(rank) && entry.beginsWith(field);
        try (NativeBytes added = new NativeBytes()) {
            added.append(field.bytes().segment(), 0, field.length());
            added.append(value, offset, length);
            if (found && entry.isEqual(added)) {
                return false;
            }
            tree.put(0, added.segment(), 0, (int) added.length());
            if (found) {
                replace(rank, added);
            }
        }
        return !found;
    }

    /** Removes the old entry of a field. It lies beside the new one, which is at {@code rank} or behind it. */
    private void replace(long rank, NativeBytes added) {
        show(rank);
        boolean addedFirst = entry.isEqual(added);
        try {
            tree.at(addedFirst ? rank + 1 : rank);
            tree.remove(1);
        } catch (MemoryExhaustedException e) {
            // the new entry lies in a leaf that was just changed, so its removal needs no memory
            tree.at(addedFirst ? rank : rank + 1);
            tree.remove(1);
            throw e;
        }
    }

    /**
     * Makes sure that the removal of all entries that begin with a key needs no memory. A command that removes several entries calls this
     * method first, because replicas could not repeat a part of the command.
     */
    void own(PathKey key) {
        for (boolean more = tree.head().isNoted() && find(key); more; more = next(key)) {
            tree.own();
        }
    }

    /** Removes all entries that begin with a key. Returns their number. */
    long remove(PathKey key) {
        long removed = 0;
        while (find(key)) {
            tree.remove(1);
            removed++;
        }
        return removed;
    }

    /** Reports that entries were removed. Deletes the key if there are no more. */
    void removed(SlotCall call, String event) {
        call.removed(record, isEmpty(), event);
    }
}
