package io.granary.modules.search;

import io.granary.modules.search.Ranking.Ranked;
import io.granary.modules.search.expression.Value;
import io.granary.modules.search.index.Index;
import io.granary.modules.search.index.Matches;
import io.granary.modules.search.rows.ExpandedValues;
import io.granary.modules.search.rows.Step.Loaded;
import io.granary.modules.search.storage.Scores;
import io.granary.resp.ReplyWriter;
import io.granary.slots.command.SlotCall;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Writes the documents that an index has found. */
final class SearchReply extends RowsReply<Ranked> {

    private final ReplyWriter reply;
    private final Index index;
    private final SearchOptions options;
    private final Matches matches;
    private final FoundFields found;
    private final Excerpts.@Nullable Texts texts;
    private boolean isPart;

    /** @param texts what SUMMARIZE and HIGHLIGHT change; null without them */
    SearchReply(
            ReplyWriter reply, Index index, SearchOptions options, Matches matches, FoundFields found, Excerpts.@Nullable Texts texts) {
        super(reply, index.definition(), options);
        this.reply = reply;
        this.index = index;
        this.options = options;
        this.matches = matches;
        this.found = found;
        this.texts = texts;
    }

    void write(List<Ranked> rows) {
        write(rows.iterator(), matches.documents().count());
    }

    /** Writes the rows for the node that merges them with those of other nodes: {@link MergedRow} reads them. */
    void writePart(SlotCall call, List<Ranked> rows, int nearest) {
        isPart = true;
        reply.array(2 + (long) rows.size());
        reply.integer(matches.documents().count());
        reply.integer(nearest);
        for (Ranked row : rows) {
            NodeSearch.requireShortReply(call);
            reply.array(MergedRow.PARTS);
            reply.bulk(key(row));
            reply.integer(row.document());
            ValueFrames.write(reply, row.key());
            ValueFrames.write(reply, Value.of(matches.order(row.document())));
            ValueFrames.write(reply, Value.of(score(row)));
            ValueFrames.write(reply, payload(row));
            long mark = reply.buffer().mark();
            reply.arrayBefore(mark, options.noContent ? 0 : 2L * fields(row));
        }
    }

    /** Each row of a reply begins with its key, which counts as a use. */
    @Override
    String key(Ranked row) {
        found.use(row.document());
        return index.key(row.document());
    }

    @Override
    double score(Ranked row) {
        return matches.scores().of(row.document());
    }

    @Override
    @Nullable Value payload(Ranked row) {
        String source = options.withPayloads ? index.definition().payloadField() : null;
        Value payload = source == null ? null : found.field(row.document(), source);
        return payload == null ? null : payload.first();
    }

    @Override
    @Nullable Value sortKey(Ranked row) {
        return row.key();
    }

    private void write(Map<String, Value> fields) {
        fields.forEach((name, value) -> {
            reply.bulk(name);
            if (!options.expands) {
                reply.bulk(value.text());
            } else if (isPart) {
                ValueFrames.write(reply, value);
            } else {
                ExpandedValues.write(reply, value);
            }
        });
    }

    // -- fields

    /**
     * Writes the fields of a row: distances first, then the field of SORTBY, then the others in the order of RETURN or of the key. Returns
     * their number.
     */
    @Override
    int fields(Ranked row) {
        Map<String, Value> fields = new LinkedHashMap<>();
        List<Loaded> returned = options.returned;
        if (returned != null) {
            returned(row, returned, fields);
            write(fields);
            return fields.size();
        }
        matches.distances().forEach((name, distance) -> add(fields, name, distance, row));
        if (options.sortBy != null && row.key() != null) {
            String name = options.sortBy.name();
            Value stored = found.hasArrays() ? found.shownKey(row.document(), name) : found.stored(row.document(), name);
            fields.putIfAbsent(name, shown(name, stored == null ? row.key() : stored));
        }
        fields.keySet().removeIf(this::isHidden);
        if (texts != null || found.hasArrays()) {
            found.all(row.document())
                .forEach((name, value) -> fields.computeIfAbsent(name, _ -> isHidden(name) ? null : shown(name, value)));
            write(fields);
            return fields.size();
        }
        write(fields);
        return fields.size() + found.reply(row.document(), reply, name -> fields.containsKey(name) || isHidden(name));
    }

    private static void add(Map<String, Value> fields, String name, Scores distance, Ranked row) {
        if (distance.has(row.document())) {
            fields.put(name, Value.of(distance.of(row.document())));
        }
    }

    private void returned(Ranked row, List<Loaded> returned, Map<String, Value> fields) {
        matches.distances().forEach((name, distance) ->
            returned.stream().filter(each -> each.source().equals(name)).forEach(each -> add(fields, each.name(), distance, row)));
        if (options.sortBy != null) {
            String sorted = options.sortBy.name();
            returned.stream().filter(each -> each.source().equals(sorted)).forEach(each -> add(fields, each, row));
        }
        returned.forEach(each -> add(fields, each, row));
    }

    private void add(Map<String, Value> fields, Loaded returned, Ranked row) {
        Value value = fields.containsKey(returned.name()) || isHidden(returned.source())
                ? null : found.field(row.document(), returned.source());
        if (value != null) {
            fields.put(returned.name(), shown(returned.source(), value));
        }
    }

    private Value shown(String name, Value value) {
        return texts == null ? value : texts.show(name, value);
    }

    private boolean isHidden(String name) {
        return index.definition().hides(name);
    }
}
