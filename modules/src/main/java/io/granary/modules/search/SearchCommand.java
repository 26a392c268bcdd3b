package io.granary.modules.search;

import static io.granary.slots.command.CommandFlag.READONLY;

import io.granary.modules.search.Ranking.Ranked;
import io.granary.modules.search.index.Index;
import io.granary.modules.search.index.Matches;
import io.granary.modules.search.index.NearestSearch;
import io.granary.modules.search.query.Matching;
import io.granary.modules.search.query.ParsedQuery;
import io.granary.modules.search.query.Query;
import io.granary.modules.search.query.QueryParser;
import io.granary.modules.search.query.WordOptions;
import io.granary.modules.search.schema.Words;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.text.Scorer;
import io.granary.slots.SlotSet;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Group;
import io.granary.slots.command.Progress;
import io.granary.slots.command.Reach;
import io.granary.slots.command.SearchSettings;
import io.granary.slots.command.SlotCall;
import io.granary.slots.geo.GeoUnit;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** FT.SEARCH: the documents that match a query. */
public final class SearchCommand {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.SEARCH,
        Command.of("FT.SEARCH", "index:string [query:string [options:string [options:string ...]]]",
                SearchAccess.anywhere(SearchCommand::search))
                .doc("1.0.0", "O(N) where N is the number of documents that match.", "Returns the documents that match a query.")
                .reach(Reach.FILTERED)
                .flags(READONLY)
                .keySpec(IndexCommands.NAME));

    /** The argument with the query of FT.SEARCH and FT.AGGREGATE. */
    static final int QUERY = 2;

    private final SlotCall call;
    private final Index index;
    private final SearchOptions options;
    /** The slots whose documents count, for the node that merges the rows with those of other nodes; null for a client. */
    private final @Nullable SlotSet slots;
    /** The argument with the query. */
    private final int text;
    private int nearest = PartialSearch.NO_NEAREST;

    SearchCommand(SlotCall call, Index index, SearchOptions options) {
        this(call, index, options, null, QUERY);
    }

    /** @param text the argument with the query */
    SearchCommand(SlotCall call, Index index, SearchOptions options, int text) {
        this(call, index, options, null, text);
    }

    SearchCommand(SlotCall call, Index index, SearchOptions options, @Nullable SlotSet slots) {
        this(call, index, options, slots, QUERY);
    }

    private SearchCommand(SlotCall call, Index index, SearchOptions options, @Nullable SlotSet slots, int text) {
        this.text = text;
        this.call = call;
        this.index = index;
        this.options = options;
        this.slots = slots;
        options.takeDefaultScorer(call.settings().search());
    }

    private static void search(SlotCall call) {
        execute(call, QUERY);
    }

    /** @param text the argument with the query; the options follow it */
    static void execute(SlotCall call, int text) {
        Progress progress = call.progress();
        if (progress instanceof Paused paused && SearchAccess.has(call, paused.search.index())) {
            SearchCommand command = new SearchCommand(call, paused.search.index(), paused.options, text);
            command.reply(command.measure(paused), true);
            return;
        }
        if (progress instanceof Ordering ordering) {
            if (SearchAccess.has(call, ordering.index())) {
                ordering.resume();
                new SearchCommand(call, ordering.index(), ordering.options(), text).reply(ordering);
                return;
            }
            ordering.close();
        }
        Index index = index(call, text, progress);
        SearchOptions options = SearchOptions.parse(Words.of(call.request(), text + 1));
        options.limitRows(call.settings().search());
        options.expandOnlyIf(call.reply().resp3() && index.definition().json());
        new SearchCommand(call, index, options, text).run(progress);
    }

    /** The index of a query that begins, or that has taken some steps. */
    static Index index(SlotCall call, int text, @Nullable Progress progress) {
        if (call.argc() <= text) {
            throw new CommandException("No query string provided");
        }
        return progress instanceof Finding finding && SearchAccess.has(call, finding.index())
                ? finding.index() : SearchAccess.upToDate(call, SearchAccess.noSuchIndex(call));
    }

    /** A search with KNN between two of its steps. */
    private record Paused(NearestSearch search, SearchOptions options) implements Progress {}

    /** @param progress the steps that the query has taken already, if any */
    void run(@Nullable Progress progress) {
        options.deadline = Deadline.of(call, options);
        ParsedQuery query = query(progress);
        if (slots != null && query.nearest() != null) {
            nearest = query.nearest().count();
            // the nearest of all nodes are chosen before the rows are sorted
            options.rows = options.sortBy == null ? options.rows : nearest;
        }
        NearestSearch search = index.findNearest(query, within(), options.withScores ? options.scorer : null);
        boolean scored = options.rows > 0 && (options.sortBy == null || options.withScores);
        Matches found = search == null ? find(query, scored, progress) : measure(new Paused(search, options));
        reply(found, progress instanceof Finding);
    }

    /** Takes the next steps of a search with KNN. If its time is over, the nearest ones so far are the result. */
    private Matches measure(Paused begun) {
        options.timedOut = options.deadline.isOver(call, begun);
        while (!options.timedOut && !begun.search.step()) {
            if (begun.search.mayPause()) {
                call.pause(begun);
            }
        }
        return begun.search.matches();
    }

    /** @param resumed whether other clients were served since the query began */
    private void reply(Matches matches, boolean resumed) {
        FoundFields found = new FoundFields(index, matches, this::parse, form(), call);
        Ordering ordering = new Ordering(index, options, matches, found, call.keyspace().heapShare());
        if (resumed) {
            ordering.resume();
        }
        reply(ordering);
    }

    private void reply(Ordering ordering) {
        options.deadline.check(call, ordering);
        while (!step(ordering)) {
            call.pause(ordering);
        }
        try (ordering) {
            List<Ranked> ranked = ordering.take();
            SearchReply reply = new SearchReply(
                    call.reply(), index, options, ordering.matches(), ordering.fields(), options.excerpts.of(index, this::parse));
            if (slots != null) {
                reply.writePart(call, ranked, nearest);
            } else {
                reply.write(ranked.subList(Math.min(options.offset, ranked.size()), ranked.size()));
            }
        }
    }

    private boolean step(Ordering ordering) {
        try {
            return ordering.step(call.nowMs());
        } catch (RuntimeException failure) {
            ordering.close();
            throw failure;
        }
    }

    /** The query of a search that begins, or that has taken some steps. A long query has many steps, so it is parsed only once. */
    ParsedQuery query(@Nullable Progress progress) {
        return progress instanceof Finding begun && begun.index() == index ? begun.query() : parse();
    }

    ParsedQuery parse() {
        return parse(SearchText.of(call.request(), text));
    }

    ParsedQuery parse(String query) {
        WordOptions words = new WordOptions(
                options.keepsStopWords ? _ -> false : index.stopWords(), options.verbatim, options.inFields,
                options.slop < 0 ? null : options.slop, options.inOrder, index.definition()::indexesEmpty);
        ParsedQuery parsed = QueryParser.parse(query, options.parameters, options.dialect(call.settings().search()), words);
        Query filter = options.scoresTags ? parsed.filter() : withoutTagScores(parsed.filter());
        return new ParsedQuery(filtered(filter), parsed.nearest(), matching());
    }

    /** Tags then only add to the score where the query gives them a weight. */
    private static Query withoutTagScores(Query query) {
        return switch (query) {
            case Query.Tags _ -> new Query.Weighted(query, 0);
            case Query.Weighted _ -> query;
            default -> query.withParts(SearchCommand::withoutTagScores);
        };
    }

    Matching matching() {
        SearchSettings settings = call.settings().search();
        return new Matching(options.language, options.expander, options.payload, settings.prefixMin(), settings.expansionsMax());
    }

    JsonForm form() {
        return slots == null ? options.form(call.settings().search()) : options.formOfShards();
    }

    /**
     * Finds the documents of a query. Other clients are served meanwhile.
     *
     * @param scored whether the scores matter
     * @param progress the steps that it has taken already, if any
     */
    Matches find(ParsedQuery query, boolean scored, @Nullable Progress progress) {
        Scorer scorer = scored ? options.scorer : null;
        Finding finding = progress instanceof Finding begun && begun.index() == index ? begun
            : new Finding(query, index.search(query, within(), scorer), Deadline.of(call, options));
        options.deadline = finding.deadline();
        options.deadline.check(call, finding);
        while (!finding.search().step()) {
            if (finding.search().mayPause()) {
                call.pause(finding);
            }
        }
        return finding.search().matches();
    }

    /** The query with the older forms of filters. */
    private Query filtered(Query query) {
        List<Query> parts = new ArrayList<>(List.of(query));
        parts.addAll(options.ranges);
        for (SearchOptions.Circle circle : options.circles) {
            GeoUnit unit = GeoUnit.of(circle.unit(), () -> new CommandException("Unknown distance unit " + circle.unit()));
            parts.add(new Query.GeoRadius(circle.field(), circle.longitude(), circle.latitude(), circle.radius() * unit.meters));
        }
        return parts.size() == 1 ? query : new Query.And(parts);
    }

    /** The documents that may match. The caller does not change this set. */
    DocumentSet within() {
        DocumentSet all = slots == null ? index.alive() : index.within(slots);
        if (options.keys == null) {
            return all;
        }
        DocumentSet within = new DocumentSet(index.end());
        for (String key : options.keys) {
            int document = index.document(key);
            if (document >= 0 && all.contains(document)) {
                within.add(document);
            }
        }
        return within;
    }
}
