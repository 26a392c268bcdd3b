package io.granary.slots.keyspace;

import io.granary.resp.Segments;
import io.granary.slots.compression.Dictionaries;
import io.granary.slots.memory.MappedMemory;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.memory.Reference;
import io.granary.slots.tree.RemovedTrees;
import io.granary.slots.tree.ValueHead;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * Creates, changes and removes the records of one store. Each change first shows the record to a running snapshot, and allocates
 * memory before it changes anything.
 */
abstract sealed class WritableRecords extends CompressedRecords permits SlotStore {
    /** The length of a value that a reference to a tree will replace. */
    public static final int REFERENCE_BYTES = Reference.BYTES;

    private static final long SLACK_LIMIT = 1 << 20;

    /** The longest value that moves in one step. */
    private static final long MOVED_BYTES_MAX = MappedMemory.STEP_BYTES;

    final SnapshotMarks marks;

    /** Whether the event {@code new} is published when a key is inserted. */
    private boolean announcing = true;

    WritableRecords(Database database, int slot, KeyHash keyHash, RemovedTrees removedTrees) {
        super(database, slot, keyHash, removedTrees);
        this.marks = new SnapshotMarks(database, slot, memory);
    }

    /** Shows a record to a snapshot, unless the snapshot has seen it already or the record was created after the cut. */
    abstract void show(SnapshotPart part, long record);

    /** Reports an event of a record to the listeners of key events. */
    abstract void tell(long record, String event);

    /** The earliest expiries of the fields of this store's hashes. */
    abstract FieldDeadlines fieldDeadlines();

    /** Removes all deadlines of fields, because the store is empty. */
    abstract void forgetFieldDeadlines();

    /** Called when a key was removed. */
    abstract void forgetNotes(long record, long hash);

    /** Called when a value that is no plain string was replaced. */
    abstract void replaced(long hash, boolean otherType);

    /** Whether a snapshot is running. */
    public final boolean isInSnapshot() {
        return database.snapshot != null;
    }

    /**
     * Shows a record that is about to change to the running snapshot, if there is one. A caller that writes to the bytes of a packed
     * value must also {@link #open} it; {@link #splice} and {@link #resize} do both.
     */
    public final void keep(long record) {
        keep(record, 0, Long.MAX_VALUE);
        if (dictionary() != null && isSequence(record)) {
            noteOpen(record, hash(record), savedBytes(record) > 0);
        }
    }

    /** As {@link #keep(long)}, for a change that overwrites no bytes of the value. It may remove the record. */
    public final void keepWithoutValue(long record) {
        keep(record, 0, 0);
    }

    /** As {@link #keep(long)}, for a change that overwrites only these bytes of the value. So a long string is not copied as a whole. */
    public final void keep(long record, long from, long count) {
        SnapshotPart part = database.snapshot;
        if (part != null) {
            if (marks.areWantedBy(part)) {
                show(part, record);
            }
            part.walk().keepBytes(record, from, count);
        }
    }

    // -- records

    /**
     * Inserts a record, or overwrites it, in place if the new value fits. The access clock of a new record is 0; an overwritten
     * record keeps its clock. The value may lie in another record, but not in the overwritten one.
     *
     * @param expiryMs unix time, or -1 for none
     */
    public long putString(
            MemorySegment key, long keyOffset, int keyLength, long hash,
            MemorySegment value, long valueOffset, long valueLength, int encoding, long expiryMs) {
        int kind = KindByte.of(ValueType.STRING.code, encoding);
        return put(key, keyOffset, keyLength, hash, value, valueOffset, valueLength, kind, expiryMs);
    }

    /**
     * As {@link #putString} for a value of any type.
     *
     * @param kind type and encoding, from {@link #kind} of another record or from {@link Encoding#kind}
     */
    public long put(
            MemorySegment key, long keyOffset, int keyLength, long hash,
            MemorySegment value, long valueOffset, long valueLength, int kind, long expiryMs) {
        long record = find(key, keyOffset, keyLength, hash);
        return record != SlotStore.NONE
                ? overwrite(record, hash, value, valueOffset, valueLength, kind, expiryMs)
                : insert(key, keyOffset, keyLength, hash, value, valueOffset, valueLength, kind, expiryMs);
    }

    /** As {@link #put}, for a key that is known to be absent. */
    public long insert(
            MemorySegment key, long keyOffset, int keyLength, long hash,
            MemorySegment value, long valueOffset, long valueLength, int kind, long expiryMs) {
        int prepared = prepare(key, keyOffset, keyLength, value, valueOffset, valueLength, kind, expiryMs);
        long record = insertBytes(key, keyOffset, keyLength, hash, prepared < 0 ? value : dictionaries().buffer(),
                prepared < 0 ? valueOffset : 0, prepared < 0 ? valueLength : prepared, kind, expiryMs);
        record = written(record, hash, prepared);
        if (announcing) {
            announce(record);
        }
        return record;
    }

