package io.granary.lua.interpreter;

import io.granary.lua.LuaString;
import io.granary.lua.LuaTable;
import io.granary.lua.Operations;
import io.granary.lua.Results;
import io.granary.lua.VariableName;

/** The nodes that read constants and variables. */
final class VariableNodes {

    private VariableNodes() {}

    static final class Constant extends ExpressionNode {

        private final Object value;

        Constant(Object value) {
            this.value = value;
        }

        @Override
        Object evaluate(Frame frame) {
            return value;
        }
    }

    static final class NumberConstant extends ExpressionNode {

        private final Double object;
        private final double value;

        NumberConstant(Double value) {
            this.object = value;
            this.value = value;
        }

        @Override
        Object evaluate(Frame frame) {
            return object;
        }

        @Override
        double evaluateNumber(Frame frame) {
            return value;
        }
    }

    static final class Local extends ExpressionNode {

        private final int slot;
        private final String name;

        Local(int slot, String name) {
            super(slot);
            this.slot = slot;
            this.name = name;
        }

        @Override
        Object evaluate(Frame frame) {
            return frame.local(slot);
        }

        @Override
        VariableName name() {
            return new VariableName("local", name);
        }
    }

    /** A local variable that inner functions use. */
    static final class CapturedLocal extends ExpressionNode {

        private final int slot;
        private final String name;

        CapturedLocal(int slot, String name) {
            this.slot = slot;
            this.name = name;
        }

        @Override
        Object evaluate(Frame frame) {
            return ((Cell) frame.slots[slot]).value;
        }

        @Override
        VariableName name() {
            return new VariableName("local", name);
        }
    }

    /** A variable of an outer function. */
    static final class Outer extends ExpressionNode {

        private final int index;
        private final String name;

        Outer(int index, String name) {
            this.index = index;
            this.name = name;
        }

        @Override
        Object evaluate(Frame frame) {
            return frame.closure.upvalues[index].value;
        }

        @Override
        VariableName name() {
            return new VariableName("upvalue", name);
        }
    }

    static final class Global extends ExpressionSite {

        private final LuaString name;

        Global(LuaString name, int line) {
            super(line);
            this.name = name;
        }

        @Override
        Object evaluate(Frame frame) {
            LuaTable globals = frame.closure.environment();
            Object value = globals.get(name);
            return value == null ? missing(frame, globals) : value;
        }

        private Object missing(Frame frame, LuaTable globals) {
            return globals.metatable() == null ? null : Operations.index(frame.at(this), null, globals, name);
        }

        @Override
        VariableName name() {
            return new VariableName("global", name.toString());
        }
    }

    /** The arguments beyond the parameters. */
    static final class Varargs extends ExpressionNode {

        @Override
        Object evaluate(Frame frame) {
            return Results.first(frame.varargs);
        }

        @Override
        Object evaluateAll(Frame frame) {
            return frame.varargs;
        }

        @Override
        boolean isOpen() {
            return true;
        }
    }

    /** One value of an expression that may have several. */
    static final class Single extends ExpressionNode {

        private final ExpressionNode inner;

        Single(ExpressionNode inner) {
            this.inner = inner;
        }

        @Override
        Object evaluate(Frame frame) {
            return inner.value(frame);
        }
    }
}
