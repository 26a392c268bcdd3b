package io.granary.modules.search.expression;

import io.granary.slots.command.CommandException;

/** The error of an expression that needs a field which the row does not have. */
public final class MissingValueException extends CommandException {

    private static final long serialVersionUID = 1L;

    MissingValueException(String field) {
        super("Could not find the value for a parameter name, consider using EXISTS if applicable for " + field);
    }
}
