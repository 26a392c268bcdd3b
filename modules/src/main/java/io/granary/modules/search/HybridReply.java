package io.granary.modules.search;

import io.granary.modules.search.rows.ReplyForm;
import io.granary.resp.ReplyWriter;
import java.util.List;

/**
 * The reply of FT.HYBRID, in both versions of the protocol: {@code {total_results: n, results: [{name: value, ..}, ..], warnings: [],
 * execution_time: ms}}.
 *
 * @param found the number of documents that the two searches have found
 * @param countsAll whether the steps change this number
 * @param begunMs when the command began
 * @param unfinished the clauses whose searches the timeout has ended
 */
record HybridReply(long found, boolean countsAll, long begunMs, List<String> unfinished) implements ReplyForm {

    private static final int ENTRIES = 4;
    private static final int RESULTS_NAME_BYTES = "+results\r\n".length();

    @Override
    public void begin(ReplyWriter reply) {
        reply.map(ENTRIES);
        reply.status("total_results");
        reply.status("results");
    }

    @Override
    public void numbersBefore(ReplyWriter reply, long mark, long rows, long count) {
        reply.arrayBefore(mark, rows);
        reply.integerBefore(mark - RESULTS_NAME_BYTES, countsAll ? count : found);
    }

    @Override
    public boolean wrapsRows(ReplyWriter reply) {
        return false;
    }

    @Override
    public void end(ReplyWriter reply, long count, boolean timedOut, long nowMs) {
        reply.status("warnings");
        List<String> late = timedOut && unfinished.isEmpty() ? List.of("POST PROCESSING") : unfinished;
        reply.array(late.size());
        late.forEach(part -> reply.status("Timeout limit was reached (" + part + ")"));
        reply.status("execution_time");
        // the clock has whole milliseconds, and no search takes no time
        reply.dbl((double) Math.max(1, nowMs - begunMs));
    }
}
