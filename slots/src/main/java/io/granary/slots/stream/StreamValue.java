package io.granary.slots.stream;

import static io.granary.resp.Segments.getLong;
import static io.granary.resp.Segments.setLong;

import io.granary.resp.Request;
import io.granary.slots.command.CollectionLimits;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.Listpack;
import io.granary.slots.tree.IdTree;
import io.granary.slots.tree.KeyedTree;
import io.granary.slots.tree.Trees;
import org.jspecify.annotations.Nullable;

/**
 * The stream in a record, as a command reads and changes it. The caller holds the slot's lock.
 *
 * <p>A stream of any length is an {@link IdTree}, so its record never moves. A thread can only use one stream at a time: after
 * it has looked up the next stream, it must not use any object of the previous one, such as a cursor. An empty stream is not
 * deleted.
 */
public final class StreamValue {
    /** The key of the greatest deleted ID in {@link #groups}. The groups use other keys. */
    static final int MAX_DELETED = 0;

    private static final int ID_BYTES = 2 * Long.BYTES;

    private final long record;
    private final IdTree tree;

    StreamValue(SlotStore store, long record, Trees trees) {
        this.record = record;
        this.tree = trees.stream();
        tree.open(store, store.head(record));
    }

    /** A stream that a tree shows. A record may refer to it or not. */
    StreamValue(IdTree tree) {
        this.record = SlotStore.NONE;
        this.tree = tree;
    }

    /** The stream of a key for a command that only reads it, or null if the key does not exist. */
    static @Nullable StreamValue toRead(SlotCall call, int keyArg) {
        return of(call, call.lookupRead(keyArg));
    }

    /** The stream of a key for a command that changes it, or null if the key does not exist. */
    static @Nullable StreamValue toWrite(SlotCall call, int keyArg) {
        long found = call.lookupWrite(keyArg);
        StreamValue stream = of(call, found);
        if (stream != null) {
            call.store().keep(found);
        }
        return stream;
    }

    /** The stream in the record that a look-up has returned, or null if the key does not exist. */
    static @Nullable StreamValue of(SlotCall call, long record) {
        return call.isPresent(record, ValueType.STREAM) ? new StreamValue(call.store(), record, call.trees()) : null;
    }

    /** Creates an empty stream for a key that does not exist. */
    static StreamValue create(SlotCall call, int keyArg) {
        SlotStore keys = call.store();
        long head = call.trees().stream().create(keys);
        long made = call.attach(keys, keyArg, head, Encoding.STREAM.kind(ValueType.STREAM), SlotCall.NO_EXPIRY);
        return new StreamValue(keys, made, call.trees());
    }

    long record() {
        return record;
    }

    /** Groups, consumers and pending entries; see {@link KeyedTree}. */
    KeyedTree groups() {
        return tree.groups();
    }

    IdTree tree() {
        return tree;
    }

    ConsumerGroups consumerGroups() {
        return new ConsumerGroups(tree.groups());
    }

    // -- what is known of the stream

    /** The number of entries. */
    long length() {
        return tree.size();
    }

    /** The greatest ID that the stream has ever had. Its entry may be deleted. */
    StreamId lastId() {
        return new StreamId(IdTree.lastMs(tree.head()), IdTree.lastSequence(tree.head()));
    }

    void lastId(StreamId id) {
        tree.lastId(id.ms(), id.sequence());
    }

    /** The number of entries that were ever added. */
    long entriesAdded() {
        return IdTree.added(tree.head());
    }

    void entriesAdded(long entries) {
        tree.added(entries);
    }

    /** The greatest ID that XDEL has deleted. */
    StreamId maxDeletedId() {
        KeyedTree facts = groups();
        if (!facts.find(MAX_DELETED, 0, 0, 0)) {
            return StreamId.MIN;
        }
        return new StreamId(getLong(facts.memory(), facts.offset()), getLong(facts.memory(), facts.offset() + Long.BYTES));
    }

    void maxDeletedId(StreamId id) {
        if (!id.equals(maxDeletedId())) {
            KeyedTree facts = groups();
            long at = facts.makeRoom(MAX_DELETED, 0, 0, 0, ID_BYTES);
            setLong(facts.memory(), at, id.ms());
            setLong(facts.memory(), at + Long.BYTES, id.sequence());
        }
    }

    // -- entries

    /** A cursor over the entries from one ID to another, both included. */
    EntryCursor entries(StreamId low, StreamId high, boolean backwards) {
        return new EntryCursor(tree, backwards).range(low, high);
    }

    /** A cursor for {@link EntryCursor#find}. */
    EntryCursor entries() {
        return new EntryCursor(tree, false);
    }

    /** The ID of the first entry, or {@link StreamId#MIN} if there is none. */
    StreamId firstId() {
        EntryCursor first = entries(StreamId.MIN, StreamId.MAX, false);
        return first.next() ? first.id() : StreamId.MIN;
    }

    /**
     * The ID at which the first node begins. The ID of the first entry is the same or greater. {@link StreamId#MAX} if there is
     * no node.
     */
    StreamId firstNodeId() {
        tree.seekFirst();
        return tree.hasLeaf() ? new StreamId(tree.masterMs(), tree.masterSequence()) : StreamId.MAX;
    }

    /** Whether the first node, which must exist, contains deleted entries. */
    boolean firstNodeHasDeleted() {
        tree.seekFirst();
        return Listpack.integer(tree.memory(), Listpack.next(tree.memory(), tree.first())) > 0;
    }

    /** The ID of the last entry, or {@link StreamId#MIN} if there is none. */
    StreamId lastEntryId() {
        EntryCursor last = entries(StreamId.MIN, StreamId.MAX, true);
        return last.next() ? last.id() : StreamId.MIN;
    }

    /**
     * Adds an entry whose ID is greater than {@link #lastId}.
     *
     * @param firstArg the first field; from there to the end of the request, fields and values alternate
     */
    void append(StreamId id, Request request, int firstArg, CollectionLimits limits) {
        new NodeWriter(tree).append(id, request, firstArg, limits);
        lastId(id);
        entriesAdded(entriesAdded() + 1);
    }

    /** Deletes an entry. Returns false if no entry has this ID. */
    boolean delete(StreamId id) {
        EntryCursor entry = entries();
        if (!entry.find(id.ms(), id.sequence())) {
            return false;
        }
        if (id.isAfter(maxDeletedId())) {
            maxDeletedId(id);
        }
        new NodeWriter(tree).delete(entry);
        return true;
    }
}
