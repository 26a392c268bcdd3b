package io.granary.modules.search;

import io.granary.modules.search.schema.Words;
import io.granary.resp.Request;
import io.granary.slots.command.CommandException;

/**
 * What FT.PROFILE runs.
 *
 * @param aggregates whether it runs FT.AGGREGATE, not FT.SEARCH
 * @param limited whether the reply has no parts of the query
 * @param text the argument with the query; its options follow it
 * @param query the options of the query
 */
record ProfileOptions(boolean aggregates, boolean limited, int text, SearchOptions query) {

    static ProfileOptions parse(Request request) {
        boolean aggregates = request.is(2, "AGGREGATE");
        if (!aggregates && !request.is(2, "SEARCH")) {
            throw new CommandException("No `SEARCH` or `AGGREGATE` provided");
        }
        boolean limited = request.is(3, "LIMITED");
        int text = limited ? 5 : 4;
        if (text >= request.count() || !request.is(text - 1, "QUERY")) {
            throw new CommandException("The QUERY keyword is expected");
        }
        Words words = Words.of(request, text + 1);
        return new ProfileOptions(
                aggregates, limited, text, aggregates ? AggregateOptions.parse(words).withoutCursor().query : SearchOptions.parse(words));
    }
}
