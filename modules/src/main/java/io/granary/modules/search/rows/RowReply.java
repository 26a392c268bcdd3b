package io.granary.modules.search.rows;

import io.granary.modules.search.expression.Value;
import io.granary.resp.ReplyWriter;
import java.util.List;
import java.util.Map;

/** Writes rows: the names and values of their fields. */
final class RowReply {

    private final ReplyWriter reply;
    private final List<String> names;

    private final boolean wraps;
    private final boolean expands;

    /** @param names those of the columns */
    RowReply(ReplyWriter reply, List<String> names, ReplyForm form) {
        this.reply = reply;
        this.names = names;
        wraps = form.wrapsRows(reply);
        expands = form.expands();
    }

    void write(Row row) {
        if (wraps) {
            reply.map(2);
            reply.status("extra_attributes");
        }
        long mark = reply.buffer().mark();
        int fields = 0;
        for (int column = 0; column < names.size(); column++) {
            Value value = row.get(column);
            if (value != null && Columns.isShown(names.get(column))) {
                write(names.get(column), value);
                fields++;
            }
        }
        for (Map.Entry<String, Value> other : row.others().entrySet()) {
            if (!names.contains(other.getKey())) {
                write(other.getKey(), other.getValue());
                fields++;
            }
        }
        reply.mapBefore(mark, fields);
        if (wraps) {
            reply.status("values");
            reply.array(0);
        }
    }

    private void write(String name, Value value) {
        reply.bulk(name);
        write(value);
    }

    private void write(Value value) {
        switch (value) {
            case Value.Items items -> {
                reply.array(items.values().size());
                items.values().forEach(this::write);
            }
            case Value.Pairs pairs -> {
                reply.map(pairs.fields().size());
                pairs.fields().forEach(this::write);
            }
            case Value.Null _ -> reply.nullBulk();
            case Value.Number _, Value.Json _ when expands -> ExpandedValues.write(reply, value);
            case Value.Number _, Value.Text _, Value.Json _ -> reply.bulk(value.text());
        }
    }
}
