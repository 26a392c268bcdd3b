package io.granary.slots.keyspace;

import io.granary.resp.CliText;
import io.granary.resp.Frame;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The keys of a database whose values were found damaged. A thread changes the entries of a slot with the slot's lock, through {@link
 * NotedKeys}. The names can be read without a lock.
 */
public final class DamagedKeys {

    /** Further keys are not remembered, so each read finds their damage again. */
    private static final int KEYS_MAX = 1000;
    private static final int SHOWN_BYTES_MAX = 128;

    private record Key(int slot, String name) {}

    private final Map<Long, Key> byHash = new ConcurrentHashMap<>();

    DamagedKeys() {}

    /** The name of a key for logs and errors: shortened, and in the quotes and escapes that redis-cli prints and reads. */
    public static String shown(MemorySegment key, long offset, long length) {
        byte[] beginning = key.asSlice(offset, Math.min(length, SHOWN_BYTES_MAX)).toArray(ValueLayout.JAVA_BYTE);
        return CliText.of(new Frame.Bulk(beginning)) + (length > SHOWN_BYTES_MAX ? "..." : "");
    }

    public static String shown(SlotStore store, long record) {
        return shown(store.memory(), store.keyOffset(record), store.keyLength(record));
    }

    void add(SlotStore store, long record) {
        if (byHash.size() < KEYS_MAX) {
            byHash.put(store.hash(record), new Key(store.slot(), shown(store, record)));
        }
    }

    boolean contains(long hash) {
        return byHash.containsKey(hash);
    }

    void remove(long hash) {
        byHash.remove(hash);
    }

    void removeSlot(int slot) {
        byHash.values().removeIf(key -> key.slot == slot);
    }

    List<String> names() {
        return byHash.isEmpty() ? List.of() : byHash.values().stream().map(Key::name).sorted().toList();
    }
}
