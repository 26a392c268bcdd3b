package io.granary.modules.search.rows;

import io.granary.resp.ReplyWriter;

/** What a command writes around its rows. */
public interface ReplyForm {

    /** Writes what stands before the rows. */
    void begin(ReplyWriter reply);

    /**
     * Inserts the numbers that stand before the rows.
     *
     * @param mark the end of what {@link #begin} has written
     * @param count the documents or groups that were read and have passed the filters
     */
    void numbersBefore(ReplyWriter reply, long mark, long rows, long count);

    /** Whether the count includes the rows after LIMIT. */
    default boolean countsAll() {
        return false;
    }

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
