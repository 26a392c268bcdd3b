package io.granary.modules.json;

import io.granary.modules.json.document.Document;
import io.granary.modules.json.document.JsonType;
import io.granary.modules.json.document.TextWriter;
import io.granary.modules.json.document.TextWriter.Layout;
import io.granary.modules.json.path.JsonPath;
import io.granary.modules.json.path.Matches;
import io.granary.modules.json.path.PathParser;
import io.granary.modules.json.path.PathSearch;
import io.granary.resp.ReplyWriter;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.SlotCall;
import io.granary.slots.packed.NativeBytes;
import java.util.function.LongUnaryOperator;

/** Writes values of documents as replies: as JSON text, or as values of RESP. */
public final class JsonReply {

    /** How {@code FORMAT} asks for values in RESP3. */
    enum Format {
        /** As text. */
        STRING,
        /** As text, each value on its own. */
        STRINGS,
        /** As values of RESP3, but arrays, objects and strings as text. */
        EXPAND1,
        /** As values of RESP3. */
        EXPAND
    }

    /** The buffer of a call for the text of a reply. */
    static final int BUFFER = 2;

    private JsonReply() {}

    /** Writes a string as the reply, and gives back its memory if it is long. */
    static void reply(SlotCall call, NativeBytes text) {
        call.reply().bulk(text.segment(), 0, text.length());
        text.clear();
    }

    /** Writes a value as a string with its text. */
    static void text(SlotCall call, Document document, long at, Layout layout) {
        NativeBytes text = call.buffer(BUFFER);
        new TextWriter(text, layout).write(document, at);
        reply(call, text);
    }

    /** Writes a string with the text of an array of values. */
    static void texts(SlotCall call, Document document, long[] values, Layout layout) {
        NativeBytes text = call.buffer(BUFFER);
        array(new TextWriter(text, layout), document, values);
        reply(call, text);
    }

    static void array(TextWriter writer, Document document, long[] values) {
        writer.begin('[');
        for (int i = 0; i < values.length; i++) {
            writer.separate(i == 0);
            writer.write(document, values[i]);
        }
        writer.end(']', values.length == 0);
    }

    /** Writes an array with a number for each value of a type, and null for the others. */
    static void numbers(SlotCall call, Document document, Matches matches, JsonType type, LongUnaryOperator number) {
        call.reply().array(matches.size());
        for (int i = 0; i < matches.size(); i++) {
            if (document.type(matches.value(i)) == type) {
                call.reply().integer(number.applyAsLong(matches.value(i)));
            } else {
                call.reply().nullBulk();
            }
        }
    }

    /**
     * Replies the lengths of the strings or arrays at a path, which argument 2 may contain. {@code otherType} is an error for old paths.
     */
    static void lengths(SlotCall call, JsonType type, CommandException otherType) {
        JsonPath path = PathParser.parseOrRoot(call, 2);
        Document document = JsonValue.toRead(call, 1);
        if (document == null) {
            if (!path.legacy()) {
                throw JsonValue.NO_KEY;
            }
            call.reply().nullBulk();
            return;
        }
        LongUnaryOperator length = type == JsonType.STRING ? document::textLength : document::count;
        if (!path.legacy()) {
            numbers(call, document, PathSearch.all(document, path), type, length);
            return;
        }
        long first = PathSearch.first(document, path);
        if (first < 0) {
            throw new CommandException("ERR Path does not exist");
        }
        if (document.type(first) != type) {
            throw otherType;
        }
        call.reply().integer(length.applyAsLong(first));
    }

    /** Writes a value in RESP3. */
    static void resp3(SlotCall call, Document document, long at, Format format, Layout layout) {
        JsonType type = document.type(at);
        if (format != Format.EXPAND && (type == JsonType.STRING || type == JsonType.ARRAY || type == JsonType.OBJECT)) {
            text(call, document, at, layout);
        } else {
            expanded(call.reply(), document, at);
        }
    }

    /** Writes a value and all values in it with the types of RESP3. */
    public static void expanded(ReplyWriter reply, Document document, long at) {
        switch (document.type(at)) {
            case NULL -> reply.nullBulk();
            case BOOLEAN -> reply.bool(document.isTrue(at));
            case INTEGER, NUMBER -> number(reply, document, at);
            case STRING -> string(reply, document, at);
            case ARRAY, OBJECT -> container(reply, document, at);
        }
    }

    private static void container(ReplyWriter reply, Document document, long at) {
        if (document.type(at) == JsonType.OBJECT) {
            reply.map(document.count(at));
        } else {
            reply.array(document.count(at));
        }
        long end = document.end(at);
        for (long next = document.first(at); next != end; next = document.end(next)) {
            // The name of a member is a string before its value.
            expanded(reply, document, next);
        }
    }

    static void string(ReplyWriter reply, Document document, long at) {
        reply.beginBulk(document.textLength(at));
        document.passText(at, reply::bulkPiece);
        reply.endBulk();
    }

    /** Writes an integer, or a double, which is text in RESP2. An integer above 2^63 - 1 is written as a double with all its digits. */
    static void number(ReplyWriter reply, Document document, long at) {
        if (document.type(at) == JsonType.INTEGER && !document.isUnsigned(at)) {
            reply.integer(document.integer(at));
        } else if (document.type(at) == JsonType.INTEGER) {
            reply.dbl(Long.toUnsignedString(document.integer(at)));
        } else {
            reply.dbl(document.number(at));
        }
    }
}
