package io.granary.modules.search;

import static io.granary.slots.command.CommandFlag.READONLY;

import io.granary.modules.search.Ranking.Ranked;
import io.granary.modules.search.expression.Value;
import io.granary.modules.search.index.Index;
import io.granary.modules.search.index.Matches;
import io.granary.modules.search.rows.Aggregation;
import io.granary.modules.search.rows.LateFields;
import io.granary.modules.search.rows.NeededFields;
import io.granary.modules.search.rows.ReplyForm;
import io.granary.modules.search.schema.Words;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.resp.ReplyWriter;
import io.granary.slots.SlotSet;
import io.granary.slots.command.Command;
import io.granary.slots.command.Group;
import io.granary.slots.command.Progress;
import io.granary.slots.command.Reach;
import io.granary.slots.command.SlotCall;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** FT.HYBRID: a search for words and a search for vectors, whose results are merged. */
public final class HybridCommand {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.SEARCH,
        Command.of("FT.HYBRID", "index:string SEARCH query:string VSIM field:string vector:string [options:string [options:string ...]]",
                        SearchAccess.anywhere(HybridCommand::hybrid))
                .arity(-3)
                .doc("8.4.0", "O(N+M) where N and M are the numbers of documents that the two searches read.",
                        "Merges the results of a text search and a vector search.")
                .reach(Reach.FILTERED)
                .flags(READONLY)
                .keySpec(IndexCommands.NAME));

    private HybridCommand() {}

    private static void hybrid(SlotCall call) {
        Progress progress = call.progress();
        AggregateRequest begun = AggregateCommands.begun(call, progress);
        (begun == null ? rows(call, progress) : begun).run(call);
    }

    private static HybridSearches searches(SlotCall call, @Nullable Progress progress) {
        if (progress instanceof HybridSearches begun) {
            if (SearchAccess.has(call, begun.index())) {
                return begun;
            }
            begun.close();
        }
        Index index = SearchAccess.upToDate(call, SearchAccess.noSuchIndex(call));
        return new HybridSearches(call, index, HybridOptions.parse(Words.of(call.request(), 2)), null);
    }

    private static AggregateRequest rows(SlotCall call, @Nullable Progress progress) {
        HybridSearches begun = searches(call, progress);
        begun.complete(call);
        try (HybridSearches searches = begun) {
            HybridOptions options = searches.options();
            List<String> unfinished = searches.unfinished();
            Matches merged = HybridMerge.of(options, searches.index().definition(), searches.byText(), searches.byVector());
            ReplyForm form = new HybridReply(merged.documents().count(), options.changeTotal(), searches.begunMs(), unfinished);
            Aggregation aggregation = new Aggregation(
                    options.steps(), documents(call, searches, merged, options.query.form(call.settings().search())), form,
                    call.keyspace().heapShare(), call.random());
            return AggregateRequest.whole(searches.index(), aggregation, options.query.deadline);
        }
    }

    private static FoundDocuments documents(SlotCall call, HybridSearches searches, Matches merged, JsonForm form) {
        FoundFields fields = new FoundFields(searches.index(), merged, searches::text, form, call);
        FoundDocuments documents = new FoundDocuments(searches.index(), fields, merged, true, false);
        documents.resume();
        return documents;
    }

    /**
     * Writes the best documents of some slots for the node that merges them with those of other nodes. Each has its key, its number, the
     * order in the search for words and in that for vectors, and the fields that the steps need: {@link MergedHybrid} reads this.
     */
    static void writePart(SlotCall call, Index index, SlotSet slots) {
        HybridOptions options = HybridOptions.parse(Words.of(call.request(), 2));
        try (HybridSearches searches = new HybridSearches(call, index, options, slots)) {
            searches.complete(call);
            List<Ranked> byText = searches.byText();
            List<Ranked> byVector = searches.byVector();
            Map<Integer, Value> textOrders = orders(byText);
            Map<Integer, Value> distances = orders(byVector);
            Matches merged = HybridMerge.of(options, index.definition(), byText, byVector);
            FoundDocuments documents = documents(call, searches, merged, options.query.formOfShards());
            documents.refresh(call.nowMs());
            NeededFields needed = NeededFields.of(options.keysOnly ? LateFields.of(options.steps()).early() : options.steps(), documents);
            ReplyWriter reply = call.reply();
            long mark = reply.buffer().mark();
            PartialAggregation.head(reply, documents.computed(), needed, PartialSearch.NO_NEAREST);
            DocumentSet found = merged.documents();
            for (int document = found.next(0); document != DocumentSet.END; document = found.next(document + 1)) {
                NodeSearch.requireShortReply(call);
                reply.array((long) MergedHybrid.PARTS + needed.entries());
                reply.bulk(index.key(document));
                reply.integer(document);
                ValueFrames.write(reply, textOrders.get(document));
                ValueFrames.write(reply, distances.get(document));
                ValueFrames.write(reply, needed, documents, document);
            }
            reply.arrayBefore(mark, MergedAggregations.ENTRIES - 1 + (long) found.count());
        }
    }

    private static Map<Integer, Value> orders(List<Ranked> documents) {
        Map<Integer, Value> orders = new HashMap<>();
        documents.forEach(each -> orders.put(each.document(), Value.of(each.order())));
        return orders;
    }
}
