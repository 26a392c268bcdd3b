package io.granary.slots.array;

import io.granary.resp.Request;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.tree.IndexTree;
import org.jspecify.annotations.Nullable;

/**
 * The array in a record, as a command reads and changes it. The caller holds the slot's lock.
 *
 * <p>An array also has a cursor: the index where ARINSERT writes next. The tree keeps this number. It is 0 at first, and 2^64 - 1 if
 * no index is left.
 */
record ArrayValue(long record, IndexTree tree) {

    /** The array of a key for a command that only reads it, or null if the key does not exist. */
    static @Nullable ArrayValue toRead(SlotCall call) {
        return of(call, call.lookupRead(1));
    }

    /** The array of a key for a command that changes it, or null if the key does not exist. */
    static @Nullable ArrayValue toWrite(SlotCall call) {
        long record = call.lookupWrite(1);
        ArrayValue array = of(call, record);
        if (array != null) {
            call.store().keep(record);
        }
        return array;
    }

    private static @Nullable ArrayValue of(SlotCall call, long record) {
        if (!call.isPresent(record, ValueType.ARRAY)) {
            return null;
        }
        SlotStore store = call.store();
        IndexTree tree = call.trees().indexed();
        tree.open(store, store.head(record));
        return new ArrayValue(record, tree);
    }

    /** The array of a key. If the key does not exist, an empty array is created, to which the caller must add an element at once. */
    static ArrayValue toWriteOrCreate(SlotCall call) {
        ArrayValue found = toWrite(call);
        if (found != null) {
            return found;
        }
        SlotStore store = call.store();
        IndexTree tree = call.trees().indexed();
        long head = tree.create(store);
        long record = call.attach(store, 1, head, Encoding.RAW.kind(ValueType.ARRAY), SlotCall.NO_EXPIRY);
        return new ArrayValue(record, tree);
    }

    /** The number of elements. */
    long count() {
        return tree.size();
    }

    /** The highest index plus 1. */
    long length() {
        return tree.seekUpTo(ArrayIndex.MAX) ? tree.index() + 1 : 0;
    }

    long cursor() {
        return IndexTree.note(tree.head());
    }

    void cursor(long next) {
        tree.note(next);
    }

    /** Stores an argument under an index. Returns whether the index was empty. */
    boolean put(long index, Request request, int argument) {
        return tree.put(index, request.bytes(), request.offset(argument), request.length(argument));
    }

    /** Keeps the elements that a command has stored before it ran out of memory. {@code argument} is the first that is missing. */
    void keepPart(SlotCall call, int argument, String event, MemoryExhaustedException full) {
        call.keepPart(record, count() == 0, argument, event);
        throw full;
    }

    /** Reports that elements were removed. Deletes the key if there are no more. */
    void removed(SlotCall call, String event) {
        call.removed(record, count() == 0, event);
    }

    /** Replaces the contents by those of another tree, which was created for the same slot. */
    void replace(SlotCall call, long head) {
        call.store().attach(record, call.hash(1), head, Encoding.RAW.code);
    }
}
