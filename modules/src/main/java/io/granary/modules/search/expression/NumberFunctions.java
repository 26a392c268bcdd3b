package io.granary.modules.search.expression;

import java.util.List;
import java.util.function.DoubleUnaryOperator;

/** The functions of numbers. The result for a value that is no number is {@code nan}. */
final class NumberFunctions {

    private static final double LN_2 = StrictMath.log(2);

    static final List<Function> TABLE = List.of(
            of("log", StrictMath::log),
            of("log2", NumberFunctions::log2),
            of("exp", StrictMath::exp),
            of("sqrt", Math::sqrt),
            of("abs", Math::abs),
            of("ceil", Math::ceil),
            of("floor", Math::floor),
            Function.of("to_number", 1, 1, arguments -> Value.of(arguments.number(0))));

    private NumberFunctions() {}

    private static Function of(String name, DoubleUnaryOperator body) {
        return Function.of(name, 1, 1, arguments -> Value.of(body.applyAsDouble(arguments.get(0).number())));
    }

    /** The logarithm to base 2. It is exact for powers of 2, as in C. */
    private static double log2(double number) {
        int exponent = Math.getExponent(number);
        return exponent <= Double.MAX_EXPONENT && Math.scalb(1.0, exponent) == number ? exponent : StrictMath.log(number) / LN_2;
    }
}
