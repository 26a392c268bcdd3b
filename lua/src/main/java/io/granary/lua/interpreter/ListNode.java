package io.granary.lua.interpreter;

import java.util.Arrays;

/** A list of expressions. The last one may have any number of values. */
final class ListNode {

    /** The size of a reference and of a number that it may refer to. */
    private static final int VALUE_BYTES = 20;

    private final ExpressionNode[] expressions;
    private final boolean isOpen;

    ListNode(ExpressionNode... expressions) {
        this.expressions = expressions;
        this.isOpen = expressions.length > 0 && expressions[expressions.length - 1].isOpen();
    }

    /** Evaluates the list to all its values. */
    Object[] evaluate(Frame frame) {
        return evaluate(frame, 0);
    }

    /** Evaluates the list to all its values, with {@code first} in front. */
    Object[] evaluateAfter(Frame frame, Object first) {
        Object[] values = evaluate(frame, 1);
        values[0] = first;
        return values;
    }

    private Object[] evaluate(Frame frame, int offset) {
        int count = expressions.length;
        Object[] values = new Object[offset + count];
        int single = isOpen ? count - 1 : count;
        for (int i = 0; i < single; i++) {
            values[offset + i] = expressions[i].value(frame);
        }
        return isOpen ? append(frame, values, expressions[single].evaluateAll(frame)) : values;
    }

    /** Puts the results of the last expression at the end of the values. The array has room for one result. */
    private static Object[] append(Frame frame, Object[] values, Object results) {
        int last = values.length - 1;
        if (!(results instanceof Object[] several)) {
            values[last] = results;
            return values;
        }
        frame.state.reserve((long) several.length * VALUE_BYTES);
        Object[] all = Arrays.copyOf(values, last + several.length);
        System.arraycopy(several, 0, all, last, several.length);
        return all;
    }

    /** Evaluates the list to exactly {@code count} values. Missing values are nil, and additional ones are dropped. */
    Object[] evaluateExactly(Frame frame, int count) {
        Object[] values = evaluate(frame, 0);
        return values.length == count ? values : Arrays.copyOf(values, count);
    }
}
