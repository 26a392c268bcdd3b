package io.granary.modules.search;

import io.granary.modules.search.expression.Fields;
import io.granary.modules.search.expression.Value;
import io.granary.modules.search.index.Index;
import io.granary.modules.search.index.KeyReader;
import io.granary.modules.search.index.Matches;
import io.granary.modules.search.index.Source;
import io.granary.modules.search.query.ParsedQuery;
import io.granary.modules.search.rows.Documents;
import io.granary.modules.search.schema.Field;
import io.granary.modules.search.schema.Field.Flag;
import io.granary.modules.search.schema.FieldType;
import io.granary.modules.search.storage.Scores;
import io.granary.modules.search.text.Highlighter;
import io.granary.modules.search.text.Letters;
import io.granary.resp.ReplyWriter;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.KeyTouch;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.EvictionPolicy;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The fields of the documents that a query has found. They come from the query, from the index, or from the keys. */
final class FoundFields {

    private static final int NONE = -1;

    private final Index index;
    private final Matches matches;
    private final KeyReader reader;
    private final JsonForm form;
    private final KeyTouch touch;
    private final boolean evicts;
    /** Parsed paths and names that are not in the schema. */
    private final Map<String, Source> sources = new HashMap<>();
    /** Asked for only if a client wants to see the words that were found. */
    private final Supplier<ParsedQuery> query;
    private @Nullable Highlighter highlighter;
    private long nowMs;
    /** The document whose key the reader has read last. */
    private int opened = NONE;
    private boolean openedExists;
    /** The document whose use was counted last. */
    private int used = NONE;

    FoundFields(Index index, Matches matches, Supplier<ParsedQuery> query, JsonForm form, SlotCall call) {
        this.index = index;
        this.matches = matches;
        nowMs = call.nowMs();
        touch = call.keyTouch();
        evicts = call.settings().policy() != EvictionPolicy.NOEVICTION || call.keyspace().groups().active();
        this.query = query;
        this.form = index.definition().json() ? form : JsonForm.FIRST;
        reader = index.newReader();
    }

    /** Keys may have changed since the last call. */
    void refresh(long atMs) {
        nowMs = atMs;
        opened = NONE;
    }

    /** Whether the key of a document exists. */
    boolean exists(int document) {
        if (document != opened) {
            opened = document;
            openedExists = reader.open(index.key(document), nowMs);
        }
        return openedExists;
    }

    /** Counts a use of a document's key for eviction. */
    void use(int document) {
        if (document != used && exists(document)) {
            used = document;
            reader.touch(touch);
        }
    }

    /** As {@link #use}, for a value that the index may have. Its key is looked up only if the node evicts keys. */
    void useIndexed(int document) {
        if (evicts) {
            use(document);
        }
    }

    /** Whether the name is that of a field in the schema or of a value that the query has computed. */
    boolean isKnown(String name) {
        return isComputed(name) || index.definition().field(name) != null;
    }

    /** Whether the name is that of the key, the score or a distance. */
    boolean isComputed(String name) {
        return Documents.UNSTORED.contains(name) || matches.distances().containsKey(name);
    }

    private @Nullable Value computed(int document, String name) {
        Scores distance = matches.distances().get(name);
        if (distance != null) {
            return distance.has(document) ? Value.of(distance.of(document)) : null;
        }
        if (name.equals(Documents.KEY)) {
            return Value.of(index.key(document));
        }
        if (name.equals(Fields.MATCHED_TERMS)) {
            return matchedTerms(document);
        }
        return name.equals(Documents.SCORE) ? Value.of(matches.scores().of(document)) : null;
    }

    /** The words of the query that the texts of a document have. */
    private Value matchedTerms(int document) {
        if (highlighter == null) {
            highlighter = new Highlighter(index.words(), query.get());
        }
        Set<String> found = new LinkedHashSet<>();
        for (Field field : index.definition().fields()) {
            Value value = field.type() == FieldType.TEXT ? read(document, field.name()) : null;
            if (value != null && value.first() instanceof Value.Text(String text)) {
                highlighter.addFound(field.name(), text, found);
            }
        }
        return new Value.Items(found.stream().map(Value::of).toList());
    }

    /**
     * A value as replies show it; null if the document lacks it.
     *
     * @param name a known name, another field of the hash, or a JSON path
     */
    @Nullable Value field(int document, String name) {
        Value computed = computed(document, name);
        return computed != null ? computed : read(document, name);
    }

    /** A value of the document itself, even if a computed one has the same name. */
    private @Nullable Value read(int document, String name) {
        if (!exists(document)) {
            return null;
        }
        Source source = source(name);
        Field field = index.definition().field(name);
        if (source != null && form != JsonForm.FIRST) {
            Value all = reader.matches(source);
            boolean staysPlain = form == JsonForm.ARRAYS && field != null && field.is(Flag.SORTABLE) && source.isDefinite();
            if (all == null || !staysPlain || all.text().startsWith("[[")) {
                return all;
            }
        }
        Value value = source == null ? null : reader.value(source);
        return value != null && field != null && field.type() == FieldType.NUMERIC && !Double.isNaN(value.number())
                ? Value.of(value.number()) : value;
    }

    /** Where a value lies in a key; null if this is no valid path. As in Redis, no document has such a value. */
    private @Nullable Source source(String name) {
        Source known = index.source(name);
        return known != null ? known : sources.computeIfAbsent(name, text -> {
            try {
                return Source.of(text, index.definition().json());
            } catch (CommandException _) {
                return null;
            }
        });
    }

    /** As {@link #sortKey}, for a reply. */
    @Nullable Value shownKey(int document, String name) {
        return hasArrays() && !isComputed(name) ? field(document, name) : sortKey(document, name);
    }

    boolean hasArrays() {
        return form != JsonForm.FIRST;
    }

    /** A known field in the form by which documents are sorted and grouped; null if the document lacks it. */
    @Nullable Value sortKey(int document, String name) {
        Field field = index.definition().field(name);
        if (isComputed(name) || field == null) {
            return computed(document, name);
        }
        if (field.type() == FieldType.NUMERIC && !field.is(Flag.NOINDEX)) {
            double number = index.number(name, document);
            return Double.isNaN(number) ? null : Value.of(number);
        }
        Value value = field(document, name);
        return value == null ? null : sortable(field, value.first());
    }

    /** A field of the hash as it is stored; null if the document lacks it, or is no hash. */
    @Nullable Value stored(int document, String name) {
        return !index.definition().json() && exists(document) ? reader.value(Source.of(name, false)) : null;
    }

    /** Writes all fields of a document but some. Returns their number. */
    int reply(int document, ReplyWriter reply, Predicate<String> leavesOut) {
        return exists(document) ? reader.reply(reply, leavesOut) : 0;
    }

    /** All fields of the hash, or the document as {@code $} if it is JSON. */
    Map<String, Value> all(int document) {
        Value whole = hasArrays() ? field(document, "$") : null;
        return whole != null ? Map.of("$", whole) : exists(document) ? reader.all() : Map.of();
    }

    /** The form of a SORTABLE field by which documents are sorted and grouped. */
    private static Value sortable(Field field, Value value) {
        if (field.type() == FieldType.NUMERIC) {
            double number = value.number();
            return Double.isNaN(number) ? value : Value.of(number);
        }
        // in lower case, and with two letters for the German one (in UTF-8)
        return field.is(Flag.SORTABLE) && !field.is(Flag.UNF) && value instanceof Value.Text(String text)
                ? Value.of(Letters.lower(text).replace("\u00C3\u009F", "ss")) : value;
    }
}
