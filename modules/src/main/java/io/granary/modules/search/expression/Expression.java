package io.granary.modules.search.expression;

/** An expression that has a value for each row, such as {@code sqrt(@x) + 1}. */
public final class Expression {

    private final Term term;

    private Expression(Term term) {
        this.term = term;
    }

    /**
     * Parses an expression. Throws a {@link io.granary.slots.command.CommandException} if it is not valid.
     *
     * @param text the expression, with one character for each byte
     * @param names finds the fields that the expression names
     */
    public static Expression of(String text, Fields.Names names) {
        // a syntax error comes before that of an unknown field
        new ExpressionParser(text, _ -> 0).parse();
        return new Expression(new ExpressionParser(text, names).parse());
    }

    /**
     * Computes the value for a row. Throws a {@link io.granary.slots.command.CommandException} if the row lacks a field that is needed, or
     * if a value has the wrong type.
     */
    public Value evaluate(Fields row) {
        return term.evaluate(row);
    }
}
