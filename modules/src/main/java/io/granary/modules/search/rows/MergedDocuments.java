package io.granary.modules.search.rows;

import io.granary.modules.search.expression.Value;
import io.granary.modules.search.schema.Definition;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntFunction;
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
    private final Definition definition;
    private final boolean grouped;
    private final long unread;
    private int next;

    /** Gets the late fields of a document; null if the rows have all fields. */
    private @Nullable IntFunction<@Nullable Merged> late;

    private List<String> lateSources = List.of();

    /** The late fields of the document for which {@link #exists} was called last. */
    private @Nullable Merged opened;

    /**
     * @param needed what the rows have
     * @param grouped whether the rows are groups, which have only the computed values
     * @param unread the number of further documents that the nodes have read
     */
    public MergedDocuments(
            List<Merged> rows, List<String> computed, NeededFields needed, Definition definition, boolean grouped, long unread) {
        this.rows = rows;
        this.computed = computed;
        this.definition = definition;
        this.grouped = grouped;
        this.unread = unread;
        needed.sortKeys().forEach(name -> sortKeys.put(name, sortKeys.size()));
        needed.fields().forEach(name -> fields.put(name, sortKeys.size() + fields.size()));
    }

    /** The keys of some documents. The shards send them in place of {@link LateFields}. */
    public List<String> keys(int[] documents) {
        return Arrays.stream(documents).mapToObj(document -> Objects.requireNonNull(field(document, KEY)).text()).toList();
    }

    /**
     * Begins again with the first document. From now on, the documents of a page also have the late fields.
     *
     * @param read gets the values of {@link LateFields#sources} for a position in the page; null if the key has gone
     */
    public void readLate(LateFields wanted, int[] page, IntFunction<@Nullable Merged> read) {
        int[] positions = new int[rows.size()];
        for (int position = 0; position < page.length; position++) {
            positions[page[position]] = position;
        }
        late = document -> read.apply(positions[document]);
        lateSources = wanted.sources();
        next = 0;
    }

    @Override
    public boolean exists(int document) {
        opened = late == null ? null : late.apply(document);
        return late == null || opened != null;
    }

    @Override
    public void refresh(long nowMs) {
        // the rows do not change
    }

    @Override
    public int count() {
        return rows.size();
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
        return !definition.json();
    }

    @Override
    public List<String> computed() {
        return computed;
    }

    @Override
    public boolean isKnown(String name) {
        return computed.contains(name) || (!grouped && (UNSTORED.contains(name) || definition.field(name) != null));
    }

    @Override
    public boolean isSortable(String name) {
        return computed.contains(name) || (!grouped && (UNSTORED.contains(name) || definition.isSortable(name)));
    }

    @Override
    public @Nullable Value sortKey(int document, String name) {
        Integer place = sortKeys.get(name);
        return place == null ? null : rows.get(document).values().get(place);
    }

    @Override
    public @Nullable Value field(int document, String name) {
        Integer place = fields.get(name);
        if (place != null) {
            return rows.get(document).values().get(place);
        }
        if (opened != null && lateSources.contains(name)) {
            return computed.contains(name) ? sortKey(document, name) : opened.values().get(lateSources.indexOf(name));
        }
        return all(document).get(name);
    }

    @Override
    public Map<String, Value> all(int document) {
        return (opened == null ? rows.get(document) : opened).all();
    }
}
