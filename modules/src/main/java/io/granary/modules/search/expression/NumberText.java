package io.granary.modules.search.expression;

import io.granary.slots.packed.DecimalText;
import java.math.BigDecimal;

/**
 * The text of a number in search results: whole numbers of 64 bits in full, others as C's {@code %.12g}, such as {@code 0.333333333333}
 * and {@code 1e+20}.
 */
public final class NumberText {

    private static final int DIGITS = 12;

    private static final double WHOLE_MAX = 0x1p63;

    private NumberText() {}

    public static String of(double number) {
        if (Double.isNaN(number)) {
            return "nan";
        }
        if (Double.isInfinite(number)) {
            return number < 0 ? "-inf" : "inf";
        }
        if ((long) number == number && Math.abs(number) < WHOLE_MAX) {
            return Long.toString((long) number);
        }
        return DecimalText.of(new BigDecimal(number), DIGITS);
    }
}
