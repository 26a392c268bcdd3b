package io.granary.modules.search;

import io.granary.modules.search.query.VectorOptions;
import io.granary.modules.search.rows.Arrangement;
import io.granary.modules.search.rows.Documents;
import io.granary.modules.search.rows.Step;
import io.granary.modules.search.rows.StepParser;
import io.granary.modules.search.schema.Words;
import io.granary.slots.command.CommandException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The two searches of FT.HYBRID, how their results are merged, and the steps after them. */
final class HybridOptions {

    private static final int NEAREST_DEFAULT = 10;
    private static final int ROWS_DEFAULT = 10;
    private static final String YIELD_SCORE_AS = "YIELD_SCORE_AS";

    /** The query after SEARCH, with the options of all queries. */
    String text = "";
    final SearchOptions query = new SearchOptions();
    @Nullable String textScoreName;

    String vectorField = "";
    private String vector = "";
    int nearest = NEAREST_DEFAULT;
    VectorOptions effort = VectorOptions.NONE;
    /** The radius of RANGE; NaN if the nearest vectors are wanted. */
    double radius = Double.NaN;
    String filter = "*";
    @Nullable String similarityName;

    Fusion fusion = Fusion.DEFAULT;
    @Nullable String scoreName;

    private final List<Step> steps = new ArrayList<>();

    /** See {@link Paging#KEYS_ONLY}. */
    boolean keysOnly;

    /** Parses what follows the name of the index. */
    static HybridOptions parse(Words words) {
        HybridOptions options = new HybridOptions();
        // this command is younger than the other dialects
        options.query.dialect = 2;
        options.query.scoresTags = false;
        if (!words.take("SEARCH")) {
            throw new CommandException("Missing SEARCH");
        }
        options.takeSearch(words);
        if (!words.take("VSIM")) {
            throw new CommandException("Missing VSIM");
        }
        options.takeVectorSearch(words);
        while (words.hasNext()) {
            Step step = StepParser.take(words);
            if (step != null) {
                Arrangement.add(options.steps, step);
            } else if (words.take(Paging.KEYS_ONLY)) {
                options.keysOnly = true;
            } else if (!options.take(words) && !options.query.takeOfQuery(words)) {
                throw new CommandException("Unknown argument `" + words.peek() + "`");
            }
        }
        return options;
    }

    private void takeSearch(Words words) {
        text = words.take("SEARCH", "a query");
        boolean known = true;
        while (known) {
            if (words.take(YIELD_SCORE_AS)) {
                textScoreName = words.take(YIELD_SCORE_AS, "a name");
            } else {
                known = words.hasNext() && words.peek().equalsIgnoreCase("SCORER") && query.takeOfQuery(words);
            }
        }
    }

    private void takeVectorSearch(Words words) {
        String field = words.take("VSIM", "a field");
        if (!field.startsWith("@")) {
            throw new CommandException("Missing @ before the vector field `" + field + "`");
        }
        vectorField = field.substring(1);
        vector = words.take("VSIM", "a vector");
        boolean isFiltered = false;
        boolean known = true;
        while (known) {
            if (words.take("KNN")) {
                takeMethod("KNN", new Words(words.list("KNN")));
            } else if (words.take("RANGE")) {
                takeMethod("RANGE", new Words(words.list("RANGE")));
            } else if (words.take(YIELD_SCORE_AS)) {
                similarityName = words.take(YIELD_SCORE_AS, "a name");
            } else if (!isFiltered && words.take("FILTER")) {
                // a second FILTER is a step for the merged rows
                isFiltered = true;
                filter = words.take("FILTER", "a query");
            } else {
                known = false;
            }
        }
    }

    private void takeMethod(String method, Words words) {
        boolean isRange = method.equals("RANGE");
        while (words.hasNext()) {
            if (!isRange && words.take("K")) {
                nearest = words.number("K", 1, Integer.MAX_VALUE);
            } else if (isRange && words.take("RADIUS")) {
                radius = words.decimal("RADIUS");
            } else if (!isRange && words.take("EF_RUNTIME")) {
                effort = VectorOptions.of(Map.of("ef_runtime", Integer.toString(Math.max(1, (int) words.decimal("EF_RUNTIME")))));
            } else if (isRange && words.take("EPSILON")) {
                // the search measures all vectors
                words.decimal(words.previous());
            } else if (words.take(YIELD_SCORE_AS)) {
                similarityName = words.take(YIELD_SCORE_AS, "a name");
            } else {
                throw new CommandException("Unknown argument `" + words.peek() + "` in " + method);
            }
        }
        if (isRange && !(radius >= 0)) {
            throw new CommandException("Missing required argument RADIUS");
        }
    }

    private boolean take(Words words) {
        if (words.take("COMBINE")) {
            boolean linear = words.take("LINEAR");
            if (!linear && !words.take("RRF")) {
                throw new CommandException("COMBINE needs the method RRF or LINEAR");
            }
            Words options = new Words(words.list("COMBINE"));
            fusion = Fusion.parse(linear, options);
            takeScoreName(options);
            if (options.hasNext()) {
                throw new CommandException("Unknown argument `" + options.peek() + "` in COMBINE");
            }
            takeScoreName(words);
        } else if (!words.take("NOSORT")) {
            return false;
        }
        return true;
    }

    private void takeScoreName(Words words) {
        if (words.take(YIELD_SCORE_AS)) {
            scoreName = words.take(YIELD_SCORE_AS, "a name");
        }
    }

    /** Whether the steps group or drop documents. */
    boolean changeTotal() {
        return steps.stream().anyMatch(step -> step instanceof Step.GroupBy || step instanceof Step.Filter);
    }

    /** The bytes of the vector, which is a parameter. */
    String vector() {
        Map<String, String> parameters = query.parameters;
        String value = vector.startsWith("$") ? parameters.get(vector.substring(1)) : vector;
        if (value == null) {
            throw new CommandException("No such parameter `" + vector.substring(1) + "`");
        }
        return value;
    }

    /**
     * The steps after the searches. Without LOAD, a row has the key and the score. There are ten rows without LIMIT.
     */
    List<Step> steps() {
        List<Step> all = new ArrayList<>();
        if (steps.stream().noneMatch(step -> step instanceof Step.Load || step instanceof Step.LoadAll)) {
            List<Step.Loaded> shown = new ArrayList<>(List.of(new Step.Loaded(Documents.KEY, Documents.KEY)));
            if (scoreName == null) {
                shown.add(new Step.Loaded(Documents.SCORE, Documents.SCORE));
            }
            all.add(new Step.Load(shown));
        }
        all.addAll(steps);
        if (steps.stream().noneMatch(Step.Limit.class::isInstance)) {
            all.add(new Step.Limit(0, ROWS_DEFAULT));
        }
        return all;
    }
}
