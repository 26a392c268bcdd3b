package io.granary.slots.keyspace;

import io.granary.slots.memory.Evacuation;
import io.granary.slots.tree.RemovedTrees;
import java.lang.foreign.MemorySegment;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The keys of one slot in one database. The caller holds the slot's lock for every method unless it says otherwise.
 *
 * <p>An opaque positive number identifies a record. The number is valid until the record is removed, or until a method returns a
 * new number for it. A method can move only the record that it receives as an argument. {@link Compaction} may move any record, and any
 * part of its value, as soon as the slot's lock is free. {@link Compression} may do so between any two commands.
 *
 * <p>This class reports changes to clients, expires and evicts keys, and empties the store. Its superclasses find and read the records
 * ({@code StoredRecords}), compress them ({@code CompressedRecords}), and change them ({@code WritableRecords}). Other objects have jobs of
 * their own:
 *
 * <ul>
 * <li>{@link SlotTable} is the hash table. It knows where the record of a key is.
 * <li>{@link ClientsOfKeys} are the clients that watch keys or wait for them.
 * <li>{@link NotedKeys} is what clients have set for single keys, {@link FieldDeadlines} when fields of hashes expire, and {@code
 *     SnapshotMarks} which records a snapshot has seen.
 * </ul>
 */
public final class SlotStore extends WritableRecords {

    /** No record. */
    public static final long NONE = 0;

    private final NotedKeys notes = new NotedKeys(this);
    /** The {@link DetachedTable#number} of the latest flush whose keys were kept. */
    volatile long latestKeptTable;
    /** False while {@link #notes} has always been empty. Most stores have no notes and no clients, and each object is a cache miss. */
    boolean hasHadNotes;
    private @Nullable ClientsOfKeys clients;
    private @Nullable FieldDeadlines fieldDeadlines;
    /** The event of a key that is removed to free memory. */
    public static final String EVICTED = "evicted";

    private @Nullable KeyFollower follower;
    private long expiryPosition;
    private int flushes;

    SlotStore(Database database, int slot, KeyHash keyHash, RemovedTrees removed) {
        super(database, slot, keyHash, removed);
    }

    public int database() {
        return database.index;
    }

    public int slot() {
        return slot;
    }

    /** The clients that watch keys of this store, or wait for them. */
    public ClientsOfKeys clients() {
        if (clients == null) {
            clients = new ClientsOfKeys(this, database);
        }
        return clients;
    }

    /** What is derived from these keys; null if there is nothing. */
    public @Nullable KeyFollower follower() {
        return follower;
    }

    /** Sets what is derived from these keys. It hears of changes only while {@link KeyEvents#follow} is on. */
    public void follower(@Nullable KeyFollower derived) {
        follower = derived;
    }

    // -- one record

    /** The record of a key from {@link KeyTerms}, or {@link #NONE}. */
    public long findByHash(long hash) {
        return size() == 0 ? NONE : table.find(hash);
    }

    /** Changes only the name that OBJECT ENCODING returns. */
    public void encoding(long record, int encoding) {
        keep(record);
        int kind = KindByte.of(type(record), encoding);
        database.kindChanged(slot, kind(record), kind);
        RecordLayout.kind(memory, record, kind);
    }

    /** The bytes that a record takes, including its share of the table (MEMORY USAGE). */
    public long memoryUsage(long record) {
        return heap.capacity(record) + treeBytes(record) + table.bytes() / Math.max(1, size());
    }

    /** As {@link #memoryUsage}, if the value were not compressed. Replies and payloads grow with this number. */
    public long plainMemoryUsage(long record) {
        return memoryUsage(record) + savedBytes(record);
    }

    // -- all records

    /** Moves the table and the deadlines of fields, if they lie in closed slabs. */
    void moveTables(Evacuation evacuation) {
        table.base = evacuation.move(table.base);
        if (fieldDeadlines != null) {
            fieldDeadlines.move(evacuation);
        }
    }

    /** As the other method, for keys that do not come back. */
    public long clear() {
        return clear(DetachedTable.NOT_KEPT);
    }

