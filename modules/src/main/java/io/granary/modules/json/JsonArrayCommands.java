package io.granary.modules.json;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.DELETE;
import static io.granary.slots.command.KeyFlag.INSERT;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.RW;

import io.granary.modules.json.document.Comparisons;
import io.granary.modules.json.document.Document;
import io.granary.modules.json.document.JsonType;
import io.granary.modules.json.document.TextWriter.Layout;
import io.granary.modules.json.path.JsonPath;
import io.granary.modules.json.path.PathParser;
import io.granary.modules.json.path.PathSearch;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.packed.NativeBytes;
import java.util.List;

/** The commands that change arrays and search them. */
public final class JsonArrayCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.JSON,
        Command.of("JSON.ARRAPPEND", "key path value [value ...]", JsonArrayCommands::append)
                .doc("1.0.0", "O(1) for each value and array, plus the search for the arrays.", "Appends values to arrays.")
                .flags(WRITE, DENYOOM)
                .keys(RW, INSERT)
                .since(FeatureLevel.V0_7_0),
        Command.of("JSON.ARRINSERT", "key path index value [value ...]", JsonArrayCommands::insert)
                .doc("1.0.0", "O(N) where N is the size of the array.", "Inserts values into arrays before an index.")
                .flags(WRITE, DENYOOM)
                .keys(RW, INSERT)
                .since(FeatureLevel.V0_7_0),
        Command.of("JSON.ARRPOP", "key [FORMAT <STRINGS | EXPAND1 | EXPAND>] [path [index]]", JsonArrayCommands::pop)
                .doc("1.0.0", "O(N) where N is the size of the array.", "Removes an element from arrays and returns it.")
                .flags(WRITE)
                .keys(RW, ACCESS, DELETE)
                .since(FeatureLevel.V0_7_0),
        Command.of("JSON.ARRTRIM", "key path start stop", JsonArrayCommands::trim)
                .doc("1.0.0", "O(N) where N is the size of the array.", "Removes all elements of arrays outside of a range.")
                .flags(WRITE)
                .keys(RW, DELETE)
                .since(FeatureLevel.V0_7_0),
        Command.of("JSON.ARRINDEX", "key path value [start [stop]]", JsonArrayCommands::index)
                .doc("1.0.0", "O(N) where N is the size of the array.",
                        "Returns the index of the first element that equals a value.")
                .flags(READONLY)
                .keys(RO, ACCESS),
        Command.of("JSON.ARRLEN", "key [path]", JsonArrayCommands::length)
                .doc("1.0.0", "O(1) for a path to one value, else O(N) where N is the size of the document.",
                        "Returns the lengths of arrays.")
                .flags(READONLY)
                .keys(RO));

    private static final String EXPECTED = "not an array";
    private static final CommandException NO_ARRAY = new CommandException("ERR Path does not exist or " + EXPECTED);
    private static final CommandException OUT_OF_BOUNDS = new CommandException("ERR index out of bounds");

    private JsonArrayCommands() {}

    private static void append(SlotCall call) {
        JsonPath path = PathParser.parse(call, 2);
        try (JsonArguments values = new JsonArguments(call, 3, call.argc())) {
            new JsonUpdate(call, path, JsonType.ARRAY, "json.arrappend",
                    new Insertion(values, Long.MAX_VALUE)).reply(call, EXPECTED);
        }
    }

    private static void insert(SlotCall call) {
        JsonPath path = PathParser.parse(call, 2);
        long index = JsonArguments.integer(call, 3);
        try (JsonArguments values = new JsonArguments(call, 4, call.argc())) {
            new JsonUpdate(call, path, JsonType.ARRAY, "json.arrinsert", new Insertion(values, index)).reply(call, EXPECTED);
        }
    }

    /** Inserts values before an index, or at the end if the index is the greatest number. */
    private record Insertion(JsonArguments values, long index) implements JsonUpdate.Change {

        @Override
        public long check(JsonEdit edit, long at) {
            long count = edit.document().count(at);
            if (index != Long.MAX_VALUE && (index > count || index < -count)) {
                throw OUT_OF_BOUNDS;
            }
            JsonEdit.requireDepth(edit.depth() + 1, values.depth());
            return values.bytes().length();
        }

        @Override
        public long apply(JsonEdit edit, long at) {
            Document document = edit.document();
            long count = document.count(at);
            long before = index < 0 ? index + count : Math.min(index, count);
            long place = before == count ? document.end(at) : document.element(at, before);
            edit.enter(at);
            edit.replace(place, 0, values.bytes(), 0, values.bytes().length(), values.count());
            return count + values.count();
        }
    }

    private static void trim(SlotCall call) {
        JsonPath path = PathParser.parse(call, 2);
        long start = JsonArguments.integer(call, 3);
        long stop = JsonArguments.integer(call, 4);
        new JsonUpdate(call, path, JsonType.ARRAY, "json.arrtrim", (edit, at) -> keepRange(edit, at, start, stop))
                .reply(call, EXPECTED);
    }

    private static long keepRange(JsonEdit edit, long at, long start, long stop) {
        Document document = edit.document();
        long count = document.count(at);
        long first = start < 0 ? Math.max(0, start + count) : start;
        long last = stop < 0 ? Math.max(0, stop + count) : Math.min(stop, count - 1);
        boolean empty = first > last || first >= count;
        long kept = empty ? 0 : last - first + 1;
        if (kept == count) {
            return count;
        }
        edit.enter(at);
        long tail = empty ? document.first(at) : document.element(at, last + 1);
        edit.remove(tail, document.end(at) - tail, empty ? count : count - last - 1);
        if (!empty && first > 0) {
            long begin = document.first(at);
            edit.remove(begin, document.element(at, first) - begin, first);
        }
        return kept;
    }

    // -- JSON.ARRPOP

    private static void pop(SlotCall call) {
        boolean formatted = call.argc() > 3 && call.is(2, "FORMAT");
        JsonReply.Format format = formatted ? format(call) : JsonReply.Format.STRINGS;
        int pathArg = formatted ? 4 : 2;
        JsonPath path = PathParser.parseOrRoot(call, pathArg);
        long index = call.argc() > pathArg + 1 && Arguments.isInteger(call.request(), pathArg + 1)
                ? Arguments.integer(call.request(), pathArg + 1) : -1;
        if (path.legacy() && format != JsonReply.Format.STRINGS) {
            throw new CommandException("Legacy paths are supported only with FORMAT STRINGS");
        }
        try (NativeBytes popped = new NativeBytes()) {
            JsonUpdate update = new JsonUpdate(call, path, JsonType.ARRAY, "json.arrpop",
                    (edit, at) -> take(edit, at, index, popped));
            Document values = new Document().at(popped);
            if (path.legacy()) {
                reply(call, values, update.result(update.last(EXPECTED)), format);
                return;
            }
            call.reply().array(update.size());
            for (int i = 0; i < update.size(); i++) {
                reply(call, values, update.result(i), format);
            }
        }
    }

    private static JsonReply.Format format(SlotCall call) {
        for (JsonReply.Format format : JsonReply.Format.values()) {
            if (format != JsonReply.Format.STRING && call.is(3, format.name())) {
                if (!call.reply().resp3()) {
                    throw new CommandException("ERR FORMAT argument is not supported on RESP2");
                }
                return format;
            }
        }
        throw new CommandException("ERR wrong reply format");
    }

    /** Moves an element to the end of a string. Returns its position there, or -1 if the array is empty. */
    private static long take(JsonEdit edit, long at, long index, NativeBytes popped) {
        Document document = edit.document();
        long count = document.count(at);
        if (count == 0) {
            return -1;
        }
        long element = document.element(at, index < 0 ? Math.max(0, index + count) : Math.min(index, count - 1));
        long end = document.end(element);
        long place = popped.length();
        document.copy(element, end, popped);
        edit.enter(at);
        edit.remove(element, end - element, 1);
        return place;
    }

    private static void reply(SlotCall call, Document values, long at, JsonReply.Format format) {
        if (at < 0) {
            call.reply().nullBulk();
        } else if (format == JsonReply.Format.STRINGS) {
            JsonReply.text(call, values, at, Layout.COMPACT);
        } else {
            JsonReply.resp3(call, values, at, format, Layout.COMPACT);
        }
    }

    // -- reading

    private static void index(SlotCall call) {
        JsonPath path = PathParser.parse(call, 2);
        long start = call.argc() > 4 ? JsonArguments.integer(call, 4) : 0;
        long stop = call.argc() > 5 ? JsonArguments.integer(call, 5) : 0;
        Document document = JsonValue.toRead(call, 1);
        try (JsonArguments value = new JsonArguments(call, 3, 4)) {
            Document searched = new Document().at(value.bytes());
            if (document == null || (path.legacy() && PathSearch.first(document, path) < 0)) {
                throw new CommandException("ERR Path does not exist");
            }
            if (path.legacy()) {
                long array = PathSearch.first(document, path);
                if (document.type(array) != JsonType.ARRAY) {
                    throw new CommandException("WRONGTYPE wrong type of path value - expected array");
                }
                call.reply().integer(indexOf(document, array, searched, start, stop));
                return;
            }
            JsonReply.numbers(
                    call, document, PathSearch.all(document, path), JsonType.ARRAY, at -> indexOf(document, at, searched, start, stop));
        }
    }

    private static long indexOf(Document document, long array, Document value, long start, long stop) {
        long count = document.count(array);
        long first = start < 0 ? Math.max(0, start + count) : Math.min(start, count - 1);
        long end = stop == 0 ? count : stop < 0 ? Math.max(0, stop + count) : Math.min(stop, count);
        if (count == 0 || first >= end) {
            return -1;
        }
        long at = document.element(array, first);
        for (long i = first; i < end; i++) {
            if (Comparisons.areEqual(document, at, value, 0)) {
                return i;
            }
            at = document.end(at);
        }
        return -1;
    }

    private static void length(SlotCall call) {
        JsonReply.lengths(call, JsonType.ARRAY, NO_ARRAY);
    }
}
