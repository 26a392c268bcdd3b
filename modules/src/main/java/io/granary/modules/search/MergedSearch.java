package io.granary.modules.search;

import io.granary.modules.search.expression.Value;
import io.granary.modules.search.schema.Definition;
import io.granary.modules.search.schema.Words;
import io.granary.resp.Frame;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The reply of an FT.SEARCH over several nodes. Each node has sent its best rows, so the best ones of all are among them. With KNN, only the
 * nearest of all documents count, whatever the order of the reply is.
 */
public final class MergedSearch {

    private final SearchOptions options;
    private final Definition definition;

    /** @param request that of the client */
    public MergedSearch(Request request, Definition definition) {
        options = SearchOptions.parse(Words.of(request, 3));
        this.definition = definition;
    }

    /** The time that the client allows for a request; 0 if it sets none. */
    public static int timeoutMs(Request request) {
        if (request.is(0, "FT.HYBRID")) {
            return HybridOptions.parse(Words.of(request, 2)).query.timeoutMs;
        }
        if (request.is(0, "FT.SEARCH")) {
            return SearchOptions.parse(Words.of(request, 3)).timeoutMs;
        }
        return request.is(0, "FT.AGGREGATE") ? AggregateOptions.parse(Words.of(request, 3)).timeoutMs : 0;
    }

    /** Whether the rows or their order depend on scores. */
    public static boolean isScored(Request request) {
        return ScoredQuery.of(request).isNeeded();
    }

    public void write(ReplyWriter reply, List<Frame> parts) {
        long total = 0;
        long nearest = PartialSearch.NO_NEAREST;
        List<MergedRow> rows = new ArrayList<>();
        for (Frame part : parts) {
            if (!(part instanceof Frame.Array(var items)) || items.size() < 2 || !(items.get(0) instanceof Frame.IntegerFrame count)
                    || !(items.get(1) instanceof Frame.IntegerFrame wanted)) {
                throw ValueFrames.malformed();
            }
            total += count.value();
            nearest = wanted.value();
            items.subList(2, items.size()).forEach(row -> rows.add(MergedRow.of(row)));
        }
        // a key that moves to another node at this moment
        Set<String> keys = new HashSet<>();
        int sent = rows.size();
        rows.removeIf(row -> !keys.add(row.key()));
        total -= sent - rows.size();
        List<MergedRow> merged = rows;
        if (nearest != PartialSearch.NO_NEAREST) {
            total = Math.min(total, nearest);
            rows.sort(Comparator.comparingDouble(MergedRow::order));
            merged = rows.subList(0, (int) Math.min(rows.size(), nearest));
        }
        boolean descending = options.sortBy != null && options.sortBy.descending();
        // the names decide last, so the pages that different nodes return fit together
        merged.sort(Comparator.comparing(MergedRow::ranked, Ranking.order(descending)).thenComparing(MergedRow::key));
        int first = Math.min(options.offset, merged.size());
        new Reply(reply).write(merged.subList(first, (int) Math.min(merged.size(), (long) first + options.rows)), total);
    }

    private final class Reply extends RowsReply<MergedRow> {

        private final ReplyWriter reply;

        Reply(ReplyWriter reply) {
            super(reply, definition, options);
            this.reply = reply;
        }

        @Override
        String key(MergedRow row) {
            return row.key();
        }

        @Override
        double score(MergedRow row) {
            return row.score();
        }

        @Override
        @Nullable Value payload(MergedRow row) {
            return row.payload();
        }

        @Override
        @Nullable Value sortKey(MergedRow row) {
            return row.ranked().key();
        }

        @Override
        int fields(MergedRow row) {
            for (Frame each : row.fields()) {
                if (each instanceof Frame.Bulk text) {
                    reply.bulk(text.bytes());
                }
            }
            return row.fields().size() / 2;
        }
    }
}
