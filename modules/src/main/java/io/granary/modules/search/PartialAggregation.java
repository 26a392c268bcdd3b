package io.granary.modules.search;

import io.granary.modules.search.expression.Value;
import io.granary.modules.search.index.Index;
import io.granary.modules.search.index.Matches;
import io.granary.modules.search.query.Nearest;
import io.granary.modules.search.query.ParsedQuery;
import io.granary.modules.search.rows.DividedSteps;
import io.granary.modules.search.rows.LateFields;
import io.granary.modules.search.rows.NeededFields;
import io.granary.modules.search.rows.NodeRows;
import io.granary.modules.search.rows.Step;
import io.granary.modules.search.schema.Words;
import io.granary.resp.ReplyWriter;
import io.granary.slots.SlotSet;
import io.granary.slots.command.Progress;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.HeapShare;
import java.util.List;

/**
 * The part of an FT.AGGREGATE over several nodes that one of them runs. Its reply has the names of the values that each row has in any
 * case, and those of the other values, before the rows. After them is the number of documents that pass the filters and are not among the
 * rows. {@link MergedAggregations} merges the replies.
 */
final class PartialAggregation {

    static final Progress NOTHING_KEPT = new Progress() {};

    /** The scope that asks for the states of reducers whose documents version 0.7.0 sends: see {@link DividedSteps}. */
    static final String STATES = "states";

    /** Stands in place of the number of nearest documents if the rows have such states. */
    static final int WITH_STATES = -2;

    private PartialAggregation() {}

    /** Runs the steps of {@link DividedSteps#atNodes} for the documents of some slots. */
    static void run(SlotCall call, Index index, SlotSet slots, boolean sendsStates) {
        AggregateOptions options = AggregateOptions.parse(Words.of(call.request(), 3));
        SearchCommand search = new SearchCommand(call, index, options.query, slots);
        ParsedQuery query = search.parse();
        Matches matches = search.find(query, options.addsScores, null);
        FoundFields fields = new FoundFields(index, matches, () -> query, search.form(), call);
        Nearest nearest = query.nearest();
        boolean byDistance = nearest != null;
        FoundDocuments documents = new FoundDocuments(index, fields, matches, byDistance, options.addsScores);
        List<Step> all = options.keysOnly ? LateFields.of(options.steps).early() : options.steps;
        DividedSteps steps = DividedSteps.of(all, byDistance, sendsStates);
        ReplyWriter reply = call.reply();
        HeapShare share = call.keyspace().heapShare();
        Runnable pause = () -> call.pause(NOTHING_KEPT);
        long[] count = new long[1];
        if (steps.grouped()) {
            List<String> names = NodeRows.names((Step.GroupBy) steps.atNodes().getLast());
            List<String> sent = sendsStates ? names.subList(0, names.size() - 1) : names;
            long mark = reply.buffer().mark();
            head(reply, sent, new NeededFields(sent, List.of(), false), sendsStates ? WITH_STATES : PartialSearch.NO_NEAREST);
            NodeRows.read(steps.atNodes(), documents, share, call.random(), pause, (_, values) -> {
                reply.array(sent.size() + 1L);
                ValueFrames.write(reply, sendsStates ? values.getLast() : Value.of(0));
                values.subList(0, sent.size()).forEach(value -> ValueFrames.write(reply, value));
                count[0]++;
            });
            reply.integer(0);
            reply.arrayBefore(mark, MergedAggregations.ENTRIES + count[0]);
            return;
        }
        NeededFields needed = NeededFields.of(all, documents);
        long mark = reply.buffer().mark();
        head(reply, documents.computed(), needed, nearest == null ? PartialSearch.NO_NEAREST : nearest.count());
        long read = NodeRows.read(steps.atNodes(), documents, share, call.random(), pause, (document, _) -> {
            NodeSearch.requireShortReply(call);
            reply.array(1L + needed.entries());
            ValueFrames.write(reply, Value.of(byDistance ? matches.order(document) : document));
            ValueFrames.write(reply, needed, documents, document);
            count[0]++;
        });
        reply.integer(read - count[0]);
        reply.arrayBefore(mark, MergedAggregations.ENTRIES + count[0]);
    }

    /** Writes what stands before the rows. */
    static void head(ReplyWriter reply, List<String> computed, NeededFields needed, int nearest) {
        SearchText.reply(reply, computed);
        SearchText.reply(reply, needed.sortKeys());
        SearchText.reply(reply, needed.fields());
        reply.integer(needed.all() ? 1 : 0);
        reply.integer(nearest);
    }
}