    private long insertBytes(
            MemorySegment key, long keyOffset, int keyLength, long hash,
            MemorySegment value, long valueOffset, long valueLength, int kind, long expiryMs) {
        table.prepareToAdd();
        boolean wide = RecordLayout.isWide(keyLength, valueLength);
        boolean expires = expiryMs != RecordLayout.NO_EXPIRY;
        long head = RecordLayout.headBytes(wide, expires);
        int group = database.groups.of(database.index, key, keyOffset, keyLength);
        int room = RecordLayout.keyRoom(keyLength, valueLength);
        long record = heap.allocate(head + room + valueLength);
        RecordLayout.writeHead(memory, record, marks.ofNew(), group, kind, 0, keyLength, valueLength, expires, expiryMs);
        Segments.copy(key, keyOffset, memory, record + head, keyLength);
        Segments.copy(value, valueOffset, memory, record + head + room, valueLength);
        table.add(record, hash, expires);
        addBytes(heap.capacity(record));
        database.groups.added(slot, group, heap.capacity(record), expires);
        database.addToSize(slot, 1);
        if (ReservedKeys.isHidden(key, keyOffset, keyLength)) {
            database.addToInternal(slot, 1, ReservedKeys.isOfFollowing(key, keyOffset, keyLength));
        }
        database.kindChanged(slot, 0, kind);
        if (expires) {
            database.addToExpiring(slot, 1);
        }
        return record;
    }

    /** Publishes the event {@code new} of a key. */
    public void announce(long record) {
        tell(record, "new");
    }

    /**
     * Whether the event {@code new} is published as soon as a key is inserted. A command that has to publish another event first
     * turns this off, and turns it on again before it ends.
     */
    public void announcing(boolean on) {
        announcing = on;
    }

    /** Overwrites a record with a value of any type; it may move. Otherwise as {@link #put}. */
    public long overwrite(
            long record, long hash,
            MemorySegment value, long valueOffset, long valueLength, int kind, long expiryMs) {
        if (dictionary() == null) {
            return overwriteBytes(record, hash, value, valueOffset, valueLength, kind, expiryMs);
        }
        int prepared = prepare(memory, keyOffset(record), keyLength(record), value, valueOffset, valueLength, kind, expiryMs);
        long target = overwriteBytes(record, hash, prepared < 0 ? value : dictionaries().buffer(), prepared < 0 ? valueOffset : 0,
                prepared < 0 ? valueLength : prepared, kind, expiryMs);
        return written(target, hash, prepared);
    }

    private long overwriteBytes(long record, long hash, MemorySegment value, long valueOffset, long valueLength, int kind, long expiryMs) {
        long header = header(record);
        int before = RecordLayout.kind(header);
        long target = record;
        boolean plain = RecordLayout.isPlain(header);
        long tree = RecordLayout.isLarge(header) ? head(record) : SlotStore.NONE;
        if (plain && RecordLayout.valueLength(memory, record, header) == valueLength
                && (RecordLayout.hasExpiryRoom(header) == (expiryMs != RecordLayout.NO_EXPIRY) || RecordLayout.isWide(header))) {
            // The most common case by far: the record does not move, and only these words change.
            keep(record);
            database.kindChanged(slot, before, kind);
            RecordLayout.kind(memory, record, kind);
            if (RecordLayout.hasExpiryRoom(header)) {
                setExpiry(record, hash, expiryMs);
            }
        } else {
            keepWithoutValue(record);
            target = reshape(record, hash, 0, valueLength, kind, expiryMs, false);
            if (target == record) {
                keep(record);
            }
            header = header(target);
        }
        Segments.copy(value, valueOffset, memory, RecordLayout.valueOffset(memory, target, header), valueLength);
        if (tree != SlotStore.NONE) {
            discard(tree);
        }
        if (!plain || !KindByte.isString(before)) {
            replaced(hash, KindByte.type(before) != KindByte.type(kind));
        }
        return target;
    }

