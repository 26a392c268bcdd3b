package io.granary.slots.math;

/**
 * Functions that return the double nearest to the true result, as the C library of Redis nearly always does. The last bit of {@link Math}
 * depends on the processor, and that of {@link StrictMath} is wrong in several of 100 cases. These functions calculate with twice the
 * precision of a double, and use only operations that are the same on all processors.
 */
public final class RoundedMath {

    /** So many terms of each series reach about 30 digits. */
    private static final int TERMS = 22;

    /** The same for arguments whose square is below {@link #SMALL_SQUARE}. Such an angle stands for 200 km on the globe. */
    private static final int TERMS_OF_SMALL = 8;
    private static final double SMALL_SQUARE = 0x1p-12;

    /** Below this result, a correction of the last bit would underflow. */
    private static final double CORRECTED_MIN = 0x1p-900;

    private static final Wide ONE = new Wide(1, 0);
    private static final Wide LN_2 = new Wide(0x1.62e42fefa39efp-1, 0x1.abc9e3b39803fp-56);

    // The coefficients of sin(x) / x, cos(x) and atanh(x) / x, as series in the square of x.
    private static final Wide[] SINE = new Wide[TERMS];
    private static final Wide[] COSINE = new Wide[TERMS];
    private static final Wide[] ATANH = new Wide[TERMS];

    static {
        for (int i = 0; i < TERMS; i++) {
            Wide odd = new Wide(2 * i + 1, 0);
            COSINE[i] = i == 0 ? ONE : SINE[i - 1].over(new Wide(-2 * i, 0));
            SINE[i] = COSINE[i].over(odd);
            ATANH[i] = ONE.over(odd);
        }
    }

    private RoundedMath() {}

    /** The sine of an angle from -pi to pi. */
    public static double sin(double angle) {
        return sine(angle).rounded();
    }

    /** The cosine of an angle from -pi to pi. */
    public static double cos(double angle) {
        return series(COSINE, new Wide(angle, 0)).rounded();
    }

    /** The arc sine. One step of Newton's method corrects the last bit. */
    public static double asin(double sine) {
        double angle = StrictMath.asin(sine);
        Wide reached = sine(angle);
        double correction = (sine - reached.high - reached.low) / StrictMath.cos(angle);
        return Math.abs(correction) <= Math.ulp(angle) ? angle + correction : angle;
    }

    /** The power. The difference of two logarithms corrects the last bit. */
    public static double pow(double base, double exponent) {
        double power = StrictMath.pow(base, exponent);
        if (!Double.isFinite(power) || Math.abs(power) < CORRECTED_MIN || Math.abs(base) < Double.MIN_NORMAL) {
            return power;
        }
        double error = log(Math.abs(base)).times(exponent).plus(log(Math.abs(power)).times(-1)).rounded();
        // The cast drops the noise, so that a result in the middle of two doubles is rounded to the even one.
        return power + (float) (power / Math.ulp(power) * error) * Math.ulp(power);
    }

    private static Wide sine(double angle) {
        return series(SINE, new Wide(angle, 0)).times(angle);
    }

    /** ln(m) is 2 atanh((m - 1) / (m + 1)), which converges fast for m near 1. */
    private static Wide log(double number) {
        int exponent = Math.getExponent(number * Math.sqrt(2));
        double mantissa = Math.scalb(number, -exponent);
        Wide ratio = new Wide(mantissa - 1, 0).over(ONE.plus(new Wide(mantissa, 0)));
        return series(ATANH, ratio).times(ratio).times(2).plus(LN_2.times(exponent));
    }

    private static Wide series(Wide[] coefficients, Wide argument) {
        Wide square = argument.times(argument);
        // Two variables, because the compiler would allocate a record that lives from one round to the next.
        double high = 0;
        double low = 0;
        for (int i = (square.high < SMALL_SQUARE ? TERMS_OF_SMALL : TERMS) - 1; i >= 0; i--) {
            Wide sum = new Wide(high, low).times(square).plus(coefficients[i]);
            high = sum.high;
            low = sum.low;
        }
        return new Wide(high, low);
    }

    /** A number as the sum of a double and its rounding error. */
    private record Wide(double high, double low) {

        Wide plus(Wide other) {
            double sum = high + other.high;
            double added = sum - high;
            return new Wide(sum, high - (sum - added) + (other.high - added) + other.low + low);
        }

        Wide times(Wide other) {
            double product = high * other.high;
            return new Wide(product, Math.fma(high, other.high, -product) + high * other.low + low * other.high);
        }

        Wide times(double factor) {
            return times(new Wide(factor, 0));
        }

        Wide over(Wide other) {
            double quotient = high / other.high;
            return new Wide(quotient, plus(other.times(-quotient)).rounded() / other.high);
        }

        double rounded() {
            return high + low;
        }
    }
}
