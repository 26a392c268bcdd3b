package io.granary.modules.search;

import io.granary.modules.search.schema.Definition;
import io.granary.modules.search.schema.Words;
import io.granary.modules.search.text.Scorer;
import io.granary.slots.command.CommandException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The options of FT.SEARCH. */
final class SearchOptions {

    static final int ROWS_MAX = 1_000_000;
    private static final int ROWS_DEFAULT = 10;
    private static final int DIALECT_MAX = 4;
    private static final int FIRST_POSITION = 1;

    /**
     * A field that RETURN names.
     *
     * @param name that of the reply
     */
    record Returned(String source, String name) {}

    /** The field by which the rows are sorted. */
    record SortBy(String field, boolean descending) {}

    /** FILTER: an older form of a range in the query. */
    record Range(String field, double min, boolean includesMin, double max, boolean includesMax) {}

    /** GEOFILTER: an older form of a circle in the query. */
    record Circle(String field, double longitude, double latitude, double radius, String unit) {}

    boolean noContent;
    boolean verbatim;
    boolean keepsStopWords;
    boolean withScores;
    boolean withPayloads;
    boolean withSortKeys;
    boolean explainsScore;
    final List<Range> ranges = new ArrayList<>();
    final List<Circle> circles = new ArrayList<>();
    @Nullable List<String> keys;
    @Nullable List<String> inFields;
    @Nullable List<Returned> returned;
    int slop = -1;
    boolean inOrder;
    @Nullable String language;
    Scorer scorer = Scorer.BM25STD;
    @Nullable SortBy sortBy;
    int offset;
    int rows = ROWS_DEFAULT;
    final Map<String, String> parameters = new HashMap<>();
    int dialect = 1;
    /** 0 for no limit. */
    int timeoutMs;
    boolean expands;
    final Excerpts excerpts = new Excerpts();

    /** Parses what follows the query. */
    static SearchOptions parse(Words words) {
        SearchOptions options = new SearchOptions();
        int all = words.left();
        while (words.hasNext()) {
            int position = all - words.left() + FIRST_POSITION;
            if (!options.takeFlag(words) && !options.takeFilter(words) && !options.takeOfReply(words) && !options.takeOfQuery(words)) {
                throw new CommandException("Unknown argument `" + words.peek() + "` at position " + position + " for <main>");
            }
        }
        return options;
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
            known = false;
        }
        return known;
    }

    private boolean takeFilter(Words words) {
        if (words.take("FILTER")) {
            String field = words.take("FILTER", "a field");
            String min = words.take("FILTER", "a number");
            String max = words.take("FILTER", "a number");
            ranges.add(new Range(field, bound(min), !min.startsWith("("), bound(max), !max.startsWith("(")));
        } else if (words.take("GEOFILTER")) {
            circles.add(new Circle(
                    words.take("GEOFILTER", "a field"), decimal(words, "GEOFILTER"), decimal(words, "GEOFILTER"), decimal(words, "GEOFILTER"),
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
            String field = words.take("SORTBY", "a field");
            boolean descending = words.take("DESC");
            if (!descending) {
                words.take("ASC");
            }
            sortBy = new SortBy(field.startsWith("@") ? field.substring(1) : field, descending);
            if (!words.take("WITHCOUNT")) {
                words.take("WITHOUTCOUNT");
            }
        } else if (words.take("LIMIT")) {
            limit(words);
        } else if (words.take("FORMAT")) {
            expands = words.take("FORMAT", "STRING or EXPAND").equalsIgnoreCase("EXPAND");
        } else {
            return excerpts.take(words);
        }
        return true;
    }

    /** Takes an option that changes the query. FT.AGGREGATE has the same ones. */
    boolean takeOfQuery(Words words) {
        if (words.take("PARAMS")) {
            parameters(new Words(words.list("PARAMS")));
        } else if (words.take("DIALECT")) {
            dialect = dialect(words);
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
        } else if (words.take("EXPANDER") || words.take("PAYLOAD")) {
            words.take(words.previous(), "an argument");
        } else {
            return false;
        }
        return true;
    }

    private static int dialect(Words words) {
        try {
            return words.number("DIALECT", 1, DIALECT_MAX);
        } catch (CommandException _) {
            throw new CommandException("DIALECT requires a non negative integer >=1 and <= " + DIALECT_MAX);
        }
    }

    private void limit(Words words) {
        if (words.left() < 2) {
            throw new CommandException("LIMIT requires two arguments");
        }
        long first = limit(words.take("LIMIT", "a number"));
        long count = limit(words.take("LIMIT", "a number"));
        if (count > ROWS_MAX) {
            throw new CommandException("LIMIT exceeds maximum of " + ROWS_MAX);
        }
        if (first > ROWS_MAX) {
            throw new CommandException("OFFSET exceeds maximum of " + ROWS_MAX);
        }
        offset = (int) first;
        rows = (int) count;
    }

    private static long limit(String word) {
        try {
            long number = Long.parseLong(word);
            if (number >= 0) {
                return number;
            }
        } catch (NumberFormatException _) {
            // refused below
        }
        throw new CommandException("LIMIT needs two numeric arguments");
    }

    private static List<Returned> returned(Words words) {
        List<Returned> fields = new ArrayList<>();
        while (words.hasNext()) {
            String source = words.take("RETURN", "a field");
            fields.add(new Returned(source, words.take("AS") ? words.take("RETURN", "a name") : source));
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
            throw new CommandException("Bad arguments for " + option + ": Could not convert argument to expected type");
        }
    }
}
