package io.granary.modules.search.expression;

import io.granary.slots.command.CommandException;
import java.util.function.BinaryOperator;
import org.jspecify.annotations.Nullable;

/** The operators between two operands. One with a higher precedence takes its operands first. */
enum Operator {
    OR("||", 0, (a, b) -> Value.of(a.isTrue() || b.isTrue())),
    AND("&&", 1, (a, b) -> Value.of(a.isTrue() && b.isTrue())),
    SAME("==", 2, (a, b) -> Value.of(a.isSame(b))),
    DIFFERENT("!=", 2, (a, b) -> Value.of(!a.isSame(b))),
    AT_MOST("<=", 2, (a, b) -> Value.of(areTexts(a, b) ? a.order(b) <= 0 : number(a) <= number(b))),
    AT_LEAST(">=", 2, (a, b) -> Value.of(areTexts(a, b) ? a.order(b) >= 0 : number(a) >= number(b))),
    BELOW("<", 2, (a, b) -> Value.of(areTexts(a, b) ? a.order(b) < 0 : number(a) < number(b))),
    ABOVE(">", 2, (a, b) -> Value.of(areTexts(a, b) ? a.order(b) > 0 : number(a) > number(b))),
    PLUS("+", 3, (a, b) -> Value.of(number(a) + number(b))),
    MINUS("-", 3, (a, b) -> Value.of(number(a) - number(b))),
    TIMES("*", 4, (a, b) -> Value.of(number(a) * number(b))),
    DIVIDED("/", 4, (a, b) -> Value.of(divide(number(a), number(b)))),
    REMAINDER("%", 4, (a, b) -> Value.of(number(a) % number(b))),
    POWER("^", 5, (a, b) -> Value.of(power(number(a), number(b))));

    static final int PRECEDENCE_MAX = POWER.precedence;

    static final CommandException NOT_A_NUMBER = new CommandException("Could not convert value to a number");

    private static final Operator[] ALL = values();

    final String sign;
    final int precedence;
    private final BinaryOperator<Value> function;

    Operator(String sign, int precedence, BinaryOperator<Value> function) {
        this.sign = sign;
        this.precedence = precedence;
        this.function = function;
    }

    Value apply(Value one, Value other) {
        return function.apply(one, other);
    }

    /** Whether the first operand alone decides the result, so that the second one need not have a value. */
    boolean isDecidedBy(Value first) {
        return (this == OR && first.isTrue()) || (this == AND && !first.isTrue());
    }

    /** The operator of this precedence at a place of a text; null if there is none. */
    static @Nullable Operator at(String text, int place, int precedence) {
        for (Operator each : ALL) {
            if (each.precedence == precedence && text.startsWith(each.sign, place)) {
                return each;
            }
        }
        return null;
    }

    /** The value as an operand of arithmetic. With null, the result of arithmetic is NaN, and that of a comparison is false. */
    static double number(Value value) {
        if (!value.isNumber() && !(value instanceof Value.Null)) {
            throw NOT_A_NUMBER;
        }
        return value.number();
    }

    private static boolean areTexts(Value one, Value other) {
        return one instanceof Value.Text && other instanceof Value.Text;
    }

    /** A division by 0 has no result, also not an infinite one, as in Redis. */
    private static double divide(double dividend, double divisor) {
        return divisor == 0 ? Double.NaN : dividend / divisor;
    }

    /** As C's pow. In Java, a power of 1 or -1 with an infinite exponent is NaN instead of 1, and so is 1 to the power of NaN. */
    private static double power(double base, double exponent) {
        return base == 1 || (base == -1 && Double.isInfinite(exponent)) ? 1 : StrictMath.pow(base, exponent);
    }
}
