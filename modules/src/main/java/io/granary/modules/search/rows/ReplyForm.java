package io.granary.modules.search.rows;

import io.granary.resp.ReplyWriter;

/** What a command writes around its rows. */
public interface ReplyForm {

    /** Writes what stands before the rows. */
    void begin(ReplyWriter reply);

    /** Writes the number with which the rows begin, if they do. It is known when the first row is ready. */
    void count(ReplyWriter reply, long count);

    /** Inserts the number of rows. */
    void rowsBefore(ReplyWriter reply, long mark, long rows);

    /** Whether the fields of a row are an entry of a map. */
    boolean wrapsRows(ReplyWriter reply);

    /** Whether numbers and JSON are values of RESP3, not texts. */
    default boolean expands() {
        return false;
    }

    /** Writes what follows the rows. */
    void end(ReplyWriter reply, long count, boolean timedOut, long nowMs);

    static void warnings(ReplyWriter reply, boolean timedOut) {
        reply.array(timedOut ? 1 : 0);
        if (timedOut) {
            reply.status("Timeout limit was reached");
        }
    }
}