    /**
     * Removes all keys, and notifies the clients that watch one of them. Returns the number of keys removed. Their memory is
     * freed later, because the caller may hold the locks of all slots.
     *
     * @param nowMs if the keys may come back; else {@link DetachedTable#NOT_KEPT}
     */
    long clear(long nowMs) {
        long size = size();
        if (clients != null) {
            clients.removingAll();
        }
        discard(database.reclaimer, nowMs);
        return size;
    }

    /** A number that changes when the store is emptied, or when its database is flushed while the store is empty. */
    int flushes() {
        return flushes + database.flushes.get();
    }

    /** Removes all keys without an event; the caller frees them. */
    void discard(Reclaimer later) {
        discard(later, DetachedTable.NOT_KEPT);
    }

    /** Empties the store. Its table goes to {@code later}, unless a snapshot still has to read it. */
    private void discard(Reclaimer later, long nowMs) {
        flushes++;
        SnapshotPart part = database.snapshot;
        SnapshotPart reader = part != null && marks.areWantedBy(part) ? part : null;
        database.stats.flushed(size());
        forgetFieldDeadlines();
        if (follower != null) {
            follower.emptied();
            follower = null;
        }
        KeyEvents events = database.events;
        if (events != null && events.wanted()) {
            events.emptied(this);
        }
        DetachedTable detached = detach();
        if (detached == null) {
            notes.clear();
            return;
        }
        detached.own(notes.detach());
        if (nowMs != DetachedTable.NOT_KEPT) {
            latestKeptTable = database.reclaimer.flushed().nextNumber();
            detached.keep(this, nowMs, latestKeptTable);
        }
        if (reader == null) {
            later.add(detached);
        } else {
            reader.walk().flushed(reader, this, detached);
        }
    }

    // -- snapshots

    /** Shows a record to a snapshot, unless the snapshot has seen it already or the record was created after the cut. */
    @Override
    void show(SnapshotPart part, long record) {
        show(part, notes, record);
    }

    /** As above, for a record that was flushed with these notes. */
    void show(SnapshotPart part, NotedKeys its, long record) {
        if (!marks.isSet(record)) {
            part.walk().show(part, this, its, record);
            marks.set(record);
        }
    }

    // -- expiry

    /**
     * Continues the search for expired records and removes them. Looks at about {@code budget} records with an expiry and no more than
     * {@code maxBuckets} buckets, and goes round the table at most once.
     */
    void expire(long nowMs, int budget, int maxBuckets, ExpirySample sample, RecordVisitor visitor) {
        long buckets = Math.min(maxBuckets, table.allBuckets());
        int enough = sample.looked + budget;
        for (; buckets > 0 && sample.looked < enough && expiring() > 0; buckets--) {
            long bucket = table.bucketAt(expiryPosition);
            long next = table.nextBucketFrom(expiryPosition);
            expiryPosition = next < SlotTable.END ? next : 0;
            sample.buckets++;
            if (Bucket.expiring(memory, bucket) != 0) {
                expireBucket(bucket, nowMs, sample, visitor);
            }
        }
    }

    private void expireBucket(long bucket, long nowMs, ExpirySample sample, RecordVisitor visitor) {
        boolean removed = false;
        for (int bits = Bucket.expiring(memory, bucket); bits != 0; bits &= bits - 1) {
            int entry = Integer.numberOfTrailingZeros(bits);
            long record = table.record(bucket, entry);
            long ttlMs = expiry(record) - nowMs;
            sample.looked++;
            if (ttlMs < 0) {
                sample.expired++;
                visitor.visit(record);
                expireAt(bucket | entry, record, hash(record));
                removed = true;
            } else {
                sample.ttlSumMs += ttlMs;
            }
        }
        if (removed) {
            table.settleAfterRemoval();
        }
    }

    /** Removes an expired record, counts it and notifies the clients that watch its key. */
    public void expireNow(long record, long hash) {
        expireAt(table.place(record, hash), record, hash);
        table.settleAfterRemoval();
    }

    private void expireAt(long place, long record, long hash) {
        tell(record, "expired");
        byte[] key = clients == null ? null : clients.nameOf(record);
        removeAt(place, record, hash);
        database.stats.expired(slot);
        if (clients != null) {
            clients.removed(key);
        }
    }

