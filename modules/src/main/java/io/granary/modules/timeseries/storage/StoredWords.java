package io.granary.modules.timeseries.storage;

import static io.granary.slots.memory.Layouts.LONG;

import io.granary.slots.command.ByteKind;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.PackedValue;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.memory.GatedArena;
import io.granary.slots.tree.ByteTree;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/** The words of a value under a key. The caller holds the slot's lock. Several instances may share a tree object. */
final class StoredWords extends WritableWords {

    private final SlotStore store;
    private final ByteTree sharedTree;
    private long record;

    /** Whether the value is uncompressed, and a running snapshot has its previous state. */
    private boolean writable;

    StoredWords(SlotStore store, long record, ByteTree sharedTree) {
        super(store.memory());
        this.store = store;
        this.record = record;
        this.sharedTree = sharedTree;
        reopen();
    }

    long record() {
        return record;
    }

    @Override
    void reopen() {
        if (store.isLarge(record)) {
            sharedTree.open(store, store.head(record));
            select(sharedTree);
        } else {
            select(store.valueOffset(record), store.valueLength(record));
        }
    }

    private void prepare() {
        if (!writable) {
            if (store.isCompressed(record)) {
                record = store.open(record, store.hash(record));
            }
            store.keep(record);
            writable = true;
            reopen();
        }
    }

    @Override
    void own(long index, long count) {
        prepare();
        if (tree != null && sharedTree.head().isNoted()) {
            end = 0;
            sharedTree.own(index * Long.BYTES, count * Long.BYTES);
        }
    }

    @Override
    void grow(int count) {
        long index = size();
        if (spliceRecord(index, 0, count)) {
            for (int i = 0; i < count; i++) {
                set(index + i, 0);
            }
            return;
        }
        try {
            sharedTree.appendZeros((long) count * Long.BYTES);
        } finally {
            reopen();
        }
    }

    @Override
    void replace(long index, long removed, long[] words, int added) {
        if (removed == added) {
            own(index, added);
            set(index, words, added);
        } else if (spliceRecord(index, removed, added)) {
            set(index, words, added);
        } else {
            try (Arena arena = new GatedArena()) {
                MemorySegment copy = arena.allocate((long) added * Long.BYTES);
                MemorySegment.copy(words, 0, copy, LONG, 0, added);
                sharedTree.replace(index * Long.BYTES, removed * Long.BYTES, copy, 0, copy.byteSize());
            } finally {
                reopen();
            }
        }
    }

    /** Resizes a part of a value in its record. Returns false if the value is a tree, or has become one instead. */
    private boolean spliceRecord(long index, long removed, int added) {
        prepare();
        if (tree != null) {
            return false;
        }
        long hash = store.hash(record);
        if (added < removed || bytes + (added - removed) * Long.BYTES <= PackedValue.BYTES_MAX) {
            record = store.splice(record, hash, index * Long.BYTES, removed * Long.BYTES, (long) added * Long.BYTES);
        } else {
            record = store.attach(record, hash, ByteKind.newTree(sharedTree, store, memory, base, bytes), Encoding.RAW.code);
        }
        reopen();
        return tree == null;
    }
}
