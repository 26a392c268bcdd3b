package io.granary.modules.vector.filter;

import java.util.function.BinaryOperator;
import org.jspecify.annotations.Nullable;

/** The operators of filter expressions. One with a higher precedence takes its operands first. */
enum Operator {
    OPEN("(", 7, 0, null),
    CLOSE(")", 7, 0, null),
    NOT("!", 6, 1, (_, b) -> Operand.of(!b.isTrue())),
    NOT_WORD("not", 6, 1, NOT.function),
    POWER("**", 5, 2, (a, b) -> new Operand.Numeric(StrictMath.pow(a.number(), b.number()))),
    TIMES("*", 4, 2, (a, b) -> new Operand.Numeric(a.number() * b.number())),
    DIVIDED("/", 4, 2, (a, b) -> new Operand.Numeric(a.number() / b.number())),
    REMAINDER("%", 4, 2, (a, b) -> new Operand.Numeric(a.number() % b.number())),
    PLUS("+", 3, 2, (a, b) -> new Operand.Numeric(a.number() + b.number())),
    MINUS("-", 3, 2, (a, b) -> new Operand.Numeric(a.number() - b.number())),
    ABOVE(">", 2, 2, (a, b) -> Operand.of(a.number() > b.number())),
    AT_LEAST(">=", 2, 2, (a, b) -> Operand.of(a.number() >= b.number())),
    BELOW("<", 2, 2, (a, b) -> Operand.of(a.number() < b.number())),
    AT_MOST("<=", 2, 2, (a, b) -> Operand.of(a.number() <= b.number())),
    SAME("==", 2, 2, (a, b) -> Operand.of(a.isSame(b))),
    DIFFERENT("!=", 2, 2, (a, b) -> Operand.of(!a.isSame(b))),
    IN("in", 2, 2, (a, b) -> Operand.of(a.isIn(b))),
    AND("and", 1, 2, (a, b) -> Operand.of(a.isTrue() && b.isTrue())),
    AND_SIGN("&&", 1, 2, AND.function),
    OR("or", 0, 2, (a, b) -> Operand.of(a.isTrue() || b.isTrue())),
    OR_SIGN("||", 0, 2, OR.function);

    private static final Operator[] ALL = values();

    final String text;
    final int precedence;

    /** The number of operands; 0 for a parenthesis. */
    final int operands;

    /** An operator with one operand ignores the first argument. */
    private final @Nullable BinaryOperator<Operand> function;

    Operator(String text, int precedence, int operands, @Nullable BinaryOperator<Operand> function) {
        this.text = text;
        this.precedence = precedence;
        this.operands = operands;
        this.function = function;
    }

    Operand apply(Operand one, Operand other) {
        if (function == null) {
            throw new IllegalStateException("a parenthesis has no value");
        }
        return function.apply(one, other);
    }

    /** The longest operator with which a text begins; null if there is none. */
    static @Nullable Operator at(String text) {
        Operator longest = null;
        for (Operator each : ALL) {
            if (text.startsWith(each.text) && (longest == null || each.text.length() > longest.text.length())) {
                longest = each;
            }
        }
        return longest;
    }
}
