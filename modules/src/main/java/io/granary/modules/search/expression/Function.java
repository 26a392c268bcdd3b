package io.granary.modules.search.expression;

import java.util.List;

/**
 * A function of expressions, such as {@code upper(s)}.
 *
 * @param least the smallest number of arguments
 * @param most the largest number of arguments
 */
record Function(String name, int least, int most, Caller caller) {

    /** No function needs more arguments, also not {@code format}. */
    static final int ARGUMENTS_MAX = 100;

    /** Makes the term for a call from its arguments. */
    @FunctionalInterface
    interface Caller {

        Term call(List<Term> arguments);
    }

    /** Computes the result of a call from the values of its arguments. */
    @FunctionalInterface
    interface Body {

        Value apply(Arguments arguments);
    }

    /** A function that needs the values of all its arguments. */
    static Function of(String name, int least, int most, Body body) {
        return new Function(name, least, most, arguments -> new Term.Call(name, body, arguments));
    }
}
