package io.granary.modules.vector.filter;

/** Thrown if a filter expression is not valid. */
public final class ExpressionException extends Exception {

    private static final long serialVersionUID = 1;

    /** Where the error is, counted from the beginning of the expression. */
    private final int position;

    ExpressionException(int position) {
        super("a syntax error at " + position, null, false, false);
        this.position = position;
    }

    public int position() {
        return position;
    }
}
