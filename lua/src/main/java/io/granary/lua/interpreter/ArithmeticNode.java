package io.granary.lua.interpreter;

import io.granary.lua.Arithmetic;
import io.granary.lua.Metamethod;
import io.granary.lua.Operations;

/** An operation on two numbers. */
abstract class ArithmeticNode extends ExpressionSite {

    final ExpressionNode left;
    final ExpressionNode right;

    ArithmeticNode(ExpressionNode left, ExpressionNode right, int line) {
        super(line);
        this.left = left;
        this.right = right;
    }

    abstract Metamethod event();

    private Object operate(Frame frame, Object a, Object b) {
        return Operations.arithmetic(frame.at(this), event(), left.name(), a, right.name(), b);
    }

    /** The result if the left operand is not an ordinary number. */
    final double withOtherLeft(Frame frame) {
        Object a = frame.value;
        Object b = right.value(frame);
        return frame.toNumber(operate(frame, a, b));
    }

    /** Handles the result NaN. Either the right operand is not an ordinary number, or NaN is the correct result. */
    final double withOtherRight(Frame frame, double a, double b) {
        frame.value = Double.isNaN(b) ? operate(frame, a, frame.value)
                : (Object) Arithmetic.nan(a, b);
        return frame.toNumber(frame.value);
    }

    static final class Add extends ArithmeticNode {

        Add(ExpressionNode left, ExpressionNode right, int line) {
            super(left, right, line);
        }

        @Override
        Object evaluate(Frame frame) {
            return frame.toObject(evaluateNumber(frame));
        }

        @Override
        double evaluateNumber(Frame frame) {
            double a = left.number(frame);
            if (Double.isNaN(a)) {
                return withOtherLeft(frame);
            }
            double b = right.number(frame);
            double result = a + b;
            return Double.isNaN(result) ? withOtherRight(frame, a, b) : result;
        }

        @Override
        Metamethod event() {
            return Metamethod.ADD;
        }
    }

    static final class Subtract extends ArithmeticNode {

        Subtract(ExpressionNode left, ExpressionNode right, int line) {
            super(left, right, line);
        }

        @Override
        Object evaluate(Frame frame) {
            return frame.toObject(evaluateNumber(frame));
        }

        @Override
        double evaluateNumber(Frame frame) {
            double a = left.number(frame);
            if (Double.isNaN(a)) {
                return withOtherLeft(frame);
            }
            double b = right.number(frame);
            double result = a - b;
            return Double.isNaN(result) ? withOtherRight(frame, a, b) : result;
        }

        @Override
        Metamethod event() {
            return Metamethod.SUB;
        }
    }

    static final class Multiply extends ArithmeticNode {

        Multiply(ExpressionNode left, ExpressionNode right, int line) {
            super(left, right, line);
        }

        @Override
        Object evaluate(Frame frame) {
            return frame.toObject(evaluateNumber(frame));
        }

        @Override
        double evaluateNumber(Frame frame) {
            double a = left.number(frame);
            if (Double.isNaN(a)) {
                return withOtherLeft(frame);
            }
            double b = right.number(frame);
            double result = a * b;
            return Double.isNaN(result) ? withOtherRight(frame, a, b) : result;
        }

        @Override
        Metamethod event() {
            return Metamethod.MUL;
        }
    }

    /** Division, remainder and power. Their operations cost more than the switch that selects one of them. */
    static final class Other extends ArithmeticNode {

        private final Metamethod event;

        Other(Metamethod event, ExpressionNode left, ExpressionNode right, int line) {
            super(left, right, line);
            this.event = event;
        }

        @Override
        Object evaluate(Frame frame) {
            return frame.toObject(evaluateNumber(frame));
        }

        @Override
        double evaluateNumber(Frame frame) {
            double a = left.number(frame);
            if (Double.isNaN(a)) {
                return withOtherLeft(frame);
            }
            double b = right.number(frame);
            if (Double.isNaN(b)) {
                return withOtherRight(frame, a, b);
            }
            double result = Arithmetic.apply(event, a, b);
            return Double.isNaN(result) ? withOtherRight(frame, a, b) : result;
        }

        @Override
        Metamethod event() {
            return event;
        }
    }

    /** The unary minus. */
    static final class Negate extends ExpressionSite {

        private final ExpressionNode operand;

        Negate(ExpressionNode operand, int line) {
            super(line);
            this.operand = operand;
        }

        @Override
        Object evaluate(Frame frame) {
            return frame.toObject(evaluateNumber(frame));
        }

        @Override
        double evaluateNumber(Frame frame) {
            double value = operand.number(frame);
            return Double.isNaN(value) ? frame.toNumber(Operations.negate(frame.at(this), operand.name(), frame.value))
                    : -value;
        }
    }
}
