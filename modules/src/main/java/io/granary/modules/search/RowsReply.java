package io.granary.modules.search;

import io.granary.modules.search.expression.Value;
import io.granary.modules.search.rows.ReplyForm;
import io.granary.modules.search.schema.Definition;
import io.granary.modules.search.schema.Field;
import io.granary.modules.search.schema.Field.Flag;
import io.granary.resp.ReplyWriter;
import java.util.Iterator;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The form of the reply of FT.SEARCH.
 *
 * @param <R> a document in the reply
 */
abstract class RowsReply<R> {

    private final ReplyWriter reply;
    private final Definition definition;
    private final SearchOptions options;

    RowsReply(ReplyWriter reply, Definition definition, SearchOptions options) {
        this.reply = reply;
        this.definition = definition;
        this.options = options;
    }

    abstract String key(R row);

    abstract double score(R row);

    /** Null if the document has none. */
    abstract @Nullable Value payload(R row);

    /** The value by which the rows are sorted; null if the document lacks it. */
    abstract @Nullable Value sortKey(R row);

    /** Writes the names and values of the fields. Returns their number. */
    abstract int fields(R row);

    /** @param total the number of all documents that match */
    final void write(Iterator<R> rows, long total) {
        if (reply.resp3()) {
            reply.map(5);
            reply.status("attributes");
            reply.array(0);
            reply.status("format");
            reply.status(options.namesExpand ? "EXPAND" : "STRING");
            reply.status("results");
            long mark = reply.buffer().mark();
            reply.arrayBefore(mark, each(rows, this::map));
            reply.status("total_results");
            reply.integer(total);
            reply.status("warning");
            ReplyForm.warnings(reply, options.timedOut);
            return;
        }
        long mark = reply.buffer().mark();
        reply.integer(total);
        reply.arrayBefore(mark, 1 + (each(rows, this::flat) * parts()));
    }

    /** The number of parts of a row: its key, and what the client asks for. */
    private int parts() {
        return 1 + (options.withScores ? 1 : 0) + (options.withPayloads ? 1 : 0) + (options.withSortKeys ? 1 : 0)
                + (options.noContent ? 0 : 1);
    }

    /** Writes the rows, and returns their number. */
    private long each(Iterator<R> rows, Consumer<R> writer) {
        long count = 0;
        for (; rows.hasNext(); count++) {
            writer.accept(rows.next());
        }
        return count;
    }

    private void flat(R row) {
        reply.bulk(key(row));
        facts(row, false);
        if (!options.noContent) {
            long mark = reply.buffer().mark();
            reply.arrayBefore(mark, 2L * fields(row));
        }
    }

    private void map(R row) {
        reply.map(parts() + 1L);
        reply.status("id");
        reply.bulk(key(row));
        facts(row, true);
        if (!options.noContent) {
            reply.status("extra_attributes");
            long mark = reply.buffer().mark();
            reply.mapBefore(mark, fields(row));
        }
        reply.status("values");
        reply.array(0);
    }

    /** The score, the payload and the sort key, as far as the client asks for them. */
    private void facts(R row, boolean named) {
        if (options.withScores) {
            name("score", named);
            score(score(row));
        }
        if (options.withPayloads) {
            name("payload", named);
            text(payload(row), "");
        }
        if (options.withSortKeys) {
            name("sortkey", named);
            Value key = options.sortBy == null ? null : sortKey(row);
            text(key, key != null && isNumber(key) ? "#" : "$");
        }
    }

    private void text(@Nullable Value value, String mark) {
        if (value == null) {
            reply.nullBulk();
        } else {
            reply.bulk(mark + value.text());
        }
    }

    private void score(double score) {
        if (options.explainsScore) {
            reply.array(2);
        }
        reply.dbl(score);
        if (options.explainsScore) {
            reply.bulk("(" + options.scorer + " " + score + ")");
        }
    }

    /**
     * Whether a sort key is shown as a number. As in Redis, a number of a hash is a text if the reply shows all fields as they are stored.
     */
    private boolean isNumber(Value key) {
        Field field = options.sortBy == null ? null : definition.field(options.sortBy.name());
        return key instanceof Value.Number && (
                field == null || definition.json() || field.is(Flag.SORTABLE) || options.returned != null || options.noContent);
    }

    private void name(String name, boolean named) {
        if (named) {
            reply.status(name);
        }
    }
}