    /** Sets the expiry, or removes it if {@code expiryMs} is -1. The record may move. */
    public long setExpiry(long record, long hash, long expiryMs) {
        keepWithoutValue(record);
        long header = header(record);
        if (RecordLayout.hasExpiryRoom(header)) {
            noteExpiry(record, hash, expiry(record) != RecordLayout.NO_EXPIRY, expiryMs != RecordLayout.NO_EXPIRY);
            RecordLayout.expiry(memory, record, header, expiryMs);
            return record;
        }
        if (expiryMs == RecordLayout.NO_EXPIRY) {
            return record;
        }
        long length = RecordLayout.valueLength(memory, record, header);
        long moved = reshape(record, hash, length, length, RecordLayout.kind(header), expiryMs, false);
        if (RecordLayout.isLarge(header)) {
            RecordLayout.large(memory, moved);
        }
        return moved;
    }

    /** The head of a large value that the caller is about to change. */
    public long headToChange(long record) {
        keep(record);
        return head(record);
    }

    /**
     * Replaces a value with a tree that was created for this store. The record may move.
     *
     * @param encoding as {@link Encoding#code}
     */
    public long attach(long record, long hash, long head, int encoding) {
        keep(record);
        long header = header(record);
        long before = RecordLayout.isLarge(header) ? head(record) : SlotStore.NONE;
        int kind = KindByte.of(RecordLayout.type(header), encoding);
        long moved = reshape(record, hash, 0, REFERENCE_BYTES, kind, expiry(record), false);
        refer(moved, head);
        if (before != SlotStore.NONE) {
            discard(before);
        }
        noteOpen(moved, hash);
        return moved;
    }

    /**
     * Stores a tree that was created for this store under a key. Any old value of the key is replaced. If there is no memory, the
     * tree is freed. Otherwise as {@link #put}.
     */
    public long putTree(
            MemorySegment key, long keyOffset, int keyLength, long hash, long head, int kind, long expiryMs) {
        try {
            // First store a value as long as a reference. The reference to the tree can then replace it without allocating
            // memory.
            long record = put(key, keyOffset, keyLength, hash, memory, head, REFERENCE_BYTES, kind, expiryMs);
            if (Encoding.ofKind(kind).expires()) {
                fieldDeadlines().note(hash, new ValueHead(memory).at(head).earliestExpiryMs());
            }
            record = attach(record, hash, head, Encoding.ofKind(kind).code);
            treeArrived(record, hash);
            return record;
        } catch (MemoryExhaustedException e) {
            discard(head);
            throw e;
        }
    }

    /**
     * Gives a key the value of a record in another store, or in this one. The caller must then remove the old record: a large
     * value is not copied, but moved to the new record. So both stores must belong to the same slot, or one of them must be the
     * workbench of that slot. Otherwise as {@link #put}.
     */
    public long move(
            SlotStore from, long source, MemorySegment key, long keyOffset, int keyLength, long hash, long expiryMs) {
        int kind = from.kind(source);
        if (Encoding.ofKind(kind).expires()) {
            fieldDeadlines().note(hash, from.fieldDeadlines().deadlineOf(from.hash(source)));
        }
        if (!from.isLarge(source)) {
            return put(key, keyOffset, keyLength, hash,
                    memory, from.valueOffset(source), from.valueLength(source), kind, expiryMs);
        }
        from.keep(source);
        long head = from.head(source);
        // The value is as long as a reference, which then replaces it.
        long record = put(key, keyOffset, keyLength, hash, memory, head, REFERENCE_BYTES, kind, expiryMs);
        long bytes = from.treeBytes(source);
        long saved = from.savedBytes(source);
        from.forget(source);
        from.addBytes(-bytes);
        addBytes(bytes);
        from.addSavedBytes(-saved);
        addSavedBytes(saved);
        refer(record, head);
        treeArrived(record, hash);
        return record;
    }

    /** Whether a record of this slot is a long string that {@link #adopt} can give to a key of this length. */
    public boolean canAdopt(SlotStore from, long source, int keyLength) {
        long length = from.valueLength(source);
        return from.isString(source) && RecordLayout.isLong(length) && from.isInSnapshot() == isInSnapshot() && !from.isCompressed(source)
                && RecordLayout.keyRoom(keyLength, length) == RecordLayout.keyRoom(from.keyLength(source), length);
    }

    /**
     * Removes the key of a long string, and gives its cell to a record with an empty string of the same kind. Returns that record. The
     * caller has called {@link #keepWithoutValue} for both, so this needs no memory. A snapshot that still reads the string has a copy of
     * the old key.
     */
    public long adopt(long record, long hash, SlotStore from, long source, long sourceHash) {
        from.unlink(from.table.place(source, sourceHash), source, sourceHash);
        replace(record, hash, source, valueLength(source), true);
        from.table.settleAfterRemoval();
        noteOpen(source, hash);
        return source;
    }

