package io.granary.modules.search;

import io.granary.modules.search.rows.Step;
import io.granary.modules.search.rows.StepParser;
import io.granary.modules.search.schema.Words;
import io.granary.slots.command.CommandException;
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
    /** 0 for no limit. */
    int timeoutMs;

    /** Parses what follows the query. */
    static AggregateOptions parse(Words words) {
        AggregateOptions options = new AggregateOptions();
        int all = words.left();
        while (words.hasNext()) {
            int position = all - words.left() + FIRST_POSITION;
            Step step = StepParser.take(words);
            if (step != null) {
                options.steps.add(step);
            } else if (!options.take(words) && !options.query.takeOfQuery(words)) {
                throw new CommandException("Unknown argument `" + words.peek() + "` at position " + position + " for <main>");
            }
        }
        return options;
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
        } else if (words.take("TIMEOUT")) {
            timeoutMs = words.number("TIMEOUT", 0, Integer.MAX_VALUE);
        } else if (words.take("WITHCURSOR")) {
            cursor(words);
        } else {
            return false;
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
