package io.granary.modules.search.rows;

import io.granary.resp.ReplyWriter;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.RowMemory;
import io.granary.slots.keyspace.HeapShare;
import io.granary.slots.keyspace.JavaHeap;
import io.granary.slots.packed.NativeBytes;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A request of FT.AGGREGATE or FT.HYBRID. Its reply consists of one part, or of several parts with a cursor. Each part is written in steps,
 * between which other clients are served.
 */
public final class Aggregation implements AutoCloseable {

    /** The longest part of a reply that is written in several steps. */
    private static final long PART_BYTES_MAX = 1L << 28;

    private static final int MEGABYTE = 1 << 20;

    private final Documents documents;
    private final RowMemory memory;
    private final Run run;
    private final Pipeline pipeline;
    private final ReplyForm form;

    /** The rows that earlier steps of this part have written; null before the first pause. */
    private @Nullable NativeBytes earlier;
    private long rows;
    /** The mean length of a row in the latest part. */
    private long rowBytes;
    private boolean timedOut;

    /** Throws the error of the first step that cannot run. */
    public Aggregation(List<Step> steps, Documents documents, ReplyForm form, HeapShare share, RandomGenerator random) {
        this.documents = documents;
        this.form = form;
        memory = new RowMemory(share);
        run = new Run(memory, random);
        run.countsAll = form.countsAll();
        pipeline = new Pipeline(steps, documents, run);
        memory.take(documents.bytes());
    }

    /** How a call of {@link #write} has ended. */
    public enum Outcome {
        /** Nothing is written. The caller serves other clients and calls again. */
        PAUSED,
        /** A part is written, and there may be more. */
        PART,
        /** The last part is written. */
        LAST
    }

    /** The time of the request is over: the next step writes what is there. */
    public void timeOut() {
        timedOut = true;
        run.endReading();
    }

    /**
     * Writes the next part of the reply.
     *
     * @param max the most rows of this part
     */
    public Outcome write(ReplyWriter reply, long max, RandomGenerator random, long nowMs) {
        documents.refresh(nowMs);
        run.proceed(random);
        long start = reply.buffer().mark();
        RowReply out = new RowReply(reply, pipeline.names(), form);
        form.begin(reply);
        long mark = reply.buffer().mark();
        Row row = null;
        while (rows < max && (row = pipeline.next()) != null) {
            rows++;
            out.write(row);
        }
        boolean isLast = rows < max;
        if (isLast && run.isPaused()) {
            keep(reply, mark);
            reply.buffer().rewind(start);
            return Outcome.PAUSED;
        }
        if (earlier == null) {
            form.numbersBefore(reply, mark, rows, run.count);
        } else {
            keep(reply, mark);
            form.numbersBefore(reply, mark, rows, run.count);
            reply.raw(earlier.segment(), earlier.length());
            freeEarlier();
        }
        form.end(reply, run.count, timedOut, nowMs);
        rowBytes = (reply.buffer().size() - start) / Math.max(1, rows);
        rows = 0;
        run.count = 0;
        return isLast ? Outcome.LAST : Outcome.PART;
    }

    /**
     * The expected length of the next part, if it has at most so many rows and they resemble those of the latest part. All rows are
     * expected to pass FILTER, because an estimate that is too low can cost the client its cursor.
     */
    public long expectedBytes(long max) {
        return rowBytes * Math.min(pipeline.rowsLeft(), max);
    }

    /** Moves the rows after the mark to those of earlier steps. */
    private void keep(ReplyWriter reply, long mark) {
        NativeBytes kept = earlier == null ? NativeBytes.shared() : earlier;
        earlier = kept;
        long addedBytes = reply.buffer().size() - mark;
        if (kept.length() + addedBytes > PART_BYTES_MAX) {
            throw new CommandException("The reply is longer than " + PART_BYTES_MAX / MEGABYTE + " MB. Use LIMIT or WITHCURSOR");
        }
        // The allocator refuses no buffer of a search, because a search also indexes. The last step copies all rows into the reply.
        long neededBytes = kept.length() + 2 * addedBytes;
        if (addedBytes > 0 && neededBytes > MEGABYTE && JavaHeap.exceedsBudget(neededBytes, true)) {
            throw Errors.BEYOND_LIMIT;
        }
        reply.buffer().cut(mark, rowsOfStep -> kept.append(rowsOfStep, 0, rowsOfStep.byteSize()));
    }

    private void freeEarlier() {
        if (earlier != null) {
            earlier.close();
            earlier = null;
        }
    }

    @Override
    public void close() {
        freeEarlier();
        memory.close();
    }
}
