package io.granary.slots.stream;

import io.granary.slots.command.Arguments;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.SlotCall;
import org.jspecify.annotations.Nullable;

/**
 * The options of XACKDEL and XDELEX.
 *
 * @param firstId the first argument that is an ID
 * @param ids the number of IDs
 */
record DeletionOptions(References references, int firstId, int ids) {

    /** What happens to the groups' references to a deleted entry. */
    enum References {
        /** The entry stays pending. */
        KEEPREF,

        /** The entry is no longer pending. */
        DELREF,

        /** An entry is only deleted if all groups have read and acknowledged it. */
        ACKED
    }

    private static final References[] REFERENCES = References.values();
    private static final CommandException NOT_POSITIVE = Errors.err("Number of IDs must be a positive integer");

    static DeletionOptions parse(SlotCall call, int firstArg) {
        References references = null;
        int firstId = 0;
        int ids = 0;
        int at = firstArg;
        while (at < call.argc()) {
            References named = references == null ? references(call, at) : null;
            if (named != null) {
                references = named;
                at++;
            } else if (call.is(at, "IDS") && at + 1 < call.argc()) {
                long given = Arguments.between(1, Long.MAX_VALUE, call.request(), at + 1, NOT_POSITIVE);
                firstId = at + 2;
                if (given > call.argc() - firstId) {
                    throw Errors.err("The `numids` parameter must match the number of arguments");
                }
                ids = (int) given;
                at = firstId + ids;
            } else {
                throw Errors.SYNTAX;
            }
        }
        if (ids == 0) {
            throw Errors.err("IDS option is required");
        }
        return new DeletionOptions(references == null ? References.KEEPREF : references, firstId, ids);
    }

    /** The option in an argument, or null if the argument is none of them. */
    static @Nullable References references(SlotCall call, int arg) {
        return Arguments.named(call.request(), arg, REFERENCES);
    }
}
