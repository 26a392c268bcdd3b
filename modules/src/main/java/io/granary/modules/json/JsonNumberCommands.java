package io.granary.modules.json;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.modules.json.document.Document;
import io.granary.modules.json.document.DocumentBuilder;
import io.granary.modules.json.document.JsonType;
import io.granary.modules.json.document.TextWriter.Layout;
import io.granary.modules.json.path.JsonPath;
import io.granary.modules.json.path.Matches;
import io.granary.modules.json.path.PathParser;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.packed.NativeBytes;
import java.util.List;

/** The commands that calculate with numbers. */
public final class JsonNumberCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.JSON,
        Command.of("JSON.NUMINCRBY", "key path value",
                        (SlotCall call) -> calculate(call, "json.numincrby", NumberOperation.ADD))
                .doc("1.0.0", "O(1) for a path to one value, else O(N) where N is the size of the document.",
                        "Adds a number to numbers.")
                .flags(WRITE, DENYOOM)
                .keys(RW, ACCESS, UPDATE)
                .since(FeatureLevel.V0_7_0),
        Command.of("JSON.NUMMULTBY", "key path value",
                        (SlotCall call) -> calculate(call, "json.nummultby", NumberOperation.MULTIPLY))
                .doc("1.0.0", "O(1) for a path to one value, else O(N) where N is the size of the document.",
                        "Multiplies numbers by a number.")
                .flags(WRITE, DENYOOM)
                .keys(RW, ACCESS, UPDATE)
                .since(FeatureLevel.V0_7_0),
        Command.of("JSON.NUMPOWBY", "key path value",
                        (SlotCall call) -> calculate(call, "json.numpowby", NumberOperation.POWER))
                .doc("1.0.0", "O(1) for a path to one value, else O(N) where N is the size of the document.",
                        "Raises numbers to a power.")
                .flags(WRITE, DENYOOM)
                .keys(RW, ACCESS, UPDATE)
                .since(FeatureLevel.V0_7_0));

    private JsonNumberCommands() {}

    private static void calculate(SlotCall call, String event, NumberOperation operation) {
        JsonPath path = PathParser.parse(call, 2);
        JsonValue.Selection selection = JsonValue.select(call, 1, JsonValue.require(call, 1), path, false);
        long record = selection.record();
        Document document = JsonValue.document(call, record);
        Matches matches = selection.matches();
        int last = matches.size() - 1;
        while (last >= 0 && !document.type(matches.value(last)).isNumeric()) {
            last--;
        }
        if (last < 0 && path.legacy() && !call.reply().resp3()) {
            throw new CommandException("ERR Path does not exist or does not contains a number");
        }
        // As in Redis, the argument is not looked at if there is no number.
        try (JsonArguments operand = new JsonArguments(call, 3, last < 0 ? 3 : 4); NativeBytes results = new NativeBytes()) {
            // All results are known before the first change, so an overflow changes nothing.
            long[] places = new long[matches.size()];
            DocumentBuilder builder = new DocumentBuilder(results);
            Document right = new Document().at(operand.bytes());
            // Older releases calculate with doubles if an integer is above 2^63 - 1.
            boolean exact = !call.settings().streamed();
            boolean large = last >= 0 && right.type(0) == JsonType.INTEGER && right.isUnsigned(0);
            for (int i = 0; i < places.length; i++) {
                places[i] = results.length();
                if (document.type(matches.value(i)).isNumeric()) {
                    if (!right.type(0).isNumeric()) {
                        throw new CommandException("bad input number");
                    }
                    operation.apply(document, matches.value(i), right, exact, builder);
                    large |= document.type(matches.value(i)) == JsonType.INTEGER && document.isUnsigned(matches.value(i));
                } else {
                    builder.nothing();
                }
            }
            Document numbers = new Document().at(results);
            replace(call, record, matches, numbers, places, results, large, event);
            reply(call, path.legacy(), numbers, places, last);
        }
    }

    private static void replace(
            SlotCall call, long record, Matches matches, Document numbers, long[] places, NativeBytes results, boolean differs,
            String event) {
        try (JsonEdit edit = new JsonEdit(call, 1, record, matches.size())) {
            if (differs) {
                edit.repeatDocument();
            }
            edit.requireLength(growth(edit.document(), matches, numbers, places));
            for (int match : matches.fromTheEnd()) {
                long place = places[match];
                if (numbers.type(place) != JsonType.NULL) {
                    edit.select(matches, match);
                    long at = matches.value();
                    edit.replace(at, edit.document().end(at) - at, results, place, numbers.end(place) - place, 0);
                }
            }
            edit.commit(event);
        }
    }

    private static long growth(Document document, Matches matches, Document numbers, long[] places) {
        long growth = 0;
        for (int i = 0; i < places.length; i++) {
            if (numbers.type(places[i]) != JsonType.NULL) {
                long at = matches.value(i);
                growth += numbers.end(places[i]) - places[i] - (document.end(at) - at);
            }
        }
        return growth;
    }

    private static void reply(SlotCall call, boolean legacy, Document numbers, long[] places, int last) {
        if (call.reply().resp3()) {
            call.reply().array(places.length);
            for (long place : places) {
                JsonReply.resp3(call, numbers, place, JsonReply.Format.EXPAND, Layout.COMPACT);
            }
        } else if (legacy) {
            JsonReply.text(call, numbers, places[last], Layout.COMPACT);
        } else {
            JsonReply.texts(call, numbers, places, Layout.COMPACT);
        }
    }
}
