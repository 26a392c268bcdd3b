package io.granary.modules.bloom;

import static java.math.MathContext.DECIMAL128;

import java.math.BigDecimal;

/**
 * The natural logarithm of an error rate, with the last digit that is correct. {@link Math#log} may return another last digit on
 * another processor, and {@link StrictMath#log} returns another one than the C library. But the number of bits of a filter follows
 * from the logarithm, and must be the same in all replicas and in Redis.
 */
final class Logarithm {

    /** With so many terms, the series has all 34 digits for numbers from 1 to 2. */
    private static final int TERMS = 36;

    private static final BigDecimal LN_2 = ofFraction(2);

    /** Moves the smallest doubles to where each has 53 bits. */
    private static final int SHIFT = 128;

    private Logarithm() {}

    /** The logarithm of a number between 0 and 1. */
    static double of(double rate) {
        double shifted = Math.scalb(rate, SHIFT);
        int exponent = Math.getExponent(shifted);
        return ofFraction(Math.scalb(shifted, -exponent)).add(LN_2.multiply(BigDecimal.valueOf(exponent - SHIFT)), DECIMAL128)
                .doubleValue();
    }

    /** ln x = 2 (z + z^3 / 3 + z^5 / 5 + ...) with z = (x - 1) / (x + 1). */
    private static BigDecimal ofFraction(double x) {
        BigDecimal fraction = new BigDecimal(x);
        BigDecimal power = fraction.subtract(BigDecimal.ONE).divide(fraction.add(BigDecimal.ONE), DECIMAL128);
        BigDecimal square = power.multiply(power, DECIMAL128);
        BigDecimal sum = BigDecimal.ZERO;
        for (int i = 0; i < TERMS; i++) {
            sum = sum.add(power.divide(BigDecimal.valueOf(2L * i + 1), DECIMAL128), DECIMAL128);
            power = power.multiply(square, DECIMAL128);
        }
        return sum.multiply(BigDecimal.TWO, DECIMAL128);
    }
}
