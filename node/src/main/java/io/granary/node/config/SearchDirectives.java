package io.granary.node.config;

import static io.granary.node.config.Directive.choice;
import static io.granary.node.config.Directive.number;
import static io.granary.slots.command.SearchSettings.DEFAULT;

import io.granary.slots.command.SearchSettings;
import java.util.List;
import java.util.Map;

/** The directives about searches, and their present values. They have the names of Redis 8. */
public record SearchDirectives(Configuration configuration) {
    static final String DIALECT = "search-default-dialect";
    static final String SCORER = "search-default-scorer";
    static final String TIMEOUT = "search-timeout";
    static final String ON_TIMEOUT = "search-on-timeout";
    static final String PREFIX = "search-min-prefix";
    static final String EXPANSIONS = "search-max-prefix-expansions";
    static final String SEARCH_ROWS = "search-max-search-results";
    static final String AGGREGATE_ROWS = "search-max-aggregate-results";

    /** The directives by their names in FT.CONFIG and among the options of {@code loadmodule}. */
    static final Map<String, String> BY_OPTION = Map.of(
            "DEFAULT_DIALECT", DIALECT, "TIMEOUT", TIMEOUT, "ON_TIMEOUT", ON_TIMEOUT, "MINPREFIX", PREFIX, "MAXEXPANSIONS", EXPANSIONS,
            "MAXPREFIXEXPANSIONS", EXPANSIONS, "MAXSEARCHRESULTS", SEARCH_ROWS, "MAXAGGREGATERESULTS", AGGREGATE_ROWS,
            "DEFAULT_SCORER", SCORER);

    static final List<Directive> TABLE = List.of(
            number(DIALECT, 1, 4, DEFAULT.dialect(), "The dialect of a query without `DIALECT`.").effective(),
            choice(SCORER, DEFAULT.scorer(), "The scorer of a query without `SCORER`.", "BM25STD", "BM25STD.TANH", "BM25STD.NORM", "BM25",
                    "TFIDF", "TFIDF.DOCNORM", "DISMAX", "DOCSCORE", "HAMMING").effective(),
            number(TIMEOUT, 0, Long.MAX_VALUE, DEFAULT.timeoutMs(), "The default query timeout in milliseconds; 0 for no limit.")
                    .effective(),
            choice(ON_TIMEOUT, "return", "Whether a query that times out returns partial results or an error.", "return", "fail",
                    "return-strict=return").effective(),
            number(PREFIX, 1, Long.MAX_VALUE, DEFAULT.prefixMin(),
                    "The minimum length in bytes, excluding the asterisk, of a term such as `ab*`.")
                    .effective(),
            number(EXPANSIONS, 1, Long.MAX_VALUE, DEFAULT.expansionsMax(),
                    "The maximum number of terms or tags that a pattern expands to on each node.")
                    .effective(),
            number(SEARCH_ROWS, -1, Long.MAX_VALUE, DEFAULT.searchRowsMax(), "The highest `LIMIT` of `FT.SEARCH`; -1 for no limit.")
                    .effective(),
            number(AGGREGATE_ROWS, -1, Long.MAX_VALUE, -1,
                    "The maximum number of rows that `FT.AGGREGATE` returns; -1 for no limit.").effective());

    public void onChange(ChangeListener action) {
        configuration.onChange(TABLE, action);
    }

    public SearchSettings current() {
        return new SearchSettings(
                value(DIALECT), value(TIMEOUT), configuration.choice(ON_TIMEOUT).is("fail"), value(PREFIX), value(EXPANSIONS),
                value(SEARCH_ROWS), value(AGGREGATE_ROWS), configuration.choice(SCORER).value());
    }

    private int value(String name) {
        long value = configuration.number(name).value();
        return value < 0 ? SearchSettings.UNLIMITED : (int) Math.min(value, SearchSettings.UNLIMITED);
    }
}
