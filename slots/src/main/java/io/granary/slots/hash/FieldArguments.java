package io.granary.slots.hash;

import io.granary.slots.command.SlotCall;

/**
 * The part of a request that names fields, such as {@code FIELDS 2 a b}.
 *
 * @param first the argument that is the first field
 * @param count how many fields there are
 * @param step the number of arguments for each field: 2 if each field has a value
 */
record FieldArguments(int first, int count, int step) {

    /** Reads the arguments of a command without options: FIELDS is the second one, and the fields are the last ones. */
    static FieldArguments of(SlotCall call) {
        return new FieldArguments(4, HashFields.FAMILY.count(call), 1);
    }

    /** The first ones of these fields. */
    FieldArguments first(int fields) {
        return new FieldArguments(first, fields, step);
    }

    /** The argument behind the fields. */
    int end() {
        return first + count * step;
    }

    /** The index of the argument that is the field with this number, counted from 0. */
    int field(int number) {
        return first + number * step;
    }
}
