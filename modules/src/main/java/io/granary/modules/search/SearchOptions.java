package io.granary.modules.search;

import io.granary.modules.search.query.Matching;
import io.granary.modules.search.query.Query;
import io.granary.modules.search.rows.Step;
import io.granary.modules.search.rows.StepParser;
import io.granary.modules.search.schema.Definition;
import io.granary.modules.search.schema.Words;
import io.granary.modules.search.text.Scorer;
import io.granary.resp.ReplyWriter;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.SearchSettings;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The options of FT.SEARCH. */
final class SearchOptions {

    static final int ROWS_MAX = SearchSettings.DEFAULT.searchRowsMax();
    static final int NOT_GIVEN = -1;
    private static final int ROWS_DEFAULT = 10;
    private static final int DIALECT_MAX = 4;
    private static final int DIALECT_OF_ARRAYS = 3;
    private static final int FIRST_POSITION = 1;

    /** GEOFILTER: an older form of a circle in the query. */
    record Circle(String field, double longitude, double latitude, double radius, String unit) {}

    boolean noContent;
    boolean verbatim;
    boolean keepsStopWords;
    boolean withScores;
    boolean withPayloads;
    boolean withSortKeys;
    boolean explainsScore;
    /** FILTER: an older form of a range in the query. */
    final List<Query.NumericRange> ranges = new ArrayList<>();
    final List<Circle> circles = new ArrayList<>();
    @Nullable List<String> keys;
    @Nullable List<String> inFields;
    @Nullable List<Step.Loaded> returned;
    int slop = -1;
    boolean inOrder;
    @Nullable String language;
    Scorer scorer = Scorer.BM25STD;
    private boolean hasScorer;
    Step.@Nullable SortKey sortBy;
    private boolean hasLimit;
    int offset;
    int rows = ROWS_DEFAULT;
    final Map<String, String> parameters = new HashMap<>();
    int dialect = NOT_GIVEN;
    String expander = Matching.ALL_EXPANDERS;
    String payload = "";
    boolean scoresTags = true;

    /** See {@link ShardOptions#ARRAYS}. */
    boolean sendsArrays;
    /** 0 for no limit. */
    int timeoutMs = NOT_GIVEN;

    /** Set when the search begins. */
    Deadline deadline = Deadline.NONE;
    boolean timedOut;
    boolean expands;
    /** Whether FT.SEARCH has FORMAT EXPAND. Its reply says so even if the values stay texts. */
    boolean namesExpand;
    final Excerpts excerpts = new Excerpts();

    /** Parses what follows the query. */
    static SearchOptions parse(Words words) {
        SearchOptions options = new SearchOptions();
        int all = words.left();
        while (words.hasNext()) {
            int position = all - words.left() + FIRST_POSITION;
            if (!options.takeFlag(words) && !options.takeFilter(words) && !options.takeOfReply(words) && !options.takeOfQuery(words)) {
                throw unknown(words, position, "FT.SEARCH", "ADDSCORES");
            }
        }
        return options;
    }

    /** @param foreign options that only another command has */
    static CommandException unknown(Words words, int position, String command, String... foreign) {
        String option = words.peek().toUpperCase(Locale.ROOT);
        return new CommandException(List.of(foreign).contains(option) ? option + " is not supported on " + command
            : "Unknown argument `" + words.peek() + "` at position " + position + " for <main>");
    }

    int dialect(SearchSettings settings) {
        return dialect != NOT_GIVEN ? dialect : Math.max(settings.dialect(), expands ? DIALECT_OF_ARRAYS : 1);
    }

    /** Gives a request without SCORER the scorer of the settings. Returns whether the scorer has changed. */
    boolean takeDefaultScorer(SearchSettings settings) {
        Scorer before = scorer;
        if (!hasScorer) {
            scorer = Objects.requireNonNull(Scorer.of(settings.scorer()));
            hasScorer = true;
        }
        return scorer != before;
    }

    boolean wantsArrays(SearchSettings settings) {
        return expands || dialect(settings) >= DIALECT_OF_ARRAYS;
    }

