package io.granary.modules.json;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.DELETE;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.modules.json.JsonAssignment.When;
import io.granary.modules.json.document.Document;
import io.granary.modules.json.document.DocumentBuilder;
import io.granary.modules.json.path.JsonPath;
import io.granary.modules.json.path.Matches;
import io.granary.modules.json.path.PathParser;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.packed.NativeBytes;
import java.util.List;

/** The commands that create, replace, merge and remove values of any type. */
public final class JsonCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.JSON,
        Command.of("JSON.SET", "key path value [NX | XX] [FPHA <BF16 | FP16 | FP32 | FP64>] [FORMAT <STRING | JSON>]",
                        JsonCommands::set)
                .doc("1.0.0", "O(M+N) where M is the size of the original value and N is the size of the new value.",
                        "Sets or updates the JSON value at a path.")
                .flags(WRITE, DENYOOM)
                .keys(RW, UPDATE)
                .since(FeatureLevel.V0_7_0),
        Command.of("JSON.MSET", "key path value [key path value ...]", JsonMsetCommand::run)
                .doc("2.6.0", "O(K*(M+N)) where K is the number of keys, M the size of an original value and N that of a new one.",
                        "Sets or updates the JSON values of several keys.")
                .flags(WRITE, DENYOOM)
                .keys(RW, UPDATE)
                .since(FeatureLevel.V0_7_0),
        Command.of("JSON.MERGE", "key path value", JsonCommands::merge)
                .doc("2.6.0", "O(M+N) where M is the size of the original value and N is the size of the new value.",
                        "Merges a JSON value into the values at a path.")
                .flags(WRITE, DENYOOM)
                .keys(RW, UPDATE)
                .since(FeatureLevel.V0_7_0),
        Command.of("JSON.DEL", "key [path]", JsonCommands::del)
                .doc("1.0.0", "O(N) where N is the size of the document.", "Deletes the values at a path.")
                .flags(WRITE)
                .keys(RW, DELETE)
                .since(FeatureLevel.V0_7_0),
        Command.of("JSON.FORGET", "key [path]", JsonCommands::del)
                .doc("1.0.0", "O(N) where N is the size of the document.", "Deletes the values at a path.")
                .flags(WRITE)
                .keys(RW, DELETE)
                .since(FeatureLevel.V0_7_0),
        Command.of("JSON.CLEAR", "key [path]", JsonCommands::clear)
                .doc("2.0.0", "O(N) where N is the size of the values.", "Empties arrays and objects, and sets numbers to 0.")
                .flags(WRITE)
                .keys(RW, UPDATE)
                .since(FeatureLevel.V0_7_0));

    private JsonCommands() {}

    // -- JSON.SET

    private static void set(SlotCall call) {
        When when = options(call);
        long record = JsonValue.toWrite(call, 1);
        try (JsonArguments value = new JsonArguments(call, 3, 4)) {
            JsonPath path = PathParser.parse(call, 2);
            replyWhether(call, new JsonAssignment(call, 1, record, path, value, when).apply("json.set"));
        }
    }

    private static void replyWhether(SlotCall call, boolean done) {
        if (done) {
            call.reply().ok();
        } else {
            call.reply().nullBulk();
        }
    }

    private static When options(SlotCall call) {
        When when = When.ALWAYS;
        for (int i = 4; i < call.argc(); i++) {
            boolean hasNext = i + 1 < call.argc();
            if (call.is(i, "NX") && when == When.ALWAYS) {
                when = When.NEW;
            } else if (call.is(i, "XX") && when == When.ALWAYS) {
                when = When.EXISTING;
            } else if (call.is(i, "FORMAT") && hasNext) {
                requireTextFormat(call, ++i);
            } else if (call.is(i, "FPHA") && hasNext) {
                i++;
                if (!call.is(i, "BF16") && !call.is(i, "FP16") && !call.is(i, "FP32") && !call.is(i, "FP64")) {
                    throw new CommandException("ERR invalid FPHA type");
                }
            } else {
                throw Errors.SYNTAX;
            }
        }
        return when;
    }

    private static void requireTextFormat(SlotCall call, int argument) {
        if (!call.is(argument, "STRING") && !call.is(argument, "JSON")) {
            throw new CommandException("ERR wrong format");
        }
    }

    // -- JSON.MERGE

    private static void merge(SlotCall call) {
        for (int i = 4; i < call.argc(); i += 2) {
            if (!call.is(i, "FORMAT") || i + 1 == call.argc()) {
                throw Errors.SYNTAX;
            }
            requireTextFormat(call, i + 1);
        }
        long record = JsonValue.toWrite(call, 1);
        try (JsonArguments patch = new JsonArguments(call, 3, 4)) {
            JsonPath path = PathParser.parse(call, 2);
            replyWhether(call, (record != SlotStore.NONE && mergePath(call, record, path, patch))
                    || new JsonAssignment(call, 1, record, path, patch, When.NEW).apply("json.merge"));
        }
    }

    /** Merges a value into those at a path. Returns false if there are none. */
    private static boolean mergePath(SlotCall call, long record, JsonPath path, JsonArguments patch) {
        JsonValue.Selection selection = JsonValue.select(call, 1, record, path, false);
        Matches matches = selection.matches();
        if (matches.isEmpty()) {
            return false;
        }
        Document change = new Document().at(patch.bytes());
        try (JsonEdit edit = JsonEdit.ofCopy(call, selection.record(), matches.size()); NativeBytes merged = new NativeBytes()) {
            for (int match : matches.fromTheEnd()) {
                edit.select(matches, match);
                merged.clear();
                JsonMerge.merge(edit.document(), matches.value(), change, merged);
                JsonEdit.requireDepth(edit.depth(), new Document().at(merged).depth(0));
                edit.replace(matches, merged);
            }
            edit.commit("json.merge");
        }
        return true;
    }

    // -- JSON.DEL and JSON.CLEAR

    private static void del(SlotCall call) {
        long record = JsonValue.toWrite(call, 1);
        JsonPath path = PathParser.parseOrRoot(call, 2);
        if (record == SlotStore.NONE) {
            call.reply().integer(0);
            return;
        }
        if (path.isRoot()) {
            remove(call, record);
            call.reply().integer(1);
            return;
        }
        JsonValue.Selection selection = JsonValue.select(call, 1, record, path, false);
        Matches matches = selection.matches();
        int[] outermost = matches.outermostFromTheEnd();
        if (outermost.length == 1 && matches.value(outermost[0]) == 0) {
            // a filter has selected the whole document
            remove(call, record);
            if (call.recording()) {
                call.rewriteAsDeletion(false);
            }
            call.reply().integer(1);
            return;
        }
        try (JsonEdit edit = new JsonEdit(call, 1, selection.record(), outermost.length)) {
            for (int match : outermost) {
                edit.select(matches, match);
                edit.remove(matches);
            }
            if (outermost.length > 0 && isEmpty(edit.document())) {
                remove(call, edit.record());
                if (edit.repeatsDocument() && call.recording()) {
                    call.rewriteAsDeletion(false);
                }
            } else {
                edit.commit("json.del");
            }
        }
        call.reply().integer(outermost.length);
    }

    private static boolean isEmpty(Document document) {
        return document.type(0).isContainer() && document.count(0) == 0;
    }

    private static void remove(SlotCall call, long record) {
        call.store().remove(record, call.hash(1));
        call.changed(1, "json.del");
    }

    private static void clear(SlotCall call) {
        // earlier releases have ignored further paths, and have replicated them
        if (call.argc() > 3 && !call.settings().streamed()) {
            throw Errors.wrongArity("json.clear");
        }
        long record = JsonValue.require(call, 1);
        JsonPath path = PathParser.parseOrRoot(call, 2);
        JsonValue.Selection selection = JsonValue.select(call, 1, record, path, true);
        Matches matches = selection.matches();
        int[] outermost = matches.outermostFromTheEnd();
        try (JsonEdit edit = new JsonEdit(call, 1, selection.record(), outermost.length); NativeBytes zero = new NativeBytes()) {
            new DocumentBuilder(zero).integer(0);
            for (int match : outermost) {
                edit.select(matches, match);
                long at = matches.value();
                Document document = edit.document();
                if (document.type(at).isNumeric() && document.number(at) != 0) {
                    edit.replace(matches, zero);
                } else if (document.type(at).isContainer() && document.count(at) > 0) {
                    edit.enter(at);
                    edit.remove(document.first(at), document.end(at) - document.first(at), document.count(at));
                }
            }
            edit.commit("json.clear");
            call.reply().integer(edit.changes());
        }
    }
}
