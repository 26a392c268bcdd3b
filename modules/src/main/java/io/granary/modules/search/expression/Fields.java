package io.granary.modules.search.expression;

import io.granary.slots.command.CommandException;
import org.jspecify.annotations.Nullable;

/** The fields of a row from which an expression takes its values. */
@FunctionalInterface
public interface Fields {

    /** The name of the field with the words that the query has found in the document. No client can write this name in an expression. */
    String MATCHED_TERMS = "matched_terms()";

    /** The value of a field; null if the row does not have it. */
    @Nullable Value get(int field);

    /** Finds the fields that an expression names. */
    @FunctionalInterface
    interface Names {

        /** The number of the field with this name. Throws a {@link CommandException} if the expression must not use it. */
        int find(String name);
    }
}
