package io.granary.lua.interpreter;

/** An expression that may fail or call a function. */
abstract class ExpressionSite extends ExpressionNode implements Site {

    private final int line;

    ExpressionSite(int line) {
        this.line = line;
    }

    @Override
    public final int line() {
        return line;
    }
}
