package io.granary.modules.timeseries;

import static io.granary.modules.timeseries.SeriesArguments.ABSENT;
import static io.granary.modules.timeseries.SeriesArguments.error;
import static io.granary.modules.timeseries.SeriesArguments.find;
import static io.granary.modules.timeseries.SeriesArguments.wrongArity;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WHOLE_KEYSPACE;

import io.granary.modules.timeseries.storage.Aggregator;
import io.granary.modules.timeseries.storage.Label;
import io.granary.modules.timeseries.storage.Series;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.slots.command.Body;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Group;
import io.granary.slots.command.KeyTouch;
import io.granary.slots.command.NameFilter;
import io.granary.slots.command.Reach;
import io.granary.slots.command.RowMemory;
import io.granary.slots.keyspace.KeyTerms;
import io.granary.slots.keyspace.Keyspace;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A request that selects series by their labels. Each node {@linkplain #search searches} its own slots, and one node
 * {@linkplain #reply merges} the results.
 */
public final class LabelQuery {

    private static final String LABELS = "[WITHLABELS | SELECTED_LABELS label:string [label:string ...]] ";
    private static final String FILTER = "FILTER filterExpr:string [filterExpr:string ...]";
    private static final String RANGE = "fromTimestamp:integer toTimestamp:integer " + RangeQuery.OPTIONS + " " + LABELS + "[EXCLUDEEMPTY] "
            + FILTER + " [GROUPBY <label:string REDUCE reducer:string>]";
    private static final String OF_MATCHES = "O(N) where N is the number of series that match the most selective expression.";
    private static final String OF_RANGES = "That of TS.MGET, and that of TS.RANGE for each matching series.";

    /** About the heap for a text of TS.QUERYLABELS beside its bytes. */
    static final int LISTED_BYTES = 96;

    private static final int SELECTED_MAX = 50;

    /** A brief query has at most so many candidates. */
    private static final int BRIEF_SERIES_MAX = 32;

    /** These end the list of SELECTED_LABELS. */
    private static final List<String> KEYWORDS = List.of("WITHLABELS", "AGGREGATION", "LIMIT", "GROUPBY", "REDUCE", "FILTER",
            "FILTER_BY_VALUE", "FILTER_BY_TS", "COUNT", "EXCLUDEEMPTY");

    /** The commands, without their prefix. */
    public enum Kind { MGET, MRANGE, MREVRANGE, QUERYINDEX, QUERYLABELS }

    /** {@code GROUPBY label REDUCE reducer}. */
    record Grouping(String label, Aggregator reducer) {

        /** The label that determines the group of a series; empty if the series is in no group. */
        List<Label> select(List<Label> labels) {
            return labels.stream().filter(each -> each.name().equals(label)).limit(1).toList();
        }
    }

    /**
     * The client of a search.
     *
     * @param readable the keys that the client may read; other series have no effect
     */
    public record Client(int database, long nowMs, NameFilter readable, KeyTouch touch) {}

    /**
     * Searches that together cover all slots.
     *
     * @param shards their number
     * @param search returns their pieces, and takes the heap for them. Those of each search must keep their order
     */
    public record Searches(int shards, Function<SeriesScope, List<byte[]>> search) {

        List<byte[]> run(SeriesScope scope) {
            return search.apply(scope);
        }
    }

    final Kind kind;
    final LabelFilter filter;

    /** Only for TS.MRANGE and TS.MREVRANGE. */
    @Nullable RangeQuery range;
    @Nullable Grouping grouping;
    boolean excludesEmpty;

    boolean latest;
    boolean withLabels;
    List<String> selectedLabels = List.of();

    /** The label whose values TS.QUERYLABELS returns; null if it returns the names of labels. */
    @Nullable String valuesOf;
    boolean repeatsLabels;

    /** @throws CommandException if the request is invalid */
    public LabelQuery(Kind kind, Request request) {
        this.kind = kind;
        // the arguments become objects, and a list in an expression becomes many
        if (request.size() > Series.METADATA_BYTES_MAX) {
            throw error("a label query may have 1 MiB");
        }
        filter = switch (kind) {
            case MGET -> parseGet(request);
            case MRANGE, MREVRANGE -> parseRange(request);
            case QUERYINDEX -> LabelFilter.parse(request, 1, request.count());
            case QUERYLABELS -> parseLabels(request);
        };
    }

    /** The rows of the commands. Their bodies need the node, which knows the other shards. */
    public static <C> List<Command<C>> table(Function<Kind, Body<C>> bodies) {
        return Command.family(Group.TIMESERIES,
                row(Kind.MGET, "[LATEST] " + LABELS + FILTER, bodies)
                        .doc("1.0.0", OF_MATCHES, "Returns the latest sample of each time series that matches a filter."),
                row(Kind.MRANGE, RANGE, bodies).arity(-4)
                        .doc("1.0.0", OF_RANGES, "Returns a range of each time series that matches a filter."),
                row(Kind.MREVRANGE, RANGE, bodies).arity(-4)
                        .doc("1.4.0", OF_RANGES, "As TS.MRANGE, from the latest sample to the earliest."),
                row(Kind.QUERYINDEX, "filterExpr:string [filterExpr:string ...]", bodies)
                        .doc("1.0.0", OF_MATCHES, "Returns the keys of the time series that match a filter."),
                row(Kind.QUERYLABELS, "<LABELS | VALUES label:string> [" + FILTER + "]", bodies)
                        .doc("8.10.0", OF_MATCHES, "Returns the names of the labels of time series, or the values of one label."));
    }

    private static <C> Command<C> row(Kind kind, String synopsis, Function<Kind, Body<C>> bodies) {
        return Command.of("TS." + kind, synopsis, bodies.apply(kind)).reach(Reach.FILTERED).flags(READONLY, WHOLE_KEYSPACE);
    }

    /** Makes a search for TS.QUERYLABELS also pass on series that add no label, because the receiver may drop the other ones. */
    public void repeatLabels() {
        repeatsLabels = true;
    }

    /** Whether the search reads only a few series, and at most one sample of each. */
    public boolean isBrief(KeyTerms index) {
        return range == null && index.isComplete() && filter.candidates(index) <= BRIEF_SERIES_MAX;
    }

    /**
     * Passes on the pieces of a result for each matching series of some slots. It locks each slot only for one block of samples at a time.
     *
     * @param step runs between such steps, and may throw to end the search
     */
    public void search(Keyspace keyspace, SlotSet slots, SeriesScope scope, Client client, Runnable step, Consumer<byte[]> results) {
        try (RowMemory memory = new RowMemory(keyspace.heapShare())) {
            ResultRuns runs = new ResultRuns(results);
            new SeriesSearch(this, keyspace, scope, client, step, memory, scope.packs() ? runs : results).run(slots);
            runs.flush();
        }
    }

    /** The slots that a search has to cover. */
    public static SlotSet slots(Keyspace keyspace, int database, SeriesScope scope) {
        if (!keyspace.numbers().areDistributed(database)) {
            return SlotSet.of(keyspace.numbers().homeSlot(database));
        }
        return scope.keys().isEmpty() ? SlotSet.ALL : SlotSet.of(scope.keys().stream().map(SeriesArguments::bytes).mapToInt(Slot::of));
    }

    /**
     * Runs the searches, and writes the reply.
     *
     * @param readable the keys that the client may read; a node of version 0.7.0 also sends the others
     */
    public void reply(ReplyWriter reply, Searches searches, NameFilter readable, RowMemory memory) {
        new LabelReply(this, reply, memory).write(searches, readable);
    }

    private LabelFilter parseGet(Request request) {
        int at = find(request, "FILTER", 1);
        if (at == ABSENT) {
            throw wrongArity(request);
        }
        latest = find(request, "LATEST", 1) != ABSENT;
        parseReportedLabels(request);
        return LabelFilter.parse(request, at + 1, request.count());
    }

    private LabelFilter parseRange(Request request) {
        RangeQuery parsed = new RangeQuery(request, 1, 1, kind == Kind.MREVRANGE);
        range = parsed;
        latest = parsed.wantsLatest();
        int at = find(request, "FILTER", 1);
        if (at == ABSENT) {
            throw error("missing FILTER argument");
        }
        parseReportedLabels(request);
        int groupBy = find(request, "GROUPBY", 1);
        int end = groupBy == ABSENT ? request.count() : groupBy;
        if (end <= at + 1) {
            throw error(end < at ? "GROUPBY should always come after filter" : "missing labels for filter argument");
        }
        LabelFilter expressions = LabelFilter.parse(request, at + 1, end);
        int exclusion = find(request, "EXCLUDEEMPTY", 1);
        excludesEmpty = exclusion != ABSENT && exclusion != groupBy + 1;
        if (groupBy != ABSENT) {
            grouping = parseGrouping(request, groupBy, parsed);
        }
        return expressions;
    }

    private Grouping parseGrouping(Request request, int at, RangeQuery of) {
        if (excludesEmpty) {
            throw error("EXCLUDEEMPTY is not allowed with GROUPBY");
        }
        if (at + 4 != request.count() || !request.is(at + 2, "REDUCE")) {
            throw wrongArity(request);
        }
        Aggregator reducer = Aggregator.named(request.toText(at + 3));
        if (reducer == null || reducer == Aggregator.FIRST || reducer == Aggregator.LAST || reducer == Aggregator.TWA) {
            throw error("Invalid reducer type");
        }
        if (of.aggregators().size() > 1) {
            throw error("GROUPBY is not allowed when multiple aggregators are specified");
        }
        return new Grouping(request.toText(at + 1), reducer);
    }

    private void parseReportedLabels(Request request) {
        withLabels = find(request, "WITHLABELS", 1) != ABSENT;
        int at = find(request, "SELECTED_LABELS", 1);
        if (at == ABSENT) {
            return;
        }
        if (withLabels) {
            throw error("cannot accept WITHLABELS and SELECT_LABELS together");
        }
        selectedLabels = IntStream.range(at + 1, request.count()).takeWhile(i -> KEYWORDS.stream().noneMatch(word -> request.is(i, word)))
                .mapToObj(request::toText).toList();
        if (selectedLabels.size() > SELECTED_MAX) {
            throw error("reached max size for SELECT_LABELS");
        } else if (selectedLabels.isEmpty()) {
            throw error("SELECT_LABELS should have at least 1 parameter");
        }
    }

    private LabelFilter parseLabels(Request request) {
        boolean values = request.is(1, "VALUES");
        if (!values && !request.is(1, "LABELS")) {
            throw error("unknown subtype, must be one of LABELS|VALUES");
        }
        int at = values ? 3 : 2;
        if (at > request.count()) {
            throw wrongArity(request);
        }
        valuesOf = values ? request.toText(2) : null;
        if (at == request.count()) {
            return LabelFilter.ANY;
        } else if (!request.is(at, "FILTER")) {
            throw error("unknown argument, expected FILTER");
        } else if (at + 1 == request.count()) {
            throw error("FILTER given with no filter expressions");
        }
        return LabelFilter.parse(request, at + 1, request.count());
    }

    /** The labels of a series that the reply needs. */
    List<Label> needed(List<Label> labels) {
        if (grouping != null) {
            return grouping.select(labels);
        }
        return withLabels || !selectedLabels.isEmpty() || kind == Kind.QUERYLABELS ? labels : List.of();
    }

    /** Whether the reply has samples. Other queries only list names, as KEYS does, which is no use of a series. */
    boolean readsSamples() {
        return range != null || kind == Kind.MGET;
    }

    /** What a series contributes to the reply of TS.QUERYLABELS. */
    List<String> listed(List<Label> labels) {
        return valuesOf == null ? labels.stream().map(Label::name).toList()
                : labels.stream().filter(label -> label.name().equals(valuesOf)).map(Label::value).sorted().limit(1).toList();
    }
}
