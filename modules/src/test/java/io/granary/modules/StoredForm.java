package io.granary.modules;

import io.granary.modules.json.JsonValue;
import io.granary.modules.json.document.FormCheck;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.tree.TreeCheck;
import io.granary.slots.types.PackedParts;

/**
 * How a value is stored.
 *
 * @param bytes the length of a value in its record; otherwise 0
 * @param leaves the number of leaves of a tree; otherwise 0
 */
record StoredForm(long bytes, int leaves) {

    /** Fails if the structure of the value is wrong, or if another node would refuse its bytes. The key need not exist. */
    static StoredForm checked(SlotStore store, long record) {
        if (record == SlotStore.NONE) {
            return new StoredForm(0, 0);
        }
        ValueType type = ValueType.of(store.type(record));
        require(type != ValueType.JSON || FormCheck.isValid(JsonValue.document(store, record, store.newTrees())));
        if (store.isLarge(record)) {
            TreeCheck.all(store.heap(), store.head(record), store::hashOf);
            checkParts(store, record, type);
            return new StoredForm(0, store.newTrees().head(store.head(record)).leaves());
        }
        require(type == ValueType.STRING || DataTypes.KINDS.of(type)
                .isValid(Encoding.of(store.encoding(record)), store.memory(), store.valueOffset(record), store.valueLength(record)));
        return new StoredForm(store.valueLength(record), 0);
    }

    private static void checkParts(SlotStore store, long record, ValueType type) {
        try (PackedParts parts = new PackedParts(DataTypes.KINDS, store.newTrees()); NativeBytes whole = new NativeBytes()) {
            ListpackBuilder all = new ListpackBuilder(whole);
            parts.forEach(store, record, part -> {
                require(Listpack.isValid(part.segment(), 0, part.length()));
                all.addAll(part.segment(), Listpack.first(0), Listpack.end(part.segment(), 0));
            });
            all.end();
            if (type == ValueType.STREAM || type == ValueType.BITMAP) {
                // Only the loader checks the nodes and the containers.
                store.discard(DataTypes.KINDS.of(type).tree(store, whole.segment(), 0, whole.length()));
            }
        }
    }

    private static void require(boolean valid) {
        if (!valid) {
            throw new AssertionError("the stored value is damaged");
        }
    }
}
