package io.granary.modules.search;

import io.granary.modules.search.Ranking.Ranked;
import io.granary.modules.search.expression.Value;
import io.granary.modules.search.index.Matches;
import io.granary.modules.search.rows.Aggregation;
import io.granary.modules.search.rows.Documents;
import io.granary.modules.search.rows.MergedDocuments;
import io.granary.modules.search.rows.MergedDocuments.Merged;
import io.granary.modules.search.rows.NeededFields;
import io.granary.modules.search.schema.Definition;
import io.granary.modules.search.schema.Words;
import io.granary.modules.search.storage.Scores;
import io.granary.resp.Frame;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The reply of an FT.HYBRID over several nodes. Each node has sent its best documents of both searches, so the best ones of all are among
 * them.
 */
public final class MergedHybrid {

    /** What stands before the fields of a document: its key, its number and its order in both searches. */
    static final int PARTS = 4;

    private final HybridOptions options;
    private final Definition definition;

    /** @param request that of the client */
    public MergedHybrid(Request request, Definition definition) {
        options = HybridOptions.parse(Words.of(request, 2));
        this.definition = definition;
    }

    /**
     * A document that a node has found.
     *
     * @param text its order in the search for words; null if this has not found it
     * @param vector its distance; null if the search for vectors has not found it
     */
    private record Found(String key, long number, @Nullable Value text, @Nullable Value vector, Merged fields) {

        static Found of(Frame frame, NeededFields needed) {
            if (!(frame instanceof Frame.Array(var items))) {
                throw ValueFrames.malformed();
            }
            Merged fields = ValueFrames.read(items, PARTS, needed);
            return new Found(
                    items.get(0).text(), ValueFrames.number(items.get(1)), ValueFrames.read(items.get(2)), ValueFrames.read(items.get(3)),
                    fields);
        }
    }

    /** @param unixMs the clock */
    public void write(ReplyWriter reply, AllShards shards, RandomGenerator random, LongSupplier unixMs) {
        long begunMs = unixMs.getAsLong();
        Paging.write(reply, definition.name(), options.steps(), options.query.formOfShards(), shards, random, (parts, start) -> {
            try (Aggregation aggregation = merge(parts, start, begunMs)) {
                MergedAggregations.write(aggregation, Long.MAX_VALUE, reply, random, unixMs.getAsLong());
            }
        });
    }

    private Aggregation merge(List<Frame> parts, Paging.Start start, long begunMs) {
        List<Frame> first = parts.getFirst().items();
        NeededFields needed = MergedAggregations.needed(first);
        List<Found> found = new ArrayList<>();
        for (Frame part : parts) {
            part.items().subList(MergedAggregations.ENTRIES - 1, part.items().size()).forEach(each -> found.add(Found.of(each, needed)));
        }
        // as on a single node, the older of two equal documents comes first
        found.sort(Comparator.comparingLong(Found::number).thenComparing(Found::key));
        // a key that moves to another node at this moment
        Set<String> keys = new HashSet<>();
        found.removeIf(each -> !keys.add(each.key));
        int nearest = Double.isNaN(options.radius) ? options.nearest : Integer.MAX_VALUE;
        Matches merged = HybridMerge.of(
                options, definition, best(found.stream().map(Found::text).toList(), options.fusion.window()),
                best(found.stream().map(Found::vector).toList(), Math.min(nearest, options.fusion.window())));
        HybridReply reply = new HybridReply(merged.documents().count(), options.changeTotal(), begunMs, List.of());
        return start.of(options.steps(), documents(found, merged, needed), reply);
    }

    /** The first documents in an order. A document without a value is not among them. */
    private static List<Ranked> best(List<@Nullable Value> orders, int most) {
        return IntStream.range(0, orders.size()).filter(each -> orders.get(each) != null)
                .mapToObj(each -> new Ranked(each, orders.get(each))).sorted(Ranking.order(false)).limit(most).toList();
    }

    private MergedDocuments documents(List<Found> found, Matches merged, NeededFields needed) {
        List<Merged> rows = IntStream.range(0, found.size()).filter(merged.documents()::contains).boxed()
                .sorted(Comparator.comparingDouble(merged::order))
                .map(each -> new Merged(values(found.get(each), each, merged, needed), found.get(each).fields.all())).toList();
        return new MergedDocuments(rows, List.copyOf(merged.distances().keySet()), needed, definition, false, 0);
    }

    /** The values that a node has sent, with the scores of all nodes. */
    private static List<@Nullable Value> values(Found found, int document, Matches merged, NeededFields needed) {
        List<@Nullable Value> values = new ArrayList<>(found.fields.values());
        for (int i = 0; i < values.size(); i++) {
            int ofSortKeys = needed.sortKeys().size();
            String name = i < ofSortKeys ? needed.sortKeys().get(i) : needed.fields().get(i - ofSortKeys);
            Scores scores = name.equals(Documents.SCORE) ? merged.scores() : merged.distances().get(name);
            if (scores != null) {
                values.set(i, scores.has(document) ? Value.of(scores.of(document)) : null);
            }
        }
        return values;
    }
}
