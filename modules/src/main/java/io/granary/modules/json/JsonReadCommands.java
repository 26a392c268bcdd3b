package io.granary.modules.json;

import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.RO;

import io.granary.modules.json.document.Document;
import io.granary.modules.json.document.JsonType;
import io.granary.modules.json.document.TextWriter;
import io.granary.modules.json.document.TextWriter.Layout;
import io.granary.modules.json.path.JsonPath;
import io.granary.modules.json.path.Matches;
import io.granary.modules.json.path.PathParser;
import io.granary.modules.json.path.PathSearch;
import io.granary.resp.ReplyWriter;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.HeapRoom;
import io.granary.slots.command.SlotCall;
import io.granary.slots.packed.NativeBytes;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The commands that return values of any type, or facts about them. */
public final class JsonReadCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.JSON,
        Command.of("JSON.GET", "key [INDENT indent] [NEWLINE newline] [SPACE space] [FORMAT <STRING | EXPAND1 | EXPAND>]"
                        + " [path [path ...]]", JsonReadCommands::get)
                .doc("1.0.0", "O(N) where N is the size of the document.", "Gets the values at one or more paths as JSON text.")
                .flags(READONLY)
                .keys(RO, ACCESS),
        Command.of("JSON.MGET", "key [key ...] path", JsonReadCommands::mget)
                .doc("1.0.0", "O(M*N) where M is the number of keys and N is the size of each document.",
                        "Gets the values at a path from several keys.")
                .flags(READONLY)
                .keys(RO, ACCESS),
        Command.of("JSON.TYPE", "key [path]", JsonReadCommands::type)
                .doc("1.0.0", "O(1) for a path to one value, else O(N) where N is the size of the document.",
                        "Returns the types of the values at a path.")
                .flags(READONLY)
                .keys(RO),
        Command.of("JSON.RESP", "key [path]", JsonReadCommands::resp)
                .doc("1.0.0", "O(N) where N is the size of the document.", "Returns the values at a path as values of RESP.")
                .flags(READONLY)
                .keys(RO, ACCESS),
        Command.<SlotCall>container("JSON.DEBUG"),
        Command.of("JSON.DEBUG MEMORY", "key [path]", JsonReadCommands::memory)
                .doc("1.0.0", "O(N) where N is the size of the document.", "Reports how many bytes the values at a path take.")
                .flags(READONLY)
                .keys(RO),
        Command.of("JSON.DEBUG HELP", "", (SlotCall call) -> {
            call.reply().array(2);
            call.reply().bulk("MEMORY <key> [path] - reports memory usage");
            call.reply().bulk("HELP                - this message");
        }).doc("1.0.0", "O(1)", "Lists the subcommands."));

    /** The length of the longest option of JSON.GET, which is NOESCAPE. */
    private static final int OPTION_BYTES_MAX = 8;

    private static final CommandException NO_PATH = new CommandException("ERR Path does not exist");

    private JsonReadCommands() {}

    // -- JSON.GET

    /** The arguments of JSON.GET after the key. */
    private static final class GetOptions {

        private final List<Integer> pathArguments = new ArrayList<>(1);
        private final List<JsonPath> paths = new ArrayList<>(1);
        private Layout layout = Layout.COMPACT;
        private JsonReply.Format format = JsonReply.Format.STRING;
        private boolean legacy = true;

        GetOptions(SlotCall call) {
            for (int i = 2; i < call.argc(); i++) {
                if (call.is(i, "FORMAT")) {
                    if (!call.reply().resp3() && paths.isEmpty()) {
                        throw new CommandException("ERR FORMAT argument is not supported on RESP2");
                    }
                    format = format(call, ++i);
                } else if (call.is(i, "INDENT")) {
                    layout = new Layout(text(call, ++i), layout.newline(), layout.space());
                } else if (call.is(i, "NEWLINE")) {
                    layout = new Layout(layout.indent(), text(call, ++i), layout.space());
                } else if (call.is(i, "SPACE")) {
                    layout = new Layout(layout.indent(), layout.newline(), text(call, ++i));
                } else if (!call.is(i, "NOESCAPE")) {
                    pathArguments.add(i);
                    paths.add(PathParser.parse(call, i));
                    legacy &= paths.getLast().legacy();
                }
            }
            if (paths.isEmpty()) {
                paths.add(JsonPath.LEGACY_ROOT);
            }
        }

        private static byte[] text(SlotCall call, int argument) {
            if (argument >= call.argc()) {
                throw Errors.wrongArity("json.get");
            }
            return HeapRoom.copy(call.request(), argument);
        }

        private static JsonReply.Format format(SlotCall call, int argument) {
            for (JsonReply.Format format : JsonReply.Format.values()) {
                if (argument < call.argc() && format != JsonReply.Format.STRINGS && call.is(argument, format.name())) {
                    return format;
                }
            }
            throw new CommandException("ERR wrong reply format");
        }

        boolean isExpanded(ReplyWriter reply) {
            return reply.resp3() && format != JsonReply.Format.STRING;
        }
    }

    private static void get(SlotCall call) {
        if (call.argc() == 2 || (call.argc() == 3 && call.request().length(2) > OPTION_BYTES_MAX)) {
            // The most common case by far: there are no options.
            JsonPath path = PathParser.parseOrRoot(call, 2);
            Document document = JsonValue.toRead(call, 1);
            if (document == null) {
                call.reply().nullBulk();
            } else {
                text(call, document, path, Layout.COMPACT);
            }
            return;
        }
        GetOptions options = new GetOptions(call);
        Document document = JsonValue.toRead(call, 1);
        if (document == null) {
            call.reply().nullBulk();
        } else if (options.isExpanded(call.reply())) {
            expanded(call, document, options);
        } else if (options.paths.size() > 1) {
            several(call, document, options);
        } else {
            text(call, document, options.paths.getFirst(), options.layout);
        }
    }

    private static void text(SlotCall call, Document document, JsonPath path, Layout layout) {
        if (path.legacy()) {
            JsonReply.text(call, document, require(PathSearch.first(document, path)), layout);
        } else {
            JsonReply.texts(call, document, PathSearch.positions(document, path), layout);
        }
    }

    private static long require(long at) {
        if (at < 0) {
            throw NO_PATH;
        }
        return at;
    }

    private static void expanded(SlotCall call, Document document, GetOptions options) {
        call.reply().array(options.paths.size());
        for (JsonPath path : options.paths) {
            Matches matches = PathSearch.all(document, path);
            call.reply().array(matches.size());
            for (int i = 0; i < matches.size(); i++) {
                JsonReply.resp3(call, document, matches.value(i), options.format, options.layout);
            }
        }
    }

    /** Replies an object with a member for each path. A path that comes twice is one member. */
    private static void several(SlotCall call, Document document, GetOptions options) {
        NativeBytes text = call.buffer(JsonReply.BUFFER);
        TextWriter writer = new TextWriter(text, options.layout);
        writer.begin('{');
        Set<ByteBuffer> names = new HashSet<>();
        for (int i = 0; i < options.paths.size(); i++) {
            int argument = options.pathArguments.get(i);
            if (!names.add(ByteBuffer.wrap(call.request().toBytes(argument)))) {
                continue;
            }
            writer.separate(i == 0);
            writer.name(call.request().bytes(), call.request().offset(argument), call.request().length(argument));
            JsonPath path = options.paths.get(i);
            if (options.legacy) {
                writer.write(document, require(PathSearch.first(document, path)));
            } else {
                JsonReply.array(writer, document, PathSearch.positions(document, path));
            }
        }
        writer.end('}', false);
        JsonReply.reply(call, text);
    }

    // -- the other commands

    private static void mget(SlotCall call) {
        int last = call.argc() - 1;
        JsonPath path = PathParser.parse(call, last);
        call.reply().array(last - 1L);
        for (int i = 1; i < last; i++) {
            try {
                Document document = JsonValue.toRead(call, i);
                if (document == null) {
                    call.reply().nullBulk();
                } else {
                    text(call, document, path, Layout.COMPACT);
                }
            } catch (CommandException error) {
                if (HeapRoom.isFull(error)) {
                    throw error;
                }
                // The key has another type, or the document has no value at the path.
                call.reply().nullBulk();
            }
        }
    }

    private static void type(SlotCall call) {
        JsonPath path = PathParser.parseOrRoot(call, 2);
        Document document = JsonValue.toRead(call, 1);
        ReplyWriter reply = call.reply();
        if (document == null || path.legacy()) {
            long first = document == null ? -1 : PathSearch.first(document, path);
            beginType(reply);
            if (document == null || first < 0) {
                reply.nullBulk();
            } else {
                reply.bulk(document.type(first).text());
            }
            return;
        }
        Matches matches = PathSearch.all(document, path);
        beginType(reply);
        reply.array(matches.size());
        for (int i = 0; i < matches.size(); i++) {
            reply.bulk(document.type(matches.value(i)).text());
        }
    }

    /** In RESP3, the reply of JSON.TYPE is the only element of an array. */
    private static void beginType(ReplyWriter reply) {
        if (reply.resp3()) {
            reply.array(1);
        }
    }

    private static void resp(SlotCall call) {
        JsonPath path = PathParser.parseOrRoot(call, 2);
        Document document = JsonValue.toRead(call, 1);
        if (document == null) {
            call.reply().nullBulk();
        } else if (path.legacy()) {
            writeResp(call.reply(), document, require(PathSearch.first(document, path)));
        } else {
            Matches matches = PathSearch.all(document, path);
            call.reply().array(matches.size());
            for (int i = 0; i < matches.size(); i++) {
                writeResp(call.reply(), document, matches.value(i));
            }
        }
    }

    private static void writeResp(ReplyWriter reply, Document document, long at) {
        JsonType type = document.type(at);
        switch (type) {
            case NULL -> reply.nullBulk();
            case BOOLEAN -> reply.status(document.isTrue(at) ? "true" : "false");
            case INTEGER, NUMBER -> JsonReply.number(reply, document, at);
            case STRING -> JsonReply.string(reply, document, at);
            case ARRAY, OBJECT -> {
                boolean object = type == JsonType.OBJECT;
                reply.array(1 + document.count(at) * (object ? 2 : 1));
                reply.status(object ? "{" : "[");
                long end = document.end(at);
                for (long next = document.first(at); next != end; next = document.end(next)) {
                    // The name of a member is a string before its value.
                    writeResp(reply, document, next);
                }
            }
        }
    }

    private static void memory(SlotCall call) {
        JsonPath path = PathParser.parseOrRoot(call, 3);
        Document document = JsonValue.toRead(call, 2);
        if (path.legacy()) {
            long first = document == null ? 0 : require(PathSearch.first(document, path));
            call.reply().integer(document == null ? 0 : document.bytes(first));
            return;
        }
        Matches matches = document == null ? null : PathSearch.all(document, path);
        call.reply().array(matches == null ? 0 : matches.size());
        for (int i = 0; matches != null && document != null && i < matches.size(); i++) {
            call.reply().integer(document.bytes(matches.value(i)));
        }
    }
}
