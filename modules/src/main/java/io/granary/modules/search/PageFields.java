package io.granary.modules.search;

import io.granary.modules.search.index.Index;
import io.granary.modules.search.index.Matches;
import io.granary.modules.search.rows.LateFields;
import io.granary.modules.search.rows.MergedDocuments.Merged;
import io.granary.modules.search.schema.Words;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.storage.Scores;
import io.granary.resp.Frame;
import io.granary.resp.ReplyWriter;
import io.granary.slots.SlotSet;
import io.granary.slots.command.SlotCall;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The {@link LateFields} of a page on their way between nodes.
 *
 * <pre>
 * request   FT._FIELDS index [ALL] [ARRAYS | EXPANDED] count source .. key ..
 * reply     [[key, [name, value, ..], value of each source ..], ..]
 * </pre>
 */
final class PageFields {

    static final String COMMAND = "FT._FIELDS";
    private static final String ALL = "ALL";

    /** The key and the fields of {@code LOAD *} stand before the values. */
    private static final int BEFORE_VALUES = 2;

    private PageFields() {}

    /** Returns what gets the fields of the key at a position: see {@link PageReader#take}. */
    static IntFunction<@Nullable Merged> of(String index, LateFields late, JsonForm form, List<String> keys, AllShards shards) {
        PageReader reader = new PageReader(keys, shards.share(), (batch, memory) -> {
            List<String> request = new ArrayList<>(late.all() ? List.of(COMMAND, index, ALL) : List.of(COMMAND, index));
            if (form != JsonForm.FIRST) {
                request.add(form.name());
            }
            request.add(Integer.toString(late.fields().size()));
            request.addAll(late.sources());
            request.addAll(batch);
            return shards.ask(request, memory);
        });
        return position -> {
            Frame row = reader.take(position);
            if (row == null) {
                return null;
            }
            if (row.items().size() != BEFORE_VALUES + late.fields().size()) {
                throw ValueFrames.malformed();
            }
            return new Merged(
                    row.items().stream().skip(BEFORE_VALUES).map(ValueFrames::read).toList(), ValueFrames.fields(row.items().get(1)));
        };
    }

    /** Answers for the keys that lie in some slots. */
    static void write(SlotCall call, Index index, SlotSet slots) {
        Words words = Words.of(call.request(), 2);
        boolean all = words.take(ALL);
        JsonForm form = words.take("ARRAYS") ? JsonForm.ARRAYS : words.take("EXPANDED") ? JsonForm.EXPANDED : JsonForm.FIRST;
        List<String> sources = words.list(COMMAND);
        DocumentSet within = index.within(slots);
        DocumentSet none = new DocumentSet(0);
        FoundFields fields = new FoundFields(index, new Matches(none, new Scores(none), null, Map.of()), () -> {
            throw ValueFrames.malformed();
        }, form, call);
        ReplyWriter reply = call.reply();
        long mark = reply.buffer().mark();
        int rows = 0;
        for (String key : words.rest()) {
            int document = index.document(key);
            if (document >= 0 && within.contains(document) && fields.exists(document)) {
                NodeSearch.requireShortReply(call);
                fields.use(document);
                reply.array((long) BEFORE_VALUES + sources.size());
                reply.bulk(key);
                ValueFrames.write(reply, all ? fields.all(document) : Map.of());
                sources.forEach(source -> ValueFrames.write(reply, fields.field(document, source)));
                rows++;
            }
        }
        reply.arrayBefore(mark, rows);
    }
}
