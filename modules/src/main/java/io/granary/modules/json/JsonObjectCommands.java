package io.granary.modules.json;

import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.RO;

import io.granary.modules.json.document.Document;
import io.granary.modules.json.document.JsonType;
import io.granary.modules.json.path.JsonPath;
import io.granary.modules.json.path.Matches;
import io.granary.modules.json.path.PathParser;
import io.granary.modules.json.path.PathSearch;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import java.util.List;

/** The commands that return the names and the number of an object's members. */
public final class JsonObjectCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.JSON,
        Command.of("JSON.OBJKEYS", "key [path]", JsonObjectCommands::keys)
                .doc("1.0.0", "O(N) where N is the size of the object.", "Returns the names of the members of objects.")
                .flags(READONLY)
                .keys(RO, ACCESS),
        Command.of("JSON.OBJLEN", "key [path]", JsonObjectCommands::length)
                .doc("1.0.0", "O(1) for a path to one value, else O(N) where N is the size of the document.",
                        "Returns the numbers of members of objects.")
                .flags(READONLY)
                .keys(RO));

    private static final CommandException NO_OBJECT = new CommandException("ERR Path does not exist or not an object");

    private JsonObjectCommands() {}

    private static void keys(SlotCall call) {
        JsonPath path = PathParser.parseOrRoot(call, 2);
        Document document = JsonValue.toRead(call, 1);
        if (path.legacy()) {
            long first = document == null ? -1 : PathSearch.first(document, path);
            if (document == null || first < 0) {
                call.reply().nullBulk();
            } else if (document.type(first) != JsonType.OBJECT) {
                throw NO_OBJECT;
            } else {
                names(call, document, first);
            }
            return;
        }
        if (document == null) {
            throw JsonValue.NO_KEY;
        }
        Matches matches = PathSearch.all(document, path);
        call.reply().array(matches.size());
        for (int i = 0; i < matches.size(); i++) {
            if (document.type(matches.value(i)) == JsonType.OBJECT) {
                names(call, document, matches.value(i));
            } else {
                call.reply().nullBulk();
            }
        }
    }

    private static void names(SlotCall call, Document document, long object) {
        call.reply().array(document.count(object));
        long end = document.end(object);
        for (long name = document.first(object); name < end; name = document.end(document.end(name))) {
            JsonReply.string(call.reply(), document, name);
        }
    }

    private static void length(SlotCall call) {
        JsonPath path = PathParser.parseOrRoot(call, 2);
        Document document = JsonValue.toRead(call, 1);
        if (document == null && !path.legacy()) {
            throw NO_OBJECT;
        }
        if (document != null && !path.legacy()) {
            JsonReply.numbers(call, document, PathSearch.all(document, path), JsonType.OBJECT, document::count);
            return;
        }
        long first = document == null ? -1 : PathSearch.first(document, path);
        if (document == null || first < 0) {
            call.reply().nullBulk();
        } else if (document.type(first) != JsonType.OBJECT) {
            throw new CommandException("WRONGTYPE wrong type of path value - expected object");
        } else {
            call.reply().integer(document.count(first));
        }
    }
}
