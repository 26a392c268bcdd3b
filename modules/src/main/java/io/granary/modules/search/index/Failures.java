package io.granary.modules.search.index;

import java.util.HashMap;
import java.util.Map;

/** The keys that an index could not take because of an invalid field. */
public final class Failures {

    /** What FT.INFO shows if there was no failure. */
    private static final String NONE = "N/A";

    /** @param count of the failures; the other values are those of the latest one */
    public record Latest(long count, String error, String key) {

        private static final Latest NOTHING = new Latest(0, NONE, NONE);
    }

    private final Map<String, Latest> byField = new HashMap<>();
    private Latest all = Latest.NOTHING;

    void add(String field, String key, String error) {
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
