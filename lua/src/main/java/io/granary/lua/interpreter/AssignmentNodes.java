package io.granary.lua.interpreter;

import io.granary.lua.LuaString;
import io.granary.lua.LuaTable;
import io.granary.lua.Operations;

/** Assignments of one value, and declarations of local variables. */
final class AssignmentNodes {

    private AssignmentNodes() {}

    /** Assigns a value to a local variable, which may be new. */
    static final class SetLocal extends StatementNode {

        private final int slot;
        private final ExpressionNode value;

        SetLocal(int slot, ExpressionNode value) {
            this.slot = slot;
            this.value = value;
        }

        @Override
        int execute(Frame frame) {
            frame.slots[slot] = value.value(frame);
            return NORMAL;
        }
    }

    /** {@code x = x + y}, the most common operation in loops. */
    static final class AddToLocal extends StatementNode {

        private final int slot;
        private final ArithmeticNode sum;

        AddToLocal(int slot, ArithmeticNode sum) {
            this.slot = slot;
            this.sum = sum;
        }

        @Override
        int execute(Frame frame) {
            double a = frame.localNumber(slot);
            if (Double.isNaN(a)) {
                return set(frame, sum.withOtherLeft(frame));
            }
            double b = sum.right.number(frame);
            double result = a + b;
            if (Double.isNaN(result)) {
                return set(frame, sum.withOtherRight(frame, a, b));
            }
            frame.count(slot, result);
            return NORMAL;
        }

        private int set(Frame frame, double result) {
            frame.slots[slot] = frame.toObject(result);
            return NORMAL;
        }
    }

    /** Declares a variable that inner functions use. Each execution creates a new variable. */
    static final class DeclareCaptured extends StatementNode {

        private final int slot;
        private final ExpressionNode value;

        DeclareCaptured(int slot, ExpressionNode value) {
            this.slot = slot;
            this.value = value;
        }

        @Override
        int execute(Frame frame) {
            frame.slots[slot] = new Cell(value.value(frame));
            return NORMAL;
        }
    }

    /** Declares a function that can call itself by its name. */
    static final class DeclareFunction extends StatementNode {

        private final int slot;
        private final ExpressionNode function;

        DeclareFunction(int slot, ExpressionNode function) {
            this.slot = slot;
            this.function = function;
        }

        @Override
        int execute(Frame frame) {
            Cell cell = new Cell(null);
            frame.slots[slot] = cell;
            cell.value = function.value(frame);
            return NORMAL;
        }
    }

    /** Declares several variables, or some without a value. */
    static final class Declare extends StatementNode {

        private final int[] slots;
        private final boolean[] captured;
        private final ListNode values;

        Declare(int[] slots, boolean[] captured, ListNode values) {
            this.slots = slots;
            this.captured = captured;
            this.values = values;
        }

        @Override
        int execute(Frame frame) {
            Object[] results = values.evaluateExactly(frame, slots.length);
            for (int i = 0; i < slots.length; i++) {
                frame.slots[slots[i]] = captured[i] ? new Cell(results[i]) : results[i];
            }
            return NORMAL;
        }
    }

    static final class SetCaptured extends StatementNode {

        private final int slot;
        private final ExpressionNode value;

        SetCaptured(int slot, ExpressionNode value) {
            this.slot = slot;
            this.value = value;
        }

        @Override
        int execute(Frame frame) {
            Object result = value.value(frame);
            ((Cell) frame.slots[slot]).value = result;
            return NORMAL;
        }
    }

    static final class SetOuter extends StatementNode {

        private final int index;
        private final ExpressionNode value;

        SetOuter(int index, ExpressionNode value) {
            this.index = index;
            this.value = value;
        }

        @Override
        int execute(Frame frame) {
            frame.closure.upvalues[index].value = value.value(frame);
            return NORMAL;
        }
    }

    static final class SetGlobal extends StatementSite {

        private final LuaString name;
        private final ExpressionNode value;

        SetGlobal(LuaString name, ExpressionNode value, int line) {
            super(line);
            this.name = name;
            this.value = value;
        }

        @Override
        int execute(Frame frame) {
            Object result = value.value(frame);
            Operations.setIndex(frame.at(this), null, frame.closure.environment(), name, result);
            return NORMAL;
        }
    }

    /** {@code object[key] = value}. */
    static final class SetIndex extends StatementSite {

        private final ExpressionNode object;
        private final ExpressionNode key;
        private final ExpressionNode value;

        SetIndex(ExpressionNode object, ExpressionNode key, ExpressionNode value, int line) {
            super(line);
            this.object = object;
            this.key = key;
            this.value = value;
        }

        @Override
        int execute(Frame frame) {
            Object into = object.value(frame);
            double index = key.number(frame);
            Object field = frame.value;
            Object result = value.value(frame);
            if (Double.isNaN(index) || !(into instanceof LuaTable table) || !table.setIfPlain(index, result)) {
                Operations.setIndex(frame.at(this), object.name(), into, Double.isNaN(index) ? field : (Object) index, result);
            }
            return NORMAL;
        }
    }
}
