package io.granary.modules.search;

import io.granary.modules.search.index.Index;
import io.granary.modules.search.rows.Aggregation;
import io.granary.modules.search.rows.Aggregation.Outcome;
import io.granary.modules.search.rows.Cursor;
import io.granary.resp.ReplyWriter;
import io.granary.slots.command.Progress;
import io.granary.slots.command.SlotCall;
import org.jspecify.annotations.Nullable;

/** A request that writes a part of the reply of FT.AGGREGATE, or the whole reply. Between its steps, other clients are served. */
final class AggregateRequest implements Progress {

    /** The identifier of a cursor that has no rows left, and of one that is new. */
    private static final long NO_ID = 0;

    private final Index index;
    private final Aggregation aggregation;
    private final @Nullable Cursor cursor;
    private final long id;
    private final long rowsMax;
    private final Deadline deadline;

    private AggregateRequest(Index index, Aggregation aggregation, @Nullable Cursor cursor, long id, long rowsMax, Deadline deadline) {
        this.index = index;
        this.aggregation = aggregation;
        this.cursor = cursor;
        this.id = id;
        this.rowsMax = rowsMax;
        this.deadline = deadline;
    }

    /** Returns all rows. */
    static AggregateRequest whole(Index index, Aggregation aggregation, Deadline deadline) {
        return new AggregateRequest(index, aggregation, null, NO_ID, Long.MAX_VALUE, deadline);
    }

    /** Returns the first rows and a new cursor. */
    static AggregateRequest first(Index index, Cursor cursor, Deadline deadline) {
        return new AggregateRequest(index, cursor.aggregation(), cursor, NO_ID, cursor.rows(), deadline);
    }

    /** Returns further rows of a cursor that was taken out of the index. */
    static AggregateRequest next(Index index, Cursor cursor, long id, long rowsMax) {
        return new AggregateRequest(index, cursor.aggregation(), cursor, id, rowsMax, Deadline.NONE);
    }

    Index index() {
        return index;
    }

    void run(SlotCall call) {
        ReplyWriter reply = call.reply();
        long mark = reply.buffer().mark();
        Outcome outcome = step(call);
        while (outcome == Outcome.PAUSED) {
            reply.buffer().rewind(mark);
            call.pause(this);
            outcome = step(call);
        }
        boolean ends = outcome == Outcome.LAST || call.isDryRun();
        if (cursor == null || ends) {
            close();
        }
        if (cursor != null) {
            reply.integer(ends ? NO_ID : keep(cursor, call));
        }
    }

    private Outcome step(SlotCall call) {
        if (deadline.isOver(call, this)) {
            aggregation.timeOut();
        }
        if (cursor != null) {
            call.reply().array(2);
        }
        try {
            return aggregation.write(call.reply(), rowsMax, call.random(), call.nowMs());
        } catch (RuntimeException failure) {
            close();
            throw failure;
        }
    }

    private long keep(Cursor open, SlotCall call) {
        if (id == NO_ID) {
            return index.cursors().add(open, call.nowMs(), call.random());
        }
        index.cursors().put(id, open, call.nowMs());
        return id;
    }

    @Override
    public void close() {
        aggregation.close();
    }
}
