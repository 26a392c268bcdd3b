package io.granary.lua.interpreter;

/** A statement that may fail or call a function. */
abstract class StatementSite extends StatementNode implements Site {

    private final int line;

    StatementSite(int line) {
        this.line = line;
    }

    @Override
    public final int line() {
        return line;
    }
}