    /** The form of JSON values for a client. */
    JsonForm form(SearchSettings settings) {
        return expands ? JsonForm.EXPANDED : wantsArrays(settings) ? JsonForm.ARRAYS : JsonForm.FIRST;
    }

    /** The form of JSON values between nodes. */
    JsonForm formOfShards() {
        return sendsArrays ? form(SearchSettings.DEFAULT) : JsonForm.FIRST;
    }

    /** FT.SEARCH returns texts where it cannot expand values. Version 0.3.0 did so, and programs may rely on it. */
    void expandOnlyIf(boolean isPossible) {
        expands &= isPossible && dialect(SearchSettings.DEFAULT) >= DIALECT_OF_ARRAYS;
    }

    /** Refuses a FORMAT that the reply of FT.AGGREGATE cannot have. */
    void requireFormat(ReplyWriter reply, Definition definition) {
        if (expands && !(reply.resp3() && definition.json())) {
            throw new CommandException("EXPAND format is only supported with " + (reply.resp3() ? "JSON" : "RESP3"));
        } else if (expands && dialect(SearchSettings.DEFAULT) < DIALECT_OF_ARRAYS) {
            throw new CommandException("EXPAND format requires dialect " + DIALECT_OF_ARRAYS + " or greater");
        }
    }

    /** Refuses a LIMIT above the maximum. A lower maximum than the default also ends the page. Returns whether the page has changed. */
    boolean limitRows(SearchSettings settings) {
        int max = settings.searchRowsMax();
        if ((rows > max && hasLimit) || offset > max) {
            throw new CommandException((rows > max ? "LIMIT" : "OFFSET") + " exceeds maximum of " + max);
        }
        boolean isCut = max < ROWS_MAX && offset + rows > max;
        rows = isCut ? max - offset : rows;
        return isCut;
    }

    private boolean takeFlag(Words words) {
        boolean known = true;
        if (words.take("NOCONTENT")) {
            noContent = true;
        } else if (words.take("VERBATIM")) {
            verbatim = true;
        } else if (words.take("NOSTOPWORDS")) {
            keepsStopWords = true;
        } else if (words.take("WITHSCORES")) {
            withScores = true;
        } else if (words.take("WITHPAYLOADS")) {
            withPayloads = true;
        } else if (words.take("WITHSORTKEYS")) {
            withSortKeys = true;
        } else if (words.take("EXPLAINSCORE")) {
            explainsScore = true;
        } else if (words.take("INORDER")) {
            inOrder = true;
        } else {
            // the total is always exact
            known = words.take("WITHCOUNT") || words.take("WITHOUTCOUNT");
        }
        return known;
    }

    private boolean takeFilter(Words words) {
        if (words.take("FILTER")) {
            String field = words.take("FILTER", "a field");
            String min = words.take("FILTER", "a number");
            String max = words.take("FILTER", "a number");
            ranges.add(new Query.NumericRange(field, bound(min), !min.startsWith("("), bound(max), !max.startsWith("(")));
        } else if (words.take("GEOFILTER")) {
            if (words.left() < 5) {
                throw new CommandException("GEOFILTER requires 5 arguments");
            }
            circles.add(new Circle(
                    words.take("GEOFILTER", "a field"), decimal(words, "<lon>"), decimal(words, "<lat>"), decimal(words, "<radius>"),
                    words.take("GEOFILTER", "a unit").toLowerCase(Locale.ROOT)));
        } else if (words.take("INKEYS")) {
            keys = words.list("INKEYS");
        } else if (words.take("INFIELDS")) {
            inFields = words.list("INFIELDS");
        } else {
            return false;
        }
        return true;
    }

