package io.granary.modules.json;

import io.granary.modules.json.document.EditableDocument;
import io.granary.slots.keyspace.SlotStore;
import java.lang.foreign.MemorySegment;

/** A small document that is changed in its record. If memory runs out, only the last change is missing. */
final class RecordDocument extends EditableDocument {

    private final SlotStore store;
    private final long hash;
    private long record;

    /** @param hash the keyed hash of the key */
    RecordDocument(SlotStore store, long record, long hash) {
        this.store = store;
        this.hash = hash;
        this.record = record;
        select();
    }

    private void select() {
        document.at(store.memory(), store.valueOffset(record), store.valueLength(record));
    }

    /** The key's record, which changes may replace. */
    long record() {
        return record;
    }

    @Override
    public void replace(long at, long removed, MemorySegment from, long offset, long added) {
        record = store.splice(record, hash, at, removed, added);
        MemorySegment.copy(from, offset, store.memory(), store.valueOffset(record) + at, added);
        select();
    }

    @Override
    public void own(long at, long count) {
        // A running snapshot gets the old record before the first change.
    }

    @Override
    public void write(long at, MemorySegment from, long offset, long count) {
        replace(at, count, from, offset, count);
    }
}
