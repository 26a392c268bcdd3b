package io.granary.modules.search;

import io.granary.modules.search.rows.Arrangement;
import io.granary.modules.search.rows.Step;
import io.granary.modules.search.rows.StepParser;
import io.granary.modules.search.schema.Words;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.SearchSettings;
import java.util.ArrayList;
import java.util.List;

/** The options of FT.AGGREGATE. */
final class AggregateOptions {

    private static final int FIRST_POSITION = 1;
    private static final int PART_ROWS_DEFAULT = 1000;
    private static final int IDLE_MAX_MS = 300_000;

    final List<Step> steps = new ArrayList<>();
    final SearchOptions query = new SearchOptions();
    boolean addsScores;
    boolean withCursor;

    /** See {@link Paging#KEYS_ONLY}. */
    boolean keysOnly;

    int partRows = PART_ROWS_DEFAULT;
    int idleMaxMs = IDLE_MAX_MS;
    private boolean withCount;

    /** Parses what follows the query. */
    static AggregateOptions parse(Words words) {
        AggregateOptions options = new AggregateOptions();
        int all = words.left();
        while (words.hasNext()) {
            int position = all - words.left() + FIRST_POSITION;
            Step step = StepParser.take(words);
            if (step != null) {
                Arrangement.add(options.steps, step);
            } else if (!options.take(words) && !options.query.takeOfQuery(words)) {
                throw SearchOptions.unknown(words, position, "FT.AGGREGATE", "RETURN", "SUMMARIZE", "HIGHLIGHT");
            }
        }
        if (options.withCount) {
            Arrangement.count(options.steps);
        }
        return options;
    }

    /** Refuses a LIMIT above the maximum. Adds one to a request that would return all rows at once, and then returns true. */
    boolean limitRows(SearchSettings settings) {
        int max = settings.aggregateRowsMax();
        int last = Arrangement.last(steps);
        Step arranging = last < 0 ? null : steps.get(last);
        if (arranging instanceof Step.Limit limit && limit.count() > max) {
            throw new CommandException("LIMIT exceeds maximum of " + max);
        }
        boolean isCut = max != SearchSettings.UNLIMITED && !withCursor
            && (arranging == null || (arranging instanceof Step.SortBy sortBy && sortBy.mayExceed(max)));
        if (isCut) {
            Arrangement.add(steps, new Step.Limit(0, max));
        }
        return isCut;
    }

    /** Refuses WITHCURSOR. */
    AggregateOptions withoutCursor() {
        if (withCursor) {
            throw new CommandException("FT.PROFILE does not support cursor");
        }
        return this;
    }

    private boolean take(Words words) {
        if (words.take("VERBATIM")) {
            query.verbatim = true;
        } else if (words.take("ADDSCORES")) {
            addsScores = true;
        } else if (words.take(Paging.KEYS_ONLY)) {
            keysOnly = true;
        } else if (words.take("WITHCOUNT") || words.take("WITHOUTCOUNT")) {
            withCount = words.previous().equalsIgnoreCase("WITHCOUNT");
        } else if (words.take("WITHCURSOR")) {
            cursor(words);
        } else {
            return query.takeFormat(words);
        }
        return true;
    }

    private void cursor(Words words) {
        withCursor = true;
        boolean known = true;
        while (known) {
            if (words.take("COUNT")) {
                partRows = words.number("COUNT", 1, Integer.MAX_VALUE);
            } else if (words.take("MAXIDLE")) {
                idleMaxMs = Math.min(IDLE_MAX_MS, words.number("MAXIDLE", 1, Integer.MAX_VALUE));
            } else {
                known = false;
            }
        }
    }
}
