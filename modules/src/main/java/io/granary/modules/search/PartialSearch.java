package io.granary.modules.search;

import io.granary.modules.search.index.Index;
import io.granary.modules.search.schema.Words;
import io.granary.slots.SlotSet;
import io.granary.slots.command.SlotCall;

/** The part of an FT.SEARCH over several nodes that one of them runs. {@link MergedSearch} merges the replies. */
public final class PartialSearch {

    /** Stands for the number of nearest documents if the query has no KNN. */
    static final int NO_NEAREST = -1;

    private PartialSearch() {}

    /**
     * Searches the documents of some slots. They do not change meanwhile.
     *
     * @param call has the request of the client
     */
    public static void run(SlotCall call, Index index, SlotSet slots) {
        SearchOptions options = SearchOptions.parse(Words.of(call.request(), 3));
        options.expandOnlyIf(options.sendsArrays);
        options.rows += options.offset;
        options.offset = 0;
        new SearchCommand(call, index, options, slots).run(null);
    }
}
