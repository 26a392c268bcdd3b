package io.granary.modules.timeseries;

import io.granary.modules.timeseries.storage.Label;
import io.granary.slots.command.NameFilter;
import io.granary.slots.command.RowMemory;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The groups of {@code TS.MRANGE ... GROUPBY}, which are reduced in steps, so that only a batch of their input is on the heap.
 *
 * <p>The first search finds all series, but brings only one batch of rows. Further searches ask for the deferred series by key. Each step
 * merges some series of a group into the compressed rows of the previous step. The shards do not reduce their own series, because the last
 * digits of a sum depend on the order of its terms: this order is that of the keys, wherever they are stored.
 */
final class SeriesGroups {

    /** A batch takes about this fraction of the heap for searches, and at most the following size. */
    private static final int BATCHES_IN_SHARE = 32;
    private static final long BATCH_BYTES_MAX = 8 << 20;

    /** About the size of a row that compresses badly. */
    private static final int ROW_BYTES = 10;

    /** About the heap for a {@link Member} beside its key, and for a decoded result beside its piece. */
    private static final int MEMBER_BYTES = 96;
    private static final int DECODED_BYTES = 640;

    private final RangeQuery range;
    private final LabelQuery.Grouping grouping;
    private final LabelQuery.Searches searches;
    private final NameFilter readable;
    private final RowMemory memory;
    private final long batchBytes;
    private final SortedMap<String, List<Member>> groups = new TreeMap<>();

    /** The members whose rows have not been asked for, in the order in which they are reduced. */
    private final Queue<Member> deferred = new ArrayDeque<>();

    /** The heap that the latest batch of deferred rows has taken. */
    private long fetchedBytes;

    /** A series of a group. */
    private static final class Member {

        private final String key;

        /** The estimated number of rows, while they have not been asked for. */
        private long deferredRows;

        /** Null while the rows are deferred, if the series has gone meanwhile, and after its step. */
        private @Nullable List<byte[]> result;

        Member(String key) {
            this.key = key;
        }
    }

    /** Runs the first search. */
    SeriesGroups(RangeQuery range, LabelQuery.Grouping grouping, LabelQuery.Searches searches, NameFilter readable, RowMemory memory) {
        this.range = range;
        this.grouping = grouping;
        this.searches = searches;
        this.readable = readable;
        this.memory = memory;
        batchBytes = Math.min(memory.share().bytes() / BATCHES_IN_SHARE, BATCH_BYTES_MAX);
        SeriesScope first = new SeriesScope(true, batchBytes / ROW_BYTES / searches.shards(), List.of());
        SortedResults.forEach(searches.run(first), readable, memory, this::add);
        groups.values().forEach(members -> members.stream().filter(member -> member.deferredRows > 0).forEach(deferred::add));
    }

    private void add(String key, List<byte[]> result) {
        FoundSeries series = new FoundSeries(result);
        for (Label label : grouping.select(series.labels)) {
            memory.take((long) MEMBER_BYTES + key.length() + (groups.containsKey(label.value()) ? 0 : 2L * MEMBER_BYTES + label.bytes()));
            Member member = new Member(key);
            member.deferredRows = series.deferredRows;
            member.result = series.deferredRows > 0 ? null : result;
            groups.computeIfAbsent(label.value(), _ -> new ArrayList<>()).add(member);
        }
    }

    int size() {
        return groups.size();
    }

    /** Receives the groups. */
    @FunctionalInterface
    interface Visitor {

        /** @param value that of the label */
        void visit(String value, List<String> keys, ReducedRows rows);
    }

    /** Reduces one group after another, in the order of their label values. */
    void forEach(Visitor visitor) {
        groups.forEach((value, members) -> reduce(value, members, visitor));
    }

    private void reduce(String value, List<Member> members, Visitor visitor) {
        List<byte[]> earlier = List.of();
        for (int next = 0; next < members.size(); ) {
            // Each step copies the earlier rows. Steps that grow with these keep the total time linear.
            long earlierBytes = earlier.stream().mapToLong(piece -> piece.length).sum();
            long stepBytes = Math.max(batchBytes, earlierBytes);
            if (members.get(next).deferredRows > 0) {
                fetch(stepBytes / ROW_BYTES);
            }
            List<Rows> inputs = new ArrayList<>(earlier.isEmpty() ? List.of() : List.of(new FoundSeries(earlier)));
            long decodedBytes = 0;
            do {
                decodedBytes += open(members.get(next++), inputs);
            } while (next < members.size() && members.get(next).deferredRows == 0 && decodedBytes < stepBytes);
            ReducedRows rows = new ReducedRows(inputs, !earlier.isEmpty(), grouping.reducer(), range.isReverse());
            if (next < members.size()) {
                earlier = encode(rows);
            } else {
                visitor.visit(value, members.stream().map(member -> member.key).toList(), rows);
            }
            memory.give(earlierBytes + decodedBytes);
        }
    }

    /** Adds the rows of a member to the inputs of a step. Returns the heap that they have taken. */
    private long open(Member member, List<Rows> inputs) {
        List<byte[]> result = member.result;
        if (result == null) {
            return 0;
        }
        long bytes = (long) DECODED_BYTES + result.getFirst().length;
        memory.take(bytes);
        inputs.add(new FoundSeries(result));
        member.result = null;
        return bytes;
    }

    private List<byte[]> encode(ReducedRows rows) {
        List<byte[]> pieces = new ArrayList<>();
        FoundSeries.encode("", List.of(), rows, range.count(), piece -> {
            memory.take(piece.length);
            pieces.add(piece);
        });
        return pieces;
    }

    /** Gets the rows of the next deferred members. All members of the previous batch have been reduced. */
    private void fetch(long rowsMax) {
        Map<String, Member> batch = new HashMap<>();
        long rows = 0;
        long keyBytes = 0;
        do {
            Member member = deferred.remove();
            batch.put(member.key, member);
            rows += member.deferredRows;
            keyBytes += member.key.length() + 1;
            member.deferredRows = 0;
        } while (!deferred.isEmpty() && rows + deferred.element().deferredRows <= rowsMax && keyBytes < SeriesScope.KEYS_BYTES_MAX);
        memory.give(fetchedBytes);
        long usedBefore = memory.used();
        List<byte[]> pieces = searches.run(new SeriesScope(true, Long.MAX_VALUE, List.copyOf(batch.keySet())));
        SortedResults.forEach(pieces, readable, memory, (key, result) -> {
            Member member = batch.get(key);
            if (member != null) {
                member.result = result;
            }
        });
        fetchedBytes = memory.used() - usedBefore;
    }
}
