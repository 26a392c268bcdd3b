package io.granary.slots.pathhash;

import io.granary.slots.command.Errors;
import io.granary.slots.command.SlotCall;
import java.util.ArrayList;
import java.util.List;

/**
 * The arguments {@code path FIELDS count field ...}.
 *
 * @param path the argument with the path
 * @param first the first field
 * @param end the argument behind the last field or value
 */
record FieldGroup(int path, int first, int end) {

    /**
     * Parses the part from FIELDS on.
     *
     * @param step 2 if a value follows each field, else 1
     */
    static FieldGroup of(SlotCall call, int path, int fields, int step) {
        if (fields + 1 >= call.argc() || !call.is(fields, "FIELDS")) {
            throw Errors.SYNTAX;
        }
        long count = call.integerArg(fields + 1, 1, Errors.OUT_OF_RANGE);
        int first = fields + 2;
        if (count > (call.argc() - first) / step) {
            throw Errors.SYNTAX;
        }
        return new FieldGroup(path, first, first + (int) count * step);
    }

    /** Parses groups up to the last argument. */
    static List<FieldGroup> all(SlotCall call, int first, int step) {
        List<FieldGroup> groups = new ArrayList<>();
        for (int i = first; i < call.argc(); i = groups.getLast().end) {
            groups.add(of(call, i, i + 1, step));
        }
        return groups;
    }
}
