package io.granary.modules.search;

import io.granary.modules.search.Ranking.Ranked;
import io.granary.modules.search.expression.Value;
import io.granary.modules.search.index.Index;
import io.granary.modules.search.index.Matches;
import io.granary.modules.search.index.SteppedSearch;
import io.granary.modules.search.query.Nearest;
import io.granary.modules.search.query.ParsedQuery;
import io.granary.modules.search.query.Query;
import io.granary.modules.search.query.VectorOptions;
import io.granary.modules.search.schema.Field;
import io.granary.modules.search.schema.VectorForm;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.storage.Scores;
import io.granary.slots.SlotSet;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Progress;
import io.granary.slots.command.RowMemory;
import io.granary.slots.command.SlotCall;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The two searches of FT.HYBRID, one after the other in short steps. Keys may change between two steps. A document that was found then
 * stands for the present one of its key, and is left out if the key has gone.
 */
final class HybridSearches implements Progress {

    /** The name of the distances of RANGE. No client can use it in a query. */
    private static final String DISTANCE = "\0";

    private final Index index;
    private final HybridOptions options;
    private final ParsedQuery text;
    private final long begunMs;
    private final RowMemory memory;
    private final Part words;
    private final Part vectors;

    /** @param slots the slots whose documents count; null for all documents */
    HybridSearches(SlotCall call, Index index, HybridOptions options, @Nullable SlotSet slots) {
        this.index = index;
        this.options = options;
        begunMs = call.nowMs();
        options.query.deadline = Deadline.of(call, options.query);
        SearchCommand search = new SearchCommand(call, index, options.query, slots);
        Field field = index.definition().field(options.vectorField);
        if (field == null || field.vector() == null) {
            throw new CommandException("Unknown vector field `" + options.vectorField + "`");
        }
        text = new ParsedQuery(filter(search, options.text, "SEARCH"), null, search.matching());
        Query filter = filter(search, options.filter, "VSIM");
        DocumentSet within = slots == null ? index.alive() : index.within(slots);
        memory = new RowMemory(call.keyspace().heapShare());
        words = new Part(index.search(text, within, options.query.scorer), null);
        if (Double.isNaN(options.radius)) {
            VectorOptions effort = field.vector().algorithm() == VectorForm.Algorithm.HNSW ? options.effort : VectorOptions.NONE;
            Nearest nearest = new Nearest(options.vectorField, options.nearest, options.vector(), effort);
            SteppedSearch begun = index.findNearest(new ParsedQuery(filter, nearest, search.matching()), within, null);
            if (begun == null) {
                throw new CommandException("The vector field `" + options.vectorField + "` is not indexed");
            }
            vectors = new Part(begun, null);
        } else {
            Query range = new Query.VectorRange(
                    options.vectorField, options.radius, options.vector(), VectorOptions.of(Map.of(VectorOptions.DISTANCE_NAME, DISTANCE)));
            ParsedQuery inRange = new ParsedQuery(new Query.And(List.of(filter, range)), null, search.matching());
            vectors = new Part(index.search(inRange, within, null), DISTANCE);
        }
    }

    private static Query filter(SearchCommand search, String text, String clause) {
        ParsedQuery parsed = search.parse(text);
        if (parsed.nearest() != null) {
            throw new CommandException("The query of " + clause + " must not have KNN");
        }
        return parsed.filter();
    }

    /** One of the searches, and then the choice of its best documents. */
    private final class Part {

        private static final int DOCUMENTS_OF_A_STEP = 1 << 14;

        private final SteppedSearch search;
        private final @Nullable String distance;
        private final Ranking best = new Ranking(options.fusion.window(), false, memory);
        private @Nullable Matches found;
        private int next;

        /** @param distance the name of the distances by which the documents are ordered; null for the order of the search */
        Part(SteppedSearch search, @Nullable String distance) {
            this.search = search;
            this.distance = distance;
        }

        boolean step() {
            if (found == null) {
                if (!search.step()) {
                    return false;
                }
                begin();
            }
            return choose(DOCUMENTS_OF_A_STEP);
        }

        private void begin() {
            Matches all = search.matches();
            found = all;
            next = all.documents().next(0);
        }

        private boolean choose(int most) {
            Matches all = Objects.requireNonNull(found);
            Scores distances = distance == null ? null : all.distances().get(distance);
            for (int left = most; left > 0 && next != DocumentSet.END; left--) {
                best.offer(next, Value.of(distances == null ? all.order(next) : distances.of(next)));
                next = all.documents().next(next + 1);
            }
            return next == DocumentSet.END;
        }

        boolean isDone() {
            return found != null && next == DocumentSet.END;
        }

        /** The best documents, or the best ones so far if the time is over. */
        List<Ranked> take() {
            if (found == null) {
                begin();
            }
            choose(Integer.MAX_VALUE);
            List<Ranked> present = new ArrayList<>();
            for (Ranked each : best.take()) {
                int document = index.present(each.document());
                if (document >= 0) {
                    present.add(new Ranked(document, each.key()));
                }
            }
            return present;
        }
    }

    /** Runs the searches to their end, or until the time is over. Other clients are served meanwhile. */
    void complete(SlotCall call) {
        while (!options.query.deadline.isOver(call, this) && !step()) {
            if (vectors.search.mayPause()) {
                call.pause(this);
            }
        }
    }

    private boolean step() {
        try {
            return words.step() && vectors.step();
        } catch (RuntimeException failure) {
            close();
            throw failure;
        }
    }

    /** The clauses whose searches the timeout has ended. Call this before the results are taken. */
    List<String> unfinished() {
        return vectors.isDone() ? List.of() : words.isDone() ? List.of("VSIM") : List.of("SEARCH", "VSIM");
    }

    Index index() {
        return index;
    }

    HybridOptions options() {
        return options;
    }

    long begunMs() {
        return begunMs;
    }

    /** The query for words. */
    ParsedQuery text() {
        return text;
    }

    List<Ranked> byText() {
        return words.take();
    }

    List<Ranked> byVector() {
        return vectors.take();
    }

    @Override
    public void close() {
        memory.close();
    }
}