    /**
     * Changes the length of a value. The value keeps its beginning, and new bytes are zeros. The record may move. A value that
     * grows again and again gets spare room, so that n bytes appended one by one are not copied n times. The caller must
     * {@link #keep(long, long, long) keep} old bytes before it overwrites them.
     */
    public long resize(long found, long hash, long newValueLength, int encoding) {
        long record = open(found, hash);
        long header = header(record);
        long oldLength = RecordLayout.valueLength(memory, record, header);
        long kept = Math.min(oldLength, newValueLength);
        keep(record, 0, kept < oldLength ? oldLength : 0);
        int kind = KindByte.of(RecordLayout.type(header), encoding);
        long moved = reshape(record, hash, kept, newValueLength, kind, expiry(record), newValueLength > oldLength);
        if (newValueLength > kept) {
            memory.asSlice(valueOffset(moved) + kept, newValueLength - kept).fill((byte) 0);
        }
        return moved;
    }

    /** Lengthens a string with zeros, which take no time and no memory of the system until they are overwritten. The record may move. */
    public long lengthen(long found, long hash, long newValueLength) {
        long record = open(found, hash);
        keepWithoutValue(record);
        long kept = valueLength(record);
        long moved = reshape(record, hash, kept, newValueLength, Encoding.RAW.kind(ValueType.STRING), expiry(record), false);
        heap.memory().decommit(valueOffset(moved) + kept, newValueLength - kept);
        return moved;
    }

    /**
     * Replaces a part of a value with {@code added} undefined bytes, which the caller writes. The record may move. It gets no
     * spare room.
     *
     * @param at where the part begins, counted from the beginning of the value
     */
    public long splice(long found, long hash, long at, long removed, long added) {
        long record = open(found, hash);
        keep(record);
        long header = header(record);
        long length = RecordLayout.valueLength(memory, record, header);
        long newLength = length - removed + added;
        long behind = length - at - removed;
        long value = RecordLayout.valueOffset(memory, record, header);
        if (removed == added) {
            return record;
        }
        if (newLength < length) {
            Segments.copy(memory, value + at + removed, memory, value + at + added, behind);
            return reshape(record, hash, newLength, newLength, RecordLayout.kind(header), expiry(record), false);
        }
        long moved = reshape(record, hash, length, newLength, RecordLayout.kind(header), expiry(record), false);
        long movedValue = valueOffset(moved);
        Segments.copy(memory, movedValue + at + removed, memory, movedValue + at + added, behind);
        return moved;
    }

    /**
     * Changes the header and the value length of a record. The record stays in its cell if it fits and wastes little of it.
     * Otherwise it moves to a new cell. A compressed record keeps its whole frame, or nothing.
     */
    private long reshape(
            long record, long hash, long kept, long newValueLength, int kind, long expiryMs, boolean growing) {
        if (!isCompressed(record)) {
            return reshapeCell(record, hash, kept, newValueLength, kind, expiryMs, growing);
        }
        long saved = savedBytes(record);
        int dictionary = dictionaries().numberOf(frame(record));
        long target = reshapeCell(record, hash, kept, newValueLength, kind, expiryMs, growing);
        addSavedBytes(-saved);
        if (kept > 0) {
            markCompressed(target);
        } else {
            dictionaries().release(dictionary);
        }
        return target;
    }

    private long reshapeCell(
            long record, long hash, long kept, long newValueLength, int kind, long expiryMs, boolean growing) {
        long header = header(record);
        int keyLength = RecordLayout.keyLength(memory, record, header);
        boolean expires = expiryMs != RecordLayout.NO_EXPIRY;
        long head = RecordLayout.headBytes(RecordLayout.isWide(keyLength, newValueLength), expires);
        int room = RecordLayout.keyRoom(keyLength, newValueLength);
        long key = RecordLayout.keyOffset(record, header);
        long value = RecordLayout.valueOffset(memory, record, header);
        long bytes = head + room + newValueLength;
        boolean expired = RecordLayout.expiry(memory, record, header) != RecordLayout.NO_EXPIRY;
        long capacity = heap.capacity(record);
        long target = bytes > capacity ? largerCell(growing ? bytes + slack(bytes, capacity) : bytes, kept)
                : growing || fitsClosely(bytes, capacity, kept) ? record : smallerCell(record, bytes);
        if (target == record) {
            noteExpiry(record, hash, expired, expires);
            if (record + head + room > value) {
                Segments.copy(memory, value, memory, record + head + room, kept);
                Segments.copy(memory, key, memory, record + head, keyLength);
            } else if (record + head + room < value) {
                Segments.copy(memory, key, memory, record + head, keyLength);
                Segments.copy(memory, value, memory, record + head + room, kept);
            }
        } else {
            Segments.copy(memory, key, memory, target + head, keyLength);
            moveValue(value, target + head + room, kept);
            noteExpiry(record, hash, expired, expires);
            table.repoint(table.place(record, hash), target);
            addBytes(heap.capacity(target) - capacity, RecordLayout.group(header));
            heap.free(record);
        }
        database.kindChanged(slot, RecordLayout.kind(header), kind);
        RecordLayout.writeHead(
                memory, target, marks.current(), RecordLayout.group(header), kind, RecordLayout.clock(header), keyLength, newValueLength,
                expires, expiryMs);
        return target;
    }

