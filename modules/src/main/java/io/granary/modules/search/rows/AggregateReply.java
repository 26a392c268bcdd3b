package io.granary.modules.search.rows;

import io.granary.resp.ReplyWriter;

/**
 * The reply of FT.AGGREGATE:
 *
 * <pre>
 * RESP2  [count, [name, value, ..], ..]
 * RESP3  {attributes: [], format: STRING, results: [{extra_attributes: {name: value}, values: []}, ..], total_results: count, warning: []}
 * </pre>
 */
public record AggregateReply(boolean expands) implements ReplyForm {

    private static final int ENTRIES = 5;

    @Override
    public void begin(ReplyWriter reply) {
        if (reply.resp3()) {
            reply.map(ENTRIES);
            reply.status("attributes");
            reply.array(0);
            reply.status("format");
            reply.status(expands ? "EXPAND" : "STRING");
            reply.status("results");
        }
    }

    @Override
    public void numbersBefore(ReplyWriter reply, long mark, long rows, long count) {
        if (!reply.resp3()) {
            reply.integerBefore(mark, count);
        }
        reply.arrayBefore(mark, reply.resp3() ? rows : rows + 1);
    }

    @Override
    public boolean wrapsRows(ReplyWriter reply) {
        return reply.resp3();
    }

    @Override
    public void end(ReplyWriter reply, long count, boolean timedOut, long nowMs) {
        if (reply.resp3()) {
            reply.status("total_results");
            reply.integer(count);
            reply.status("warning");
            ReplyForm.warnings(reply, timedOut);
        }
    }
}
