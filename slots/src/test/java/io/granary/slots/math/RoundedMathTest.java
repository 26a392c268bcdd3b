package io.granary.slots.math;

import static org.assertj.core.api.Assertions.assertThat;

import java.math.BigDecimal;
import java.math.MathContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class RoundedMathTest {

    private static final MathContext DIGITS = new MathContext(50);
    private static final int LAST_POWER_OF_SINE = 55;

    /** The sines stand for distances from a centimetre to half the globe. */
    @Test
    @Tag("system")
    void theArcSineIsTheNearestDouble() {
        for (double sine = 1e-9; sine < 1; sine *= 1.01) {
            double angle = RoundedMath.asin(sine);
            assertThat(new BigDecimal(sine)).isBetween(sineBetween(angle, Math.nextDown(angle)), sineBetween(angle, Math.nextUp(angle)));
        }
    }

    @Test
    void sineAndCosineAreTheNearestDoubles() {
        for (double angle = -3.14; angle < 3.14; angle += 0.0071) {
            assertThat(RoundedMath.sin(angle)).isEqualTo(sineBetween(angle, angle).doubleValue());
            assertThat(RoundedMath.cos(angle)).isEqualTo(series(new BigDecimal(angle), LAST_POWER_OF_SINE + 1).doubleValue());
        }
    }

    @Test
    void aPowerIsTheNearestDouble() {
        for (double base = 1e-20; base < 1e20; base *= 1.1) {
            BigDecimal exact = new BigDecimal(base);
            assertThat(RoundedMath.pow(base, 1.5)).isEqualTo(exact.pow(3).sqrt(DIGITS).doubleValue());
            assertThat(RoundedMath.pow(-base, -7)).isEqualTo(-exact.pow(-7, DIGITS).doubleValue());
        }
        // each of these squares is in the middle of two doubles
        for (double base = 100_000_001; base < 100_000_200; base += 2) {
            assertThat(RoundedMath.pow(base, 2)).isEqualTo(base * base);
        }
    }

    @Test
    void extremePowersNeedNoCorrection() {
        double[] extremes = {0, 1, -1, 2, -2, Double.MIN_VALUE, Double.MAX_VALUE, -Double.MAX_VALUE};
        for (double base : extremes) {
            for (double exponent : extremes) {
                assertThat(Double.valueOf(RoundedMath.pow(base, exponent))).isEqualTo(Double.valueOf(StrictMath.pow(base, exponent)));
            }
        }
    }

    private static BigDecimal sineBetween(double one, double other) {
        BigDecimal angle = new BigDecimal(one).add(new BigDecimal(other)).divide(BigDecimal.TWO, DIGITS);
        return angle.multiply(series(angle, LAST_POWER_OF_SINE), DIGITS);
    }

    private static BigDecimal series(BigDecimal angle, int lastPower) {
        BigDecimal square = angle.multiply(angle, DIGITS);
        BigDecimal sum = BigDecimal.ONE;
        for (long power = lastPower; power > 1; power -= 2) {
            sum = BigDecimal.ONE.subtract(sum.multiply(square).divide(BigDecimal.valueOf(power * (power - 1)), DIGITS), DIGITS);
        }
        return sum;
    }
}
