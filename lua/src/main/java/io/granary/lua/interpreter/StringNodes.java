package io.granary.lua.interpreter;

import io.granary.lua.LuaError;
import io.granary.lua.LuaState;
import io.granary.lua.LuaString;
import io.granary.lua.LuaTable;
import io.granary.lua.NumberText;
import io.granary.lua.Operations;

/** The length operator and the concatenation of strings. */
final class StringNodes {

    private StringNodes() {}

    static final class Length extends ExpressionSite {

        private final ExpressionNode operand;

        Length(ExpressionNode operand, int line) {
            super(line);
            this.operand = operand;
        }

        @Override
        Object evaluate(Frame frame) {
            return frame.toObject(evaluateNumber(frame));
        }

        @Override
        double evaluateNumber(Frame frame) {
            Object value = operand.value(frame);
            return value instanceof LuaTable table ? table.length()
                    : frame.toNumber(Operations.length(frame.at(this), operand.name(), value));
        }
    }

    static final class Concatenation extends ExpressionSite {

        private final ExpressionNode[] operands;

        Concatenation(ExpressionNode[] operands, int line) {
            super(line);
            this.operands = operands;
        }

        @Override
        Object evaluate(Frame frame) {
            Object[] values = new Object[operands.length];
            for (int i = 0; i < values.length; i++) {
                values[i] = operands[i].value(frame);
            }
            long length = 0;
            for (int i = 0; i < values.length; i++) {
                if (values[i] instanceof Double number) {
                    values[i] = NumberText.of(number);
                }
                if (!(values[i] instanceof LuaString text)) {
                    return withMetamethods(frame, values);
                }
                length += text.length();
            }
            return join(frame.state, values, 0, values.length, length);
        }

        private static LuaString join(LuaState state, Object[] values, int from, int to, long length) {
            if (length > Integer.MAX_VALUE - 16) {
                throw new LuaError("not enough memory");
            }
            state.reserve(length);
            byte[] bytes = new byte[(int) length];
            int at = 0;
            for (int i = from; i < to; i++) {
                byte[] piece = ((LuaString) values[i]).bytes();
                System.arraycopy(piece, 0, bytes, at, piece.length);
                at += piece.length;
            }
            return LuaString.of(bytes);
        }

        /** Concatenates from right to left. Neighbouring strings are joined together, and all other values in pairs. */
        private Object withMetamethods(Frame frame, Object[] values) {
            int count = values.length;
            while (count > 1) {
                int first = count - 1;
                long length = 0;
                while (first >= 0 && isText(values, first)) {
                    length += ((LuaString) values[first]).length();
                    first--;
                }
                first++;
                if (count - first >= 2) {
                    values[first] = join(frame.state, values, first, count, length);
                    count = first + 1;
                } else {
                    values[count - 2] = joinTwo(frame.at(this), values, count - 2);
                    count--;
                }
            }
            return values[0];
        }

        private static boolean isText(Object[] values, int index) {
            if (values[index] instanceof Double number) {
                values[index] = NumberText.of(number);
            }
            return values[index] instanceof LuaString;
        }

        private Object joinTwo(Frame frame, Object[] values, int left) {
            Object a = values[left];
            Object b = values[left + 1];
            if (!Operations.canConcatenate(frame, a, b)) {
                int wrong = a instanceof LuaString || a instanceof Double ? left + 1 : left;
                throw Operations.typeError(frame, "concatenate", operands[wrong].name(), values[wrong]);
            }
            return Operations.concatenate(frame, a, b);
        }
    }
}
