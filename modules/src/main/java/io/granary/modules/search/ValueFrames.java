package io.granary.modules.search;

import io.granary.modules.search.expression.Value;
import io.granary.modules.search.rows.Documents;
import io.granary.modules.search.rows.MergedDocuments.Merged;
import io.granary.modules.search.rows.NeededFields;
import io.granary.resp.Frame;
import io.granary.resp.ReplyWriter;
import io.granary.slots.command.CommandException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** How nodes send each other the values of rows, with all digits of a number. */
final class ValueFrames {

    private static final char NUMBER = '#';
    private static final char TEXT = '$';

    /** Begins the list for a {@link Value.Json}. No value is sent as an integer. */
    private static final int JSON = 0;

    private ValueFrames() {}

    /** @param value null if a document lacks it */
    static void write(ReplyWriter reply, @Nullable Value value) {
        switch (value) {
            case null -> reply.nullBulk();
            case Value.Number(double number) -> reply.bulk(NUMBER + Double.toString(number));
            case Value.Text(String text) -> reply.bulk(TEXT + text);
            case Value.Json(String text, Value first) -> {
                reply.array(3);
                reply.integer(JSON);
                reply.bulk(text);
                write(reply, first);
            }
            case Value.Items items -> {
                reply.array(items.values().size());
                items.values().forEach(each -> write(reply, each));
            }
            // only the node that the client has asked makes them
            case Value.Pairs _ -> throw malformed();
            case Value.Null _ -> reply.bulk("");
        }
    }

    /** Reads what {@link #write} has written. */
    static @Nullable Value read(Frame frame) {
        return switch (frame) {
            case Frame.Null _ -> null;
            case Frame.Array(var items) when items.size() == 3 && items.getFirst() instanceof Frame.IntegerFrame ->
                new Value.Json(items.get(1).text(), present(items.get(2)));
            case Frame.Array(var items) -> new Value.Items(items.stream().map(ValueFrames::present).toList());
            case Frame.Bulk bulk -> {
                String text = bulk.text();
                if (text.isEmpty()) {
                    yield Value.Null.NULL;
                }
                yield text.charAt(0) == NUMBER ? Value.of(Double.parseDouble(text.substring(1))) : Value.of(text.substring(1));
            }
            default -> throw malformed();
        };
    }

    static Value present(Frame frame) {
        Value value = read(frame);
        return value == null ? Value.Null.NULL : value;
    }

    static long number(Frame frame) {
        if (frame instanceof Frame.IntegerFrame(long value)) {
            return value;
        }
        throw malformed();
    }

    static List<String> names(Frame frame) {
        return frame instanceof Frame.Array(var items) ? items.stream().map(Frame::text).toList() : List.of();
    }

    /** Writes names and values. */
    static void write(ReplyWriter reply, Map<String, Value> fields) {
        reply.array(2L * fields.size());
        fields.forEach((name, value) -> {
            reply.bulk(name);
            write(reply, value);
        });
    }

    /** Reads names and values. */
    static Map<String, Value> fields(Frame frame) {
        Map<String, Value> fields = new LinkedHashMap<>();
        if (frame instanceof Frame.Array(var items)) {
            for (int i = 0; i + 1 < items.size(); i += 2) {
                Value value = read(items.get(i + 1));
                if (value != null) {
                    fields.put(items.get(i).text(), value);
                }
            }
        }
        return fields;
    }

    /** Writes the {@link NeededFields#entries} of a document. */
    static void write(ReplyWriter reply, NeededFields needed, Documents documents, int document) {
        for (String name : needed.sortKeys()) {
            write(reply, documents.sortKey(document, name));
        }
        for (String name : needed.fields()) {
            write(reply, documents.field(document, name));
        }
        if (needed.all()) {
            write(reply, documents.all(document));
        }
    }

    /** Reads the {@link NeededFields#entries} of a document, which are the items of its row from {@code first} on. */
    static Merged read(List<Frame> items, int first, NeededFields needed) {
        if (items.size() != first + needed.entries()) {
            throw malformed();
        }
        List<@Nullable Value> values = new ArrayList<>();
        items.subList(first, first + needed.sortKeys().size() + needed.fields().size()).forEach(each -> values.add(read(each)));
        return new Merged(values, needed.all() ? fields(items.getLast()) : Map.of());
    }

    static CommandException malformed() {
        return new CommandException("ERR another node has sent an unexpected reply to a search");
    }
}