    /** Evicts a record, counts it and notifies the clients that watch its key. */
    void evict(long record, long hash) {
        tell(record, EVICTED);
        byte[] key = clients == null ? null : clients.nameOf(record);
        database.groups.evicted(slot, group(record));
        remove(record, hash);
        database.stats.evicted(slot);
        if (clients != null) {
            clients.removed(key);
        }
    }

    // -- memory groups

    /** The number of the memory group that a record counts for ({@link MemoryGroups}). */
    int group(long record) {
        return RecordLayout.group(header(record));
    }

    /** The number of the memory group that a record belongs to. It may still count for another one. */
    int groupByName(long record) {
        return database.groups.of(database.index, memory, keyOffset(record), keyLength(record));
    }

    /** The policy by which a record is evicted, on a node with this {@code maxmemory-policy}. */
    public EvictionPolicy policy(long record, EvictionPolicy ofNode) {
        return database.groups.policy(group(record), ofNode);
    }

    /** Moves a record to the group that it belongs to now. */
    void regroup(long record) {
        int before = group(record);
        int now = groupByName(record);
        if (before != now) {
            boolean expires = expiry(record) != RecordLayout.NO_EXPIRY;
            database.groups.removed(slot, before, heap.capacity(record), expires);
            database.groups.added(slot, now, heap.capacity(record), expires);
            RecordLayout.group(memory, record, now);
            if (isLarge(record)) {
                treeGroup(head(record), now);
            }
        }
    }

    // -- what clients have set for single keys

    /** The protected keys and the limited collections. */
    public NotedKeys notes() {
        return notes;
    }

    /** False if {@link #notes} is certainly empty. The hot path asks this first. */
    public boolean mayHaveNotes() {
        return hasHadNotes;
    }

    @Override
    void replaced(long hash, boolean otherType) {
        if (hasHadNotes) {
            notes.replaced(hash, otherType);
        }
    }

    @Override
    void forgetNotes(long record, long hash) {
        if (hasHadNotes) {
            notes.forget(hash, isString(record));
        }
    }

    // -- expiring fields of hashes

    /** The earliest expiries of the fields of this store's hashes. */
    @Override
    public FieldDeadlines fieldDeadlines() {
        if (fieldDeadlines == null) {
            fieldDeadlines = new FieldDeadlines(this);
        }
        return fieldDeadlines;
    }

    /**
     * No field is due for removal before this unix time in milliseconds. Large values round up to a second. May be read without the lock.
     */
    public long earliestFieldExpiryMs() {
        FieldDeadlines deadlines = fieldDeadlines;
        return deadlines == null ? FieldDeadlines.NEVER : deadlines.earliestMs();
    }

    @Override
    void forgetFieldDeadlines() {
        if (fieldDeadlines != null) {
            fieldDeadlines.clear();
        }
    }

    // -- events

    /** Counts a field of a hash that was removed because it had expired. */
    public void expiredField() {
        database.stats.expiredField(slot);
    }

    /** Counts a read that found its key. */
    public void hit() {
        database.stats.hit(slot);
    }

    /** Counts a read that did not find its key. */
    public void miss(MemorySegment key, long offset, int length) {
        database.stats.miss(slot);
        happened(key, offset, length, "keymiss");
    }

    @Override
    void tell(long record, String event) {
        happened(memory, keyOffset(record), keyLength(record), event);
    }

    /**
     * Reports a completed change of a key to the clients that watch it and to the listeners of key events.
     *
     * @param event the event's name in keyspace notifications; null for a change that has no notification
     */
    public void changed(MemorySegment key, long offset, int length, @Nullable String event) {
        if (clients != null) {
            clients.changed(key, offset, length);
        }
        happened(key, offset, length, event);
    }

    /** Reports an event of a key to the listeners of key events, but not to the clients that watch the key or wait for it. */
    public void happened(MemorySegment key, long offset, int length, @Nullable String event) {
        KeyEvents events = database.events;
        if (events != null && events.wanted()) {
            events.happened(this, key, offset, length, event);
        }
    }

    /** Reports which fields of a hash the latest event of its key concerns. */
    public void fieldsChanged(MemorySegment key, long offset, int length, String event, List<byte[]> fields) {
        KeyEvents events = database.events;
        if (events != null) {
            events.fieldsChanged(this, key, offset, length, event, fields);
        }
    }
}
