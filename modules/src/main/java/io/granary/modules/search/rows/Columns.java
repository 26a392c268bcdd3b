package io.granary.modules.search.rows;

import io.granary.modules.search.expression.Fields;
import io.granary.slots.command.CommandException;
import java.util.ArrayList;
import java.util.List;

/** The names of the fields that rows have after a step. */
final class Columns {

    /** A request with more fields is refused. */
    private static final int COUNT_MAX = 1024;

    private final List<String> names = new ArrayList<>();

    /** The number of a field, or -1. */
    int find(String name) {
        return names.indexOf(name);
    }

    /** The number of a field, which is added if it is new. */
    int add(String name) {
        int known = find(name);
        if (known >= 0) {
            return known;
        }
        if (names.size() == COUNT_MAX) {
            throw new CommandException("The rows have more than " + COUNT_MAX + " fields");
        }
        names.add(name);
        return names.size() - 1;
    }

    /** Whether clients see a field. */
    static boolean isShown(String name) {
        return !name.equals(Fields.MATCHED_TERMS);
    }

    List<String> names() {
        return names;
    }
}
