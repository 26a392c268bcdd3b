package io.granary.modules.vector.filter;

import java.lang.foreign.MemorySegment;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A filter expression in the order in which it is computed: each operator follows its operands (Dijkstra's shunting yard). So {@code
 * .a + 1 > 2} becomes {@code .a 1 + 2 >}.
 */
public final class FilterExpression {

    private final List<Object> program = new ArrayList<>();
    private final Deque<Operator> waiting = new ArrayDeque<>();

    /** The number of values that the program leaves on the stack. */
    private int values;

    private FilterExpression() {}

    /** @param text the expression, with one character for each byte */
    public static FilterExpression of(String text) throws ExpressionException {
        FilterExpression expression = new FilterExpression();
        for (Object token : Tokens.of(text)) {
            if (token instanceof Operator operator) {
                expression.add(operator);
            } else {
                expression.program.add(token);
                expression.values++;
            }
        }
        while (!expression.waiting.isEmpty()) {
            expression.finish(expression.waiting.pop());
        }
        if (expression.values != 1) {
            throw new ExpressionException(0);
        }
        return expression;
    }

    private void add(Operator operator) throws ExpressionException {
        if (operator == Operator.CLOSE) {
            while (waiting.peek() != Operator.OPEN) {
                if (waiting.isEmpty()) {
                    throw new ExpressionException(0);
                }
                finish(waiting.pop());
            }
            waiting.pop();
            return;
        }
        while (operator != Operator.OPEN && isFirst(waiting.peek(), operator)) {
            finish(waiting.pop());
        }
        waiting.push(operator);
    }

    /** Whether an operator is computed before the next one. Powers are computed from the right. */
    private static boolean isFirst(@Nullable Operator before, Operator next) {
        return before != null && before != Operator.OPEN
                && (next == Operator.POWER ? before.precedence > next.precedence : before.precedence >= next.precedence);
    }

    private void finish(Operator operator) throws ExpressionException {
        if (operator == Operator.OPEN || values < operator.operands) {
            throw new ExpressionException(0);
        }
        program.add(operator);
        values -= operator.operands - 1;
    }

    /** The number of steps in which the expression is computed. Each value of a list counts as a step. */
    public int steps() {
        int steps = program.size();
        for (Object each : program) {
            steps += each instanceof Operand.Sequence sequence ? sequence.values().size() : 0;
        }
        return steps;
    }

    /** Whether attributes match. They do not if a field of the expression is missing or damaged. */
    public boolean matches(MemorySegment json, long offset, int length) {
        Operand[] stack = new Operand[program.size() + 1];
        int size = 0;
        for (Object step : program) {
            if (step instanceof Operator operator) {
                size -= operator.operands;
                stack[size] = operator.apply(stack[size], stack[size + operator.operands - 1]);
            } else if (step instanceof Tokens.Field field) {
                Operand found = new AttributeReader(json, offset, offset + length).field(field.name());
                if (found == null) {
                    return false;
                }
                stack[size] = found;
            } else {
                stack[size] = (Operand) step;
            }
            size++;
        }
        return stack[0].isTrue();
    }
}
