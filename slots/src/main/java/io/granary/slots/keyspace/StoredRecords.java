package io.granary.slots.keyspace;

import io.granary.slots.compression.Dictionaries;
import io.granary.slots.memory.Heap;
import io.granary.slots.memory.Layouts;
import io.granary.slots.memory.Reference;
import io.granary.slots.tree.CellOwner;
import io.granary.slots.tree.RemovedTrees;
import io.granary.slots.tree.Trees;
import io.granary.slots.tree.ValueHead;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * The records of one store, and the trees with the large values: finds and reads them, and counts their bytes. {@link WritableRecords}
 * changes them.
 */
abstract sealed class StoredRecords implements CellOwner permits CompressedRecords {

    final Database database;
    final int slot;
    final Heap heap;
    final MemorySegment memory;
    final SlotTable table;
    private final KeyHash keyHash;

    /** Trees that no record refers to any more. They are freed later. */
    private final RemovedTrees removedTrees;

    /** The bytes of all records and trees. Written with the slot's lock held; any thread may read them. */
    private long recordBytes;

    /** If false, no record is large. So compaction need not read the records that stay where they are. */
    boolean hasHadTrees;

    /** As {@link #hasHadTrees}, for lists and streams. */
    boolean hasHadSequences;

    StoredRecords(Database database, int slot, KeyHash keyHash, RemovedTrees removedTrees) {
        this.database = database;
        this.slot = slot;
        this.removedTrees = removedTrees;
        this.heap = removedTrees.heap();
        this.memory = heap.memory().segment();
        this.table = new SlotTable(database, slot, heap, keyHash);
        this.keyHash = keyHash;
    }

    /** The hash table, which knows where the records are. */
    public final SlotTable table() {
        return table;
    }

    /** The number of keys, including expired ones that were not removed yet. May be read without the lock. */
    public final long size() {
        return database.size(slot);
    }

    /** As {@link #size}, but without the {@linkplain ReservedKeys#isOfFollowing markers of following}. */
    public final long sizeWithoutMarkers() {
        return Math.max(0, size() - database.markers(slot));
    }

    /** The number of keys with an expiry. May be read without the lock. */
    public final long expiring() {
        return database.expiring(slot);
    }

    /** The record of a key, or 0 if there is none. The record may have expired. */
    public final long find(MemorySegment key, long offset, int length, long hash) {
        return table.find(key, offset, length, hash);
    }

    /** As the other method, for a key whose hash is not known. */
    public final long find(MemorySegment key, long offset, int length) {
        return find(key, offset, length, keyHash.of(key, offset, length));
    }

    /** As {@link #find(MemorySegment, long, int, long)} for a key in an array. */
    public final long find(byte[] key) {
        try (Arena arena = Arena.ofConfined()) {
            return find(arena.allocateFrom(Layouts.BYTE, key), 0, key.length);
        }
    }

    /** The keyed hash of any bytes. All stores of a process have the same one. */
    public final long hashOf(MemorySegment bytes, long offset, int length) {
        return keyHash.of(bytes, offset, length);
    }

    /** The keyed hash of a record's key. */
    public final long hash(long record) {
        return table.hash(record);
    }

    /** The native segment in which all keys and values lie. */
    public final MemorySegment memory() {
        return memory;
    }

    final long header(long record) {
        return RecordLayout.header(memory, record);
    }

    /** The type of the value as {@link ValueType#code}. */
    public final int type(long record) {
        return RecordLayout.type(header(record));
    }

    public final boolean isString(long record) {
        return KindByte.isString(kind(record));
    }

    /** The encoding of the value as {@link Encoding#code}. */
    public final int encoding(long record) {
        return RecordLayout.encoding(header(record));
    }

    /** Type and encoding as one number, for {@link SlotStore#put}. */
    public final int kind(long record) {
        return RecordLayout.kind(header(record));
    }

    /** The length of the plain value. */
    public final long valueLength(long record) {
        long header = header(record);
        return RecordLayout.isCompressed(header)
                ? dictionaries().plainLength(frame(record)) : RecordLayout.valueLength(memory, record, header);
    }

    /**
     * The address of the value. Do not call this method if {@link #isLarge}: a large value has no bytes of its own in the record.
     * If {@link #isCompressed}, the address is in a {@linkplain io.granary.slots.tree.Views view}, which is read-only and short-lived.
     */
    public final long valueOffset(long record) {
        long header = header(record);
        if (RecordLayout.isPlain(header)) {
            return RecordLayout.valueOffset(memory, record, header);
        }
        if (RecordLayout.isLarge(header)) {
            throw new IllegalStateException("a large value is read as if it were packed");
        }
        return viewedValue(record);
    }

