package io.granary.modules.search;

import io.granary.modules.search.expression.Value;
import io.granary.modules.search.rows.ExpandedValues;
import io.granary.modules.search.schema.Definition;
import io.granary.modules.search.schema.Words;
import io.granary.resp.Frame;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.RowMemory;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The reply of an FT.SEARCH over several nodes. Each node has sent its best rows, so the best ones of all are among them. With KNN, only
 * the nearest of all documents count, whatever the order of the reply is. The two rounds of a deep page ({@link Paging}) are the client's
 * request with NOCONTENT and with INKEYS.
 */
public final class MergedSearch {

    private static final int REPLY_MEGABYTES_MAX = 256;

    /** A shard is first asked for its share of the rows, a quarter more, and these. */
    private static final int SPARE_ROWS = 100;

    private final SearchOptions options;
    private final Definition definition;

    /** @param request that of the client */
    public MergedSearch(Request request, Definition definition) {
        options = SearchOptions.parse(Words.of(request, 3));
        this.definition = definition;
    }

    /** The time that the client allows for a request; 0 if it sets none. */
    public static int timeoutMs(Request request) {
        boolean hasQuery = request.is(0, "FT.HYBRID") || request.is(0, "FT.SEARCH") || request.is(0, "FT.AGGREGATE");
        return hasQuery && request.count() > SearchCommand.QUERY ? Math.max(0, ScoredQuery.of(request).options().timeoutMs) : 0;
    }

    /** Whether the rows or their order depend on scores. */
    public static boolean isScored(Request request) {
        return ScoredQuery.of(request).isNeeded();
    }

    public void write(ReplyWriter reply, AllShards shards) {
        Paging.write(reply, Paging.isDeep(options.offset, options.rows), () -> inOneRound(reply, shards), () -> inTwoRounds(reply, shards));
    }

    private void inOneRound(ReplyWriter reply, AllShards shards) {
        try (RowMemory memory = new RowMemory(shards.share())) {
            Page page = merge(shards.search(List.of(), memory));
            new Reply(reply).write(page.rows.iterator(), page.total);
        }
    }

    private void inTwoRounds(ReplyWriter reply, AllShards shards) {
        try (RowMemory memory = new RowMemory(shards.share())) {
            Page page = choose(shards, memory);
            new Reply(reply).write(options.noContent ? page.rows.iterator() : withFields(page.rows, shards), page.total);
        }
    }

    /** Chooses the rows of the page, without their fields. Keys spread evenly, so each shard mostly has to send only its share of them. */
    private Page choose(AllShards shards, RowMemory memory) {
        long end = (long) options.offset + options.rows;
        long likely = end / shards.count() * 5 / 4 + SPARE_ROWS;
        if (likely < Math.min(end, SearchOptions.ROWS_MAX)) {
            Page page = merge(shards.search(List.of("NOCONTENT", "LIMIT", "0", Long.toString(likely)), memory));
            if (page.isCertain) {
                return page;
            }
            memory.give(memory.used());
        }
        return merge(shards.search(List.of("NOCONTENT"), memory));
    }

    private static Iterator<MergedRow> withFields(List<MergedRow> rows, AllShards shards) {
        PageReader reader = new PageReader(rows.stream().map(MergedRow::key).toList(), shards.share(), (keys, memory) -> {
            String count = Integer.toString(keys.size());
            return shards.search(Stream.concat(Stream.of("LIMIT", "0", count, "INKEYS", count), keys.stream()).toList(), memory);
        });
        return IntStream.range(0, rows.size()).boxed().<MergedRow>mapMulti((position, present) -> {
            Frame later = reader.take(position);
            if (later != null) {
                present.accept(rows.get(position).withFieldsOf(later));
            }
        }).iterator();
    }

    /**
     * @param total the number of all documents that match
     * @param isCertain whether the rows that the shards have not sent all come after the page
     */
    private record Page(List<MergedRow> rows, long total, boolean isCertain) {}

    private Page merge(List<Frame> parts) {
        long total = 0;
        long nearest = PartialSearch.NO_NEAREST;
        List<MergedRow> rows = new ArrayList<>();
        // of each shard that has more rows
        List<MergedRow> lastSent = new ArrayList<>();
        for (Frame part : parts) {
            if (!(part instanceof Frame.Array(var items)) || items.size() < 2 || !(items.get(0) instanceof Frame.IntegerFrame count)
                    || !(items.get(1) instanceof Frame.IntegerFrame wanted)) {
                throw ValueFrames.malformed();
            }
            total += count.value();
            nearest = wanted.value();
            items.subList(2, items.size()).forEach(row -> rows.add(MergedRow.of(row)));
            if (items.size() > 2 && items.size() - 2 < count.value()) {
                lastSent.add(rows.getLast());
            }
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
        Comparator<MergedRow> order = Comparator.comparing(MergedRow::ranked, Ranking.order(descending)).thenComparing(MergedRow::key);
        merged.sort(order);
        int first = Math.min(options.offset, merged.size());
        List<MergedRow> page = merged.subList(first, (int) Math.min(merged.size(), (long) first + options.rows));
        return new Page(page, total, options.rows == 0
                || lastSent.stream().allMatch(last -> page.size() == options.rows && order.compare(last, page.getLast()) >= 0));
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
            if (reply.buffer().size() >> 20 >= REPLY_MEGABYTES_MAX) {
                throw new CommandException("The reply is longer than " + REPLY_MEGABYTES_MAX + " MB. Use a lower LIMIT or fewer fields");
            }
            for (int i = 0; i < row.fields().size(); i++) {
                Frame each = row.fields().get(i);
                if (options.expands && i % 2 == 1) {
                    ExpandedValues.write(reply, ValueFrames.present(each));
                } else if (each instanceof Frame.Bulk text) {
                    reply.bulk(text.bytes());
                }
            }
            return row.fields().size() / 2;
        }
    }
}