    /** In a compressed slot, a new value gets the smallest cell. Its size varies with its content, and spare room would accumulate. */
    private boolean fitsClosely(long bytes, long capacity, long kept) {
        long rounded = heap.rounded(bytes);
        return rounded == capacity
                || (rounded * 4 >= capacity * 3 && (kept > 0 || bytes > Dictionaries.BUFFER_BYTES || dictionary() == null));
    }

    /** A long value gets untouched pages, which take memory only as {@link #moveValue} gives the old ones back. */
    private long largerCell(long bytes, long keptBytes) {
        return keptBytes > MOVED_BYTES_MAX ? heap.allocateZeroed(bytes) : heap.allocate(bytes);
    }

    /** Moves a value out of a cell that is freed next, so that a long one is never in memory twice. */
    private void moveValue(long from, long to, long length) {
        long moved = 0;
        while (length - moved > MOVED_BYTES_MAX) {
            long step = MappedMemory.STEP_BYTES - (from + moved) % MappedMemory.STEP_BYTES;
            Segments.copy(memory, from + moved, memory, to + moved, step);
            if (step == MappedMemory.STEP_BYTES) {
                heap.memory().decommit(from + moved, step);
            }
            moved += step;
        }
        Segments.copy(memory, from + moved, memory, to + moved, length - moved);
    }

    /**
     * Returns a smaller cell for a record that has shrunk. If there is no memory, it returns the record's own cell, so shrinking
     * never fails.
     */
    private long smallerCell(long record, long bytes) {
        try {
            return heap.allocate(bytes);
        } catch (MemoryExhaustedException _) {
            return record;
        }
    }

    /** A long value that doubles in one step gets none: few such steps can follow. */
    private static long slack(long bytes, long before) {
        return bytes < SLACK_LIMIT ? bytes >> 1 : bytes > 2 * before ? 0 : bytes >> 3;
    }

    /** Updates the mark in the table and the number of keys with an expiry when a record gets or loses its expiry. */
    private void noteExpiry(long record, long hash, boolean before, boolean after) {
        if (before != after) {
            table.expiring(table.place(record, hash), after);
            database.addToExpiring(slot, after ? 1 : -1);
            database.groups.addExpiring(slot, RecordLayout.group(header(record)), after ? 1 : -1);
        }
    }

    /** Removes a record and frees it. */
    public void remove(long record, long hash) {
        removeAt(table.place(record, hash), record, hash);
        table.settleAfterRemoval();
    }

    final void removeAt(long place, long record, long hash) {
        keepWithoutValue(record);
        unlink(place, record, hash);
        heap.free(record);
    }

    /** Removes a record, but does not free its cell. */
    final void unlink(long place, long record, long hash) {
        boolean expires = expiry(record) != RecordLayout.NO_EXPIRY;
        if (expires) {
            database.addToExpiring(slot, -1);
        }
        table.drop(place, hash);
        database.addToSize(slot, -1);
        if (ReservedKeys.isHidden(memory, keyOffset(record), keyLength(record))) {
            database.addToInternal(slot, -1, ReservedKeys.isOfFollowing(memory, keyOffset(record), keyLength(record)));
        }
        database.kindChanged(slot, kind(record), 0);
        forgetNotes(record, hash);
        if (isLarge(record)) {
            discard(head(record));
        } else if (isCompressed(record)) {
            releaseFrame(record);
        }
        addBytes(-heap.capacity(record));
        database.groups.removed(slot, RecordLayout.group(header(record)), heap.capacity(record), expires);
        if (size() == 0) {
            forgetFieldDeadlines();
        }
    }

    /**
     * Removes all records, but frees none of them. Returns their table, which the caller has to free; null if the store was empty.
     */
    final @Nullable DetachedTable detach() {
        DetachedTable detached = detachTable();
        database.clearCounts(slot);
        addSavedBytes(-savedBytes());
        endOwnViews();
        marks.allSet();
        return detached;
    }
}
