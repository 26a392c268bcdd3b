package io.granary.modules.vector;

import io.granary.modules.vector.graph.VectorGraph;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.tree.ElementTree;
import org.jspecify.annotations.Nullable;

/** The vector set of the first key. */
final class VectorSetValue {

    /** Type and encoding of the value. OBJECT ENCODING names it as Redis names the values of modules. */
    static final int KIND = Encoding.RAW.kind(ValueType.VECTOR_SET);

    private static final int KEY = 1;

    private VectorSetValue() {}

    /** The vector set for a command that only reads; null if the key does not exist. */
    static @Nullable VectorGraph read(SlotCall call) {
        return open(call, call.lookupRead(KEY));
    }

    /** The vector set for a further step of a command. This is no further access to the key. */
    static @Nullable VectorGraph readAgain(SlotCall call) {
        return open(call, call.live(call.store(), KEY));
    }

    /** The vector set for a command that may change it. A running snapshot gets the value as it is now. */
    static @Nullable VectorGraph write(SlotCall call) {
        long record = call.lookupWrite(KEY);
        if (record != SlotStore.NONE && call.store().isLarge(record)) {
            call.store().keep(record);
        }
        return open(call, record);
    }

    private static @Nullable VectorGraph open(SlotCall call, long record) {
        if (!call.isPresent(record, ValueType.VECTOR_SET)) {
            return null;
        }
        SlotStore store = call.store();
        if (!store.isLarge(record)) {
            // a slot migration has ended before the first part of the value
            return null;
        }
        ElementTree tree = call.trees().elements();
        tree.open(store, store.head(record));
        return new VectorGraph(tree);
    }

    /** Stores a vector set without elements under the key, which does not exist. */
    static VectorGraph create(SlotCall call, NativeBytes header) {
        ElementTree tree = call.trees().elements();
        long head = tree.create(call.store());
        try {
            tree.add(header.segment(), 0, (int) header.length());
        } catch (MemoryExhaustedException e) {
            call.store().discard(head);
            throw e;
        }
        call.attach(call.store(), KEY, head, KIND, SlotCall.NO_EXPIRY);
        return new VectorGraph(tree);
    }

    /** Removes the key, because its last element is gone. */
    static void removeKey(SlotCall call) {
        call.store().remove(call.find(call.store(), KEY), call.hash(KEY));
    }
}
