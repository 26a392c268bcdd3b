package io.granary.modules.json;

import io.granary.modules.json.document.Document;
import io.granary.modules.json.document.JsonType;
import io.granary.modules.json.path.JsonPath;
import io.granary.modules.json.path.Matches;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.SlotCall;
import java.util.Arrays;

/**
 * A command that changes all selected values of one type, and replies a number for each. To a JSONPath it replies an array with
 * null for other values. To a legacy path it replies the last number, and an error if there is none.
 */
final class JsonUpdate {

    /** The result for a value of another type. */
    static final long NONE = Long.MIN_VALUE;

    private final JsonPath path;
    private final long[] results;

    /** The change of one value. */
    interface Change {

        /**
         * Throws an error if this value cannot be changed. It is called for all values before the first change.
         *
         * @return by how many bytes the value may grow
         */
        default long check(JsonEdit edit, long at) {
            return 0;
        }

        /** Changes the value at a position of the edited document; returns the number for the reply. */
        long apply(JsonEdit edit, long at);
    }

    /**
     * Changes the values.
     *
     * @param path what the second argument has selected
     * @param event for keyspace notifications
     */
    JsonUpdate(SlotCall call, JsonPath path, JsonType type, String event, Change change) {
        this.path = path;
        JsonValue.Selection selection = JsonValue.select(call, 1, JsonValue.require(call, 1), path, type == JsonType.ARRAY);
        Matches matches = selection.matches();
        results = new long[matches.size()];
        Arrays.fill(results, NONE);
        int[] order = matches.fromTheEnd();
        try (JsonEdit edit = new JsonEdit(call, 1, selection.record(), order.length)) {
            Document document = edit.document();
            long growth = 0;
            for (int match : order) {
                if (document.type(matches.value(match)) == type) {
                    edit.select(matches, match);
                    growth += change.check(edit, matches.value());
                }
            }
            edit.requireLength(growth);
            for (int match : order) {
                edit.select(matches, match);
                if (document.type(matches.value()) == type) {
                    results[match] = change.apply(edit, matches.value());
                }
            }
            edit.commit(event);
        }
    }

    int size() {
        return results.length;
    }

    /** The number for a match, or {@link #NONE}. */
    long result(int match) {
        return results[match];
    }

    /**
     * The last match with a number.
     *
     * @param expected why a legacy path without such a match is refused
     */
    int last(String expected) {
        for (int i = results.length - 1; i >= 0; i--) {
            if (results[i] != NONE) {
                return i;
            }
        }
        throw new CommandException("ERR Path does not exist or " + expected);
    }

    /** Replies the numbers. */
    void reply(SlotCall call, String expected) {
        if (path.legacy()) {
            call.reply().integer(results[last(expected)]);
            return;
        }
        call.reply().array(results.length);
        for (long result : results) {
            if (result == NONE) {
                call.reply().nullBulk();
            } else {
                call.reply().integer(result);
            }
        }
    }
}