    private boolean takeOfReply(Words words) {
        if (words.take("RETURN")) {
            returned = returned(new Words(words.list("RETURN")));
            noContent |= returned.isEmpty();
        } else if (words.take("SORTBY")) {
            sortBy = StepParser.sortKey(words);
            if (words.take("MAX")) {
                throw new CommandException("SORTBY MAX is not supported by FT.SEARCH");
            }
        } else if (words.take("LIMIT")) {
            Step.Limit limit = StepParser.limit(words);
            hasLimit = true;
            offset = (int) limit.offset();
            rows = (int) limit.count();
        } else if (words.take("FORMAT")) {
            expands = words.take("FORMAT", "STRING or EXPAND").equalsIgnoreCase("EXPAND");
            namesExpand |= expands;
        } else {
            return excerpts.take(words);
        }
        return true;
    }

    boolean takeFormat(Words words) {
        if (!words.take("FORMAT")) {
            return false;
        }
        expands = words.take("EXPAND");
        if (!expands && !words.take("STRING")) {
            throw new CommandException(words.hasNext() ? "FORMAT " + words.peek() + " is not supported" : "Need an argument for FORMAT");
        }
        return true;
    }

    /** Takes an option that changes the query. FT.AGGREGATE has the same ones. */
    boolean takeOfQuery(Words words) {
        if (words.take("PARAMS")) {
            parameters(new Words(words.list("PARAMS")));
        } else if (words.take("DIALECT")) {
            dialect = takeDialect(words);
        } else if (words.take("TIMEOUT")) {
            timeoutMs = words.number("TIMEOUT", 0, Integer.MAX_VALUE);
        } else if (words.take("SLOP")) {
            slop = words.number("SLOP", -1, Integer.MAX_VALUE);
        } else if (words.take("LANGUAGE")) {
            language = words.take("LANGUAGE", "a language").toLowerCase(Locale.ROOT);
            if (!Definition.LANGUAGES.contains(language)) {
                throw new CommandException("No such language");
            }
        } else if (words.take("SCORER")) {
            String name = words.take("SCORER", "a scorer");
            Scorer found = Scorer.of(name);
            if (found == null) {
                throw new CommandException("No such scorer " + name);
            }
            scorer = found;
            hasScorer = true;
        } else if (words.take("EXPANDER")) {
            expander = words.take("EXPANDER", "an argument").toUpperCase(Locale.ROOT);
        } else if (words.take("PAYLOAD")) {
            payload = words.take("PAYLOAD", "an argument");
        } else if (words.take(ShardOptions.ARRAYS)) {
            sendsArrays = true;
        } else {
            return false;
        }
        return true;
    }

    private static int takeDialect(Words words) {
        if (!words.hasNext()) {
            throw new CommandException("Need an argument for DIALECT");
        }
        try {
            return words.number("DIALECT", 1, DIALECT_MAX);
        } catch (CommandException _) {
            throw new CommandException("DIALECT requires a non negative integer >=1 and <= " + DIALECT_MAX);
        }
    }

    private static List<Step.Loaded> returned(Words words) {
        List<Step.Loaded> fields = new ArrayList<>();
        while (words.hasNext()) {
            String source = words.take("RETURN", "a field");
            fields.add(new Step.Loaded(source, words.take("AS") ? words.take("RETURN", "a name") : source));
        }
        return fields;
    }

    private void parameters(Words words) {
        if (words.left() % 2 != 0 || !words.hasNext()) {
            throw new CommandException("Parameters must be specified in PARAM VALUE pairs");
        }
        while (words.hasNext()) {
            String name = words.take("PARAMS", "a name");
            if (parameters.put(name, words.take("PARAMS", "a value")) != null) {
                throw new CommandException("Duplicate parameter `" + name + "`");
            }
        }
    }

    private static double bound(String word) {
        String number = word.startsWith("(") ? word.substring(1) : word;
        return switch (number.toLowerCase(Locale.ROOT)) {
            case "inf", "+inf" -> Double.POSITIVE_INFINITY;
            case "-inf" -> Double.NEGATIVE_INFINITY;
            default -> decimal(number, "FILTER");
        };
    }

    private static double decimal(Words words, String option) {
        return decimal(words.take(option, "a number"), option);
    }

    private static double decimal(String word, String option) {
        try {
            return Double.parseDouble(word);
        } catch (NumberFormatException _) {
            throw Words.invalid(option);
        }
    }
}
