package io.granary.modules.search;

import io.granary.modules.search.index.Catalog;
import io.granary.slots.command.Effects;
import io.granary.slots.command.SlotCall;
import io.granary.slots.hash.HashValue;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.Layouts;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.packed.Listpack;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;

/**
 * Changes the definitions of indexes ({@link Catalog}), or the words of a dictionary. Replicas and files get the same change of the hash,
 * so they need to know nothing of search.
 */
final class CatalogWriter {

    private final SlotCall call;
    private final SlotStore store;
    private final MemorySegment key;
    private final int length;
    private final long hash;

    CatalogWriter(SlotCall call) {
        this(call, Catalog.key(call.keyspace(), call.store()));
    }

    /** @param name the reserved key of the hash that changes */
    CatalogWriter(SlotCall call, String name) {
        this.call = call;
        store = call.store();
        key = segment(name);
        length = name.length();
        hash = call.hash(key, 0, length);
    }

    private static MemorySegment segment(String text) {
        return Layouts.nativeCopy(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    /** Returns whether the field is new. */
    boolean put(String field, String value) {
        long record = store.find(key, 0, length, hash);
        if (!call.isPresent(record, ValueType.HASH)) {
            MemorySegment empty = call.scratch(Listpack.EMPTY_BYTES);
            Listpack.writeEmpty(empty, 0);
            record = store.put(
                    key, 0, length, hash, empty, 0, Listpack.EMPTY_BYTES, Encoding.LISTPACK.kind(ValueType.HASH), SlotCall.NO_EXPIRY);
        }
        MemorySegment name = segment(field);
        MemorySegment text = segment(value);
        HashValue all = new HashValue(store, record, hash, call.trees());
        boolean added;
        try {
            added = all.put(name, 0, field.length(), text, 0, value.length(), HashValue.NO_EXPIRY, call.settings().limits());
        } catch (MemoryExhaustedException full) {
            removeIfEmpty(all);
            throw full;
        }
        changed("hset");
        if (call.recording()) {
            request("HSET", 4).argCopy(name, 0, field.length()).argCopy(text, 0, value.length());
        }
        return added;
    }

    /** Returns whether the hash had the field. */
    boolean remove(String field) {
        long record = store.find(key, 0, length, hash);
        if (!call.isPresent(record, ValueType.HASH)) {
            return false;
        }
        MemorySegment name = segment(field);
        HashValue all = new HashValue(store, record, hash, call.trees());
        if (!all.remove(name, 0, field.length())) {
            return false;
        }
        removeIfEmpty(all);
        changed("hdel");
        if (call.recording()) {
            request("HDEL", 3).argCopy(name, 0, field.length());
        }
        return true;
    }

    private void removeIfEmpty(HashValue all) {
        if (all.size() == 0) {
            store.remove(all.record(), hash);
        }
    }

    private void changed(String event) {
        call.changedMany(1);
        store.changed(key, 0, length, event);
    }

    private Effects request(String command, int arguments) {
        return call.rewrite(arguments).arg(command).argCopy(key, 0, length);
    }
}
