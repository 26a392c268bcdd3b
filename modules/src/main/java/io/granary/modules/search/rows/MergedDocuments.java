package io.granary.modules.search.rows;

import io.granary.modules.search.expression.Value;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The documents or groups that several nodes have sent, with the fields that the steps need. */
public final class MergedDocuments implements Documents {

    /** @param values first those of {@link NeededFields#sortKeys}, then those of {@link NeededFields#fields} */
    public record Merged(List<@Nullable Value> values, Map<String, Value> all) {}

    private static final int ROW_BYTES = 100;

    private final List<Merged> rows;
    private final List<String> computed;
    private final Map<String, Integer> sortKeys = new HashMap<>();
    private final Map<String, Integer> fields = new HashMap<>();
    private final boolean hashes;
    private final Predicate<String> known;
    private final Predicate<String> sortable;
    private final long unread;
    private int next;

    /**
     * @param needed what the rows have
     * @param known the names of {@link #isKnown}
     * @param sortable the names of {@link #isSortable}
     * @param unread the number of further documents that the nodes have read
     */
    public MergedDocuments(
            List<Merged> rows, List<String> computed, NeededFields needed, boolean hashes, Predicate<String> known, Predicate<String> sortable,
            long unread) {
        this.rows = rows;
        this.computed = computed;
        this.hashes = hashes;
        this.known = known;
        this.sortable = sortable;
        this.unread = unread;
        needed.sortKeys().forEach(name -> sortKeys.put(name, sortKeys.size()));
        needed.fields().forEach(name -> fields.put(name, sortKeys.size() + fields.size()));
    }

    @Override
    public void refresh(long nowMs) {
        // the rows do not change
    }

    @Override
    public long bytes() {
        long bytes = 0;
        for (Merged row : rows) {
            bytes += ROW_BYTES;
            for (Value value : row.values()) {
                bytes += value == null ? 0 : Row.bytes(value);
            }
            for (Map.Entry<String, Value> field : row.all().entrySet()) {
                bytes += ROW_BYTES + field.getKey().length() + Row.bytes(field.getValue());
            }
        }
        return bytes;
    }

    @Override
    public int next() {
        return next < rows.size() ? next++ : END;
    }

    @Override
    public long unread() {
        return unread;
    }

    @Override
    public boolean areHashes() {
        return hashes;
    }

    @Override
    public List<String> computed() {
        return computed;
    }

    @Override
    public boolean isKnown(String name) {
        return known.test(name);
    }

    @Override
    public boolean isSortable(String name) {
        return sortable.test(name);
    }

    @Override
    public @Nullable Value sortKey(int document, String name) {
        Integer place = sortKeys.get(name);
        return place == null ? null : rows.get(document).values().get(place);
    }

    @Override
    public @Nullable Value field(int document, String name) {
        Integer place = fields.get(name);
        return place == null ? rows.get(document).all().get(name) : rows.get(document).values().get(place);
    }

    @Override
    public Map<String, Value> all(int document) {
        return rows.get(document).all();
    }
}
