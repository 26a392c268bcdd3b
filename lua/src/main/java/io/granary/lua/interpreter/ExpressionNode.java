package io.granary.lua.interpreter;

import io.granary.lua.VariableName;

/**
 * An expression that evaluates itself. Each method evaluates it once, and returns the value in a different form.
 *
 * <p>The nodes of all scripts share the code that evaluates operands, so the JIT compiler cannot know which class an operand
 * has, and must call its method. {@link #value} and {@link #number} spare that call for local variables, the most common
 * operands.
 */
abstract class ExpressionNode {

    private static final int NO_SLOT = -1;

    /** The slot of the local variable, if this expression is one that no inner function uses. Otherwise -1. */
    private final int slot;

    ExpressionNode() {
        this(NO_SLOT);
    }

    ExpressionNode(int slot) {
        this.slot = slot;
    }

    /** Whether this expression is the local variable in this slot. */
    final boolean isLocal(int wanted) {
        return slot == wanted;
    }

    final Object value(Frame frame) {
        return slot >= 0 ? frame.local(slot) : evaluate(frame);
    }

    /**
     * The value as a number, without creating an object. If the result is NaN, {@link Frame#value} contains the actual value,
     * which may be NaN or not a number at all.
     */
    final double number(Frame frame) {
        return slot >= 0 ? frame.localNumber(slot) : evaluateNumber(frame);
    }

    /** Evaluates the expression to one value. */
    abstract Object evaluate(Frame frame);

    /** Evaluates the expression as {@link #number} does. */
    double evaluateNumber(Frame frame) {
        return frame.toNumber(evaluate(frame));
    }

    /** Evaluates the expression to all results of a call or of {@code ...}: see {@link io.granary.lua.Results}. */
    Object evaluateAll(Frame frame) {
        return evaluate(frame);
    }

    /** Evaluates the expression as a condition. */
    boolean test(Frame frame) {
        Object value = value(frame);
        return value != null && value != Boolean.FALSE;
    }

    /** The name of the value for error messages, or null. */
    VariableName name() {
        return null;
    }

    /** Whether the expression may have several values, or none. */
    boolean isOpen() {
        return false;
    }
}
