package io.granary.lua.interpreter;

import io.granary.lua.LuaString;
import io.granary.lua.Operations;

/** A comparison of two values. */
abstract class ComparisonNode extends ExpressionSite {

    final ExpressionNode left;
    final ExpressionNode right;

    ComparisonNode(ExpressionNode left, ExpressionNode right, int line) {
        super(line);
        this.left = left;
        this.right = right;
    }

    @Override
    abstract boolean test(Frame frame);

    @Override
    final Object evaluate(Frame frame) {
        return test(frame);
    }

    /** An order comparison of numbers, strings, or values with metamethods. */
    abstract static class Order extends ComparisonNode {

        Order(ExpressionNode left, ExpressionNode right, int line) {
            super(left, right, line);
        }

        abstract boolean compare(Frame frame, Object a, Object b);

        final boolean withOtherLeft(Frame frame) {
            Object a = frame.value;
            Object b = right.value(frame);
            return compare(frame.at(this), a, b);
        }

        final boolean withOtherRight(Frame frame, double a) {
            return compare(frame.at(this), a, frame.value);
        }
    }

    static final class Less extends Order {

        Less(ExpressionNode left, ExpressionNode right, int line) {
            super(left, right, line);
        }

        @Override
        boolean test(Frame frame) {
            double a = left.number(frame);
            if (Double.isNaN(a)) {
                return withOtherLeft(frame);
            }
            double b = right.number(frame);
            return Double.isNaN(b) ? withOtherRight(frame, a) : a < b;
        }

        @Override
        boolean compare(Frame frame, Object a, Object b) {
            return Operations.less(frame, a, b);
        }
    }

    static final class LessOrEqual extends Order {

        LessOrEqual(ExpressionNode left, ExpressionNode right, int line) {
            super(left, right, line);
        }

        @Override
        boolean test(Frame frame) {
            double a = left.number(frame);
            if (Double.isNaN(a)) {
                return withOtherLeft(frame);
            }
            double b = right.number(frame);
            return Double.isNaN(b) ? withOtherRight(frame, a) : a <= b;
        }

        @Override
        boolean compare(Frame frame, Object a, Object b) {
            return Operations.lessOrEqual(frame, a, b);
        }
    }

    /** Lua evaluates {@code a > b} as {@code b < a}. This is also visible in error messages. */
    static final class Greater extends Order {

        Greater(ExpressionNode left, ExpressionNode right, int line) {
            super(left, right, line);
        }

        @Override
        boolean test(Frame frame) {
            double a = left.number(frame);
            if (Double.isNaN(a)) {
                return withOtherLeft(frame);
            }
            double b = right.number(frame);
            return Double.isNaN(b) ? withOtherRight(frame, a) : a > b;
        }

        @Override
        boolean compare(Frame frame, Object a, Object b) {
            return Operations.less(frame, b, a);
        }
    }

    static final class GreaterOrEqual extends Order {

        GreaterOrEqual(ExpressionNode left, ExpressionNode right, int line) {
            super(left, right, line);
        }

        @Override
        boolean test(Frame frame) {
            double a = left.number(frame);
            if (Double.isNaN(a)) {
                return withOtherLeft(frame);
            }
            double b = right.number(frame);
            return Double.isNaN(b) ? withOtherRight(frame, a) : a >= b;
        }

        @Override
        boolean compare(Frame frame, Object a, Object b) {
            return Operations.lessOrEqual(frame, b, a);
        }
    }

    static final class Equal extends ComparisonNode {

        Equal(ExpressionNode left, ExpressionNode right, int line) {
            super(left, right, line);
        }

        @Override
        boolean test(Frame frame) {
            double a = left.number(frame);
            if (Double.isNaN(a)) {
                return withOtherLeft(frame);
            }
            // If the right value is not a number, or is NaN, the two values differ.
            return right.number(frame) == a;
        }

        private boolean withOtherLeft(Frame frame) {
            Object a = frame.value;
            Object b = right.value(frame);
            return (a == b && !(a instanceof Double)) || Operations.equal(frame.at(this), a, b);
        }
    }

    /** A comparison with a string, a boolean or nil as a constant. These have no metamethods for it. */
    static final class EqualConstant extends ComparisonNode {

        private final Object constant;

        EqualConstant(ExpressionNode left, Object constant, int line) {
            super(left, null, line);
            this.constant = constant;
        }

        @Override
        boolean test(Frame frame) {
            Object value = left.value(frame);
            return value == constant || (value instanceof LuaString string && string.equals(constant));
        }
    }
}
