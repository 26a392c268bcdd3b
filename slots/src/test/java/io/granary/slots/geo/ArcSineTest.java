package io.granary.slots.geo;

import static org.assertj.core.api.Assertions.assertThat;

import java.math.BigDecimal;
import java.math.MathContext;
import org.junit.jupiter.api.Test;

class ArcSineTest {

    private static final MathContext DIGITS = new MathContext(50);

    /** The sines stand for distances from a centimetre to half the globe. */
    @Test
    void theAngleIsTheNearestDouble() {
        for (double sine = 1e-9; sine < 1; sine *= 1.01) {
            double angle = ArcSine.of(sine);
            assertThat(new BigDecimal(sine)).isBetween(sineBetween(angle, Math.nextDown(angle)), sineBetween(angle, Math.nextUp(angle)));
        }
    }

    private static BigDecimal sineBetween(double one, double other) {
        BigDecimal angle = new BigDecimal(one).add(new BigDecimal(other)).divide(BigDecimal.TWO, DIGITS);
        BigDecimal square = angle.multiply(angle, DIGITS);
        BigDecimal sum = BigDecimal.ONE;
        for (long power = 45; power > 1; power -= 2) {
            sum = BigDecimal.ONE.subtract(sum.multiply(square).divide(BigDecimal.valueOf(power * (power - 1)), DIGITS), DIGITS);
        }
        return angle.multiply(sum, DIGITS);
    }
}
