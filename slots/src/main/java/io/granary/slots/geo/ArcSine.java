package io.granary.slots.geo;

/**
 * The correctly rounded arc sine. {@link Math#asin} rounds differently in 6 of 100 cases, while the C library that Redis uses
 * rounds correctly.
 *
 * <p>Only the last digit of {@code Math.asin} can be wrong. One step of Newton's method corrects it. This step needs the sine
 * with twice the precision of a double, so the sine is computed as the sum of two doubles.
 */
final class ArcSine {

    /** The last power in the Taylor series of the sine that affects the result for angles up to pi / 2. */
    private static final int LAST_TERM = 33;

    /** The same for angles below {@link #SMALL_ANGLE}, which stands for 200 km on the globe. */
    private static final int LAST_TERM_OF_SMALL = 13;
    private static final double SMALL_ANGLE = 0x1p-6;

    private ArcSine() {}

    static double of(double sine) {
        double angle = Math.asin(sine);
        double correction = excess(sine, angle) / Math.cos(angle);
        return Math.abs(correction) <= Math.ulp(angle) ? angle + correction : angle;
    }

    /** The difference between a number and the sine of an angle, which are nearly equal. */
    private static double excess(double number, double angle) {
        double square = angle * angle;
        double squareLow = Math.fma(angle, angle, -square);
        // The sine is angle * (1 - square / (2 * 3) * (1 - square / (4 * 5) * (...))).
        double high = 1;
        double low = 0;
        for (int term = angle < SMALL_ANGLE ? LAST_TERM_OF_SMALL : LAST_TERM; term > 1; term -= 2) {
            double product = high * square;
            double productLow = Math.fma(high, square, -product) + high * squareLow + low * square;
            double divisor = (term - 1) * term;
            double quotient = product / divisor;
            double quotientLow = (Math.fma(-quotient, divisor, product) + productLow) / divisor;
            high = 1 - quotient;
            low = 1 - high - quotient - quotientLow;
        }
        double result = angle * high;
        double resultLow = Math.fma(angle, high, -result) + angle * low;
        return number - result - resultLow;
    }
}