    /** The address of a compressed record's value in its view. */
    abstract long viewedValue(long record);

    /** Whether the value is packed in the record, and compressed. */
    public final boolean isCompressed(long record) {
        return RecordLayout.isCompressed(header(record));
    }

    /** The address of a compressed value. */
    final long frame(long record) {
        return RecordLayout.valueOffset(memory, record, header(record));
    }

    final Dictionaries dictionaries() {
        return heap.memory().dictionaries();
    }

    /** Whether the value is a tree and not packed in the record; see {@link #head}. */
    public final boolean isLarge(long record) {
        return RecordLayout.isLarge(header(record));
    }

    /** The address of a large value's head; see {@link #isLarge}. */
    public final long head(long record) {
        return Reference.read(memory, RecordLayout.valueOffset(memory, record, header(record)));
    }

    /** The bytes of a large value; 0 for any other value. */
    final long treeBytes(long record) {
        return isLarge(record) ? valueHead(record).bytes() : 0;
    }

    final ValueHead valueHead(long record) {
        return new ValueHead(memory).at(head(record));
    }

    public final int keyLength(long record) {
        return RecordLayout.keyLength(memory, record, header(record));
    }

    public final long keyOffset(long record) {
        return RecordLayout.keyOffset(record, header(record));
    }

    /** A copy of the key. */
    public final byte[] key(long record) {
        return Layouts.toArray(memory, keyOffset(record), keyLength(record));
    }

    /** A copy of the value. */
    public final byte[] value(long record) {
        return Layouts.toArray(memory, valueOffset(record), Math.toIntExact(valueLength(record)));
    }

    /** The expiry as unix time in milliseconds, or -1. */
    public final long expiry(long record) {
        return RecordLayout.expiry(memory, record, header(record));
    }

    /** The access clock: 24 bits, see {@link AccessClock}. */
    public final int accessClock(long record) {
        return RecordLayout.clock(header(record));
    }

    public final void accessClock(long record, int clock) {
        RecordLayout.clock(memory, record, clock);
    }

    // -- trees: the record of a large value refers to the head of its tree

    @Override
    public final Heap heap() {
        return heap;
    }

    @Override
    public final void addBytes(long bytes) {
        recordBytes += bytes;
    }

    @Override
    public final void addBytes(long bytes, int group) {
        recordBytes += bytes;
        database.groups.addBytes(slot, group, bytes);
    }

    @Override
    public final void leaveToSnapshot(long bytes) {
        database.stats.leftToSnapshot(bytes);
    }

    /** The exact number of bytes that the slot's keys and their table take. May be read without the lock. */
    public final long bytes() {
        return recordBytes + table.bytes();
    }

    /** Creates trees that give access to large values of this and other stores. Only one thread may use them. */
    public final Trees newTrees() {
        return new Trees(heap.memory(), keyHash);
    }

    /** Makes a record refer to a head. The record's value must be as long as a reference. */
    final void refer(long record, long head) {
        hasHadTrees = true;
        hasHadSequences |= type(record) == ValueType.LIST.code || type(record) == ValueType.STREAM.code;
        RecordLayout.large(memory, record);
        Reference.write(memory, RecordLayout.valueOffset(memory, record, header(record)), head);
        treeGroup(head, RecordLayout.group(header(record)));
    }

    /** Removes the reference from a record to its tree, because the tree now belongs to another record or is freed. */
    public final void forget(long record) {
        RecordLayout.packed(memory, record);
    }

    /** Counts a tree for a group, and no longer for its old one. */
    final void treeGroup(long head, int group) {
        ValueHead tree = new ValueHead(memory).at(head);
        if (tree.group() != group) {
            database.groups.addBytes(slot, tree.group(), -tree.bytes());
            database.groups.addBytes(slot, group, tree.bytes());
            tree.group(group);
        }
    }

    /**
     * Has a tree freed later. No record refers to the tree, either because it was never stored or because its record was removed.
     */
    public final void discard(long head) {
        ValueHead tree = new ValueHead(memory).at(head);
        addBytes(-tree.bytes(), tree.group());
        addSavedBytes(-tree.savedBytes());
        leaveToSnapshot(removedTrees.add(head));
    }

    /** Removes the table with all records, which the caller has to free. Returns null if the store was empty. */
    final @Nullable DetachedTable detachTable() {
        recordBytes = 0;
        return table.detach(removedTrees);
    }
}
