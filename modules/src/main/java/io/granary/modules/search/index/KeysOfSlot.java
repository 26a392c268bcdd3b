package io.granary.modules.search.index;

import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StoreVisitor;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;

/** The keys of one store. The caller holds the lock of its slot. The definitions lie in one of the keys. */
final class KeysOfSlot implements IndexedKeys {

    private final SlotStore store;
    private final String catalogKey;
    private final MemorySegment catalogBytes;

    KeysOfSlot(SlotStore store, String catalogKey) {
        this.store = store;
        this.catalogKey = catalogKey;
        catalogBytes = MemorySegment.ofArray(catalogKey.getBytes(StandardCharsets.ISO_8859_1));
    }

    @Override
    public Catalog catalog() {
        return Catalog.read(store, catalogKey);
    }

    @Override
    public boolean isCatalog(MemorySegment key, long offset, int length) {
        return length == catalogBytes.byteSize() && MemorySegment.mismatch(key, offset, offset + length, catalogBytes, 0, length) < 0;
    }

    @Override
    public SlotStore storeOf(MemorySegment key, int length) {
        return store;
    }

    @Override
    public SlotStore home() {
        return store;
    }

    @Override
    public long size() {
        return store.size();
    }

    @Override
    public long scan(long cursor, int count, StoreVisitor visitor) {
        return store.table().scan(cursor, count, record -> visitor.visit(store, record));
    }
}
