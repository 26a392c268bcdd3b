package io.granary.modules.search.index;

import io.granary.modules.search.storage.IndexMemory;
import java.util.HashMap;
import java.util.Map;

/** The keys that an index could not take because of an invalid field. */
public final class Failures {

    /** What FT.INFO shows if there was no failure. */
    private static final String NONE = "N/A";

    private static final int EARLY_MAX = 1000;
    private static final int EARLY_KEY_BYTES_MAX = 256;

    /** @param count of the failures; the other values are those of the latest one */
    public record Latest(long count, String error, String key) {

        private static final Latest NOTHING = new Latest(0, NONE, NONE);
        private static final Latest NO_MEMORY = new Latest(1, IndexMemory.NO_ROOM, NONE);

        /** Whether the whole index was abandoned, because it does not fit into the memory. */
        public boolean isOutOfMemory() {
            return error.equals(IndexMemory.NO_ROOM);
        }
    }

    private final Map<String, Latest> byField = new HashMap<>();
    private Latest all = Latest.NOTHING;

    /** The errors by key while the index reads all keys. A key that is written meanwhile is read twice, and must count once. */
    private final Map<String, String> early = new HashMap<>();
    private boolean isScanning;

    void scanning(boolean running) {
        isScanning = running;
    }

    void outOfMemory() {
        all = Latest.NO_MEMORY;
    }

    void add(String field, String key, String error) {
        if (error.equals(early.remove(key))) {
            return;
        }
        if (isScanning && early.size() < EARLY_MAX && key.length() <= EARLY_KEY_BYTES_MAX) {
            early.put(key, error);
        }
        all = new Latest(all.count + 1, error, key);
        byField.put(field, new Latest(ofField(field).count + 1, error, key));
    }

    public Latest all() {
        return all;
    }

    public Latest ofField(String field) {
        return byField.getOrDefault(field, Latest.NOTHING);
    }
}
