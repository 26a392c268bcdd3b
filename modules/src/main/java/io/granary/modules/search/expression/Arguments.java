package io.granary.modules.search.expression;

import io.granary.slots.command.CommandException;
import java.util.List;

/**
 * The arguments of a function's call.
 *
 * @param function the function's name
 */
record Arguments(String function, List<Value> values) {

    int count() {
        return values.size();
    }

    Value get(int i) {
        return values.get(i);
    }

    /** An argument that must be a text. */
    String text(int i) {
        if (get(i) instanceof Value.Text text) {
            return text.text();
        }
        throw new CommandException("Invalid argument " + (i + 1) + " of function '" + function + "': it must be a text");
    }

    /** An argument that must be a number or the text of one. */
    double number(int i) {
        return Operator.number(get(i));
    }
}
