package io.granary.modules.json;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.modules.json.document.Document;
import io.granary.modules.json.document.DocumentBuilder;
import io.granary.modules.json.document.JsonType;
import io.granary.modules.json.path.JsonPath;
import io.granary.modules.json.path.PathParser;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.packed.NativeBytes;
import java.util.List;

/** The commands for strings and booleans. */
public final class JsonScalarCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.JSON,
        Command.of("JSON.STRAPPEND", "key [path] value", JsonScalarCommands::append)
                .doc("1.0.0", "O(N) where N is the length of the string.", "Appends a string to strings.")
                .flags(WRITE, DENYOOM)
                .keys(RW, UPDATE)
                .since(FeatureLevel.V0_7_0),
        Command.of("JSON.STRLEN", "key [path]", JsonScalarCommands::length)
                .doc("1.0.0", "O(1) for a path to one value, else O(N) where N is the size of the document.",
                        "Returns the lengths of strings.")
                .flags(READONLY)
                .keys(RO),
        Command.of("JSON.TOGGLE", "key path", JsonScalarCommands::toggle)
                .doc("2.0.0", "O(1) for a path to one value, else O(N) where N is the size of the document.",
                        "Changes booleans to their opposite.")
                .flags(WRITE)
                .keys(RW, ACCESS, UPDATE)
                .since(FeatureLevel.V0_7_0));

    private static final CommandException NO_STRING =
            new CommandException("WRONGTYPE wrong type of path value - expected string");

    private JsonScalarCommands() {}

    // -- strings

    private static void append(SlotCall call) {
        boolean hasPath = call.argc() > 3;
        JsonPath path = hasPath ? PathParser.parse(call, 2) : JsonPath.LEGACY_ROOT;
        int argument = hasPath ? 3 : 2;
        try (NativeBytes joined = new NativeBytes()) {
            new JsonUpdate(call, path, JsonType.STRING, "json.strappend", new JsonUpdate.Change() {

                @Override
                public long check(JsonEdit edit, long at) {
                    try (JsonArguments added = new JsonArguments(call, argument, argument + 1)) {
                        if (new Document().at(added.bytes()).type(0) != JsonType.STRING) {
                            throw NO_STRING;
                        }
                        return added.bytes().length();
                    }
                }

                @Override
                public long apply(JsonEdit edit, long at) {
                    try (JsonArguments added = new JsonArguments(call, argument, argument + 1)) {
                        return join(edit, at, new Document().at(added.bytes()), joined);
                    }
                }
            }).reply(call, "not a string");
        }
    }

    private static long join(JsonEdit edit, long at, Document added, NativeBytes joined) {
        Document document = edit.document();
        joined.clear();
        document.passText(at, joined::append);
        added.passText(0, joined::append);
        int length = (int) joined.length();
        try (NativeBytes value = new NativeBytes()) {
            new DocumentBuilder(value).string(joined.segment(), 0, length);
            edit.replace(at, document.end(at) - at, value, 0, value.length(), 0);
        }
        return length;
    }

    private static void length(SlotCall call) {
        JsonReply.lengths(call, JsonType.STRING, NO_STRING);
    }

    // -- booleans

    private static void toggle(SlotCall call) {
        JsonPath path = PathParser.parse(call, 2);
        JsonUpdate update = new JsonUpdate(call, path, JsonType.BOOLEAN, "json.toggle", (edit, at) -> {
            boolean value = !edit.document().isTrue(at);
            try (NativeBytes changed = new NativeBytes()) {
                new DocumentBuilder(changed).bool(value);
                edit.replace(at, 1, changed, 0, 1, 0);
            }
            return value ? 1 : 0;
        });
        if (path.legacy()) {
            call.reply().bulk(update.result(update.last("not a bool")) == 1 ? "true" : "false");
        } else {
            update.reply(call, "not a bool");
        }
    }
}
