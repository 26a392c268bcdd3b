package io.granary.slots.array;

import io.granary.slots.command.ExtendedDouble;
import io.granary.slots.packed.DecimalText;
import io.granary.slots.packed.IntegerText;
import io.granary.slots.packed.PackedElement;
import java.math.BigDecimal;
import java.math.BigInteger;
import org.jspecify.annotations.Nullable;

/**
 * The number in an element of an array. AROP computes with the floating point numbers of {@link ExtendedDouble}, and prints them as
 * {@code %.17Lg} does.
 *
 * @param finite the number; null if it is infinite, or no number
 * @param other infinity with its sign, or NaN; 0 for a finite number
 */
record ElementNumber(@Nullable ExtendedDouble finite, double other) {

    private static final int DIGITS = 17;
    private static final BigDecimal LEAST = BigDecimal.valueOf(Long.MIN_VALUE);
    private static final BigDecimal GREATEST = BigDecimal.valueOf(Long.MAX_VALUE);

    /** The lowest bits of a double, which Redis uses for something else if it stores an element as a double. */
    private static final long TAG = 3;

    /** The number in an element, or null if it contains anything else. */
    static @Nullable ElementNumber of(PackedElement element) {
        if (element.isInteger()) {
            return finite(ExtendedDouble.of(IntegerText.parse(element.bytes(), element.offset(), element.length())));
        }
        if (element.length() >= ExtendedDouble.TEXT_BYTES_MAX) {
            return null;
        }
        String text = element.text();
        return switch (ExtendedDouble.parse(text)) {
            case ExtendedDouble.Finite(ExtendedDouble value) -> finite(asRedisStores(text, value));
            case ExtendedDouble.Infinite _ ->
                    infinite(text.startsWith("-") ? Double.NEGATIVE_INFINITY : Double.POSITIVE_INFINITY);
            case ExtendedDouble.Invalid _ -> null;
        };
    }

    private static ElementNumber finite(ExtendedDouble value) {
        return new ElementNumber(value, 0);
    }

    private static ElementNumber infinite(double value) {
        return new ElementNumber(null, value);
    }

    /** Redis stores a text as a double if the double has the same text again. The double may be less exact than the text. */
    private static ExtendedDouble asRedisStores(String text, ExtendedDouble value) {
        double nearest = text.indexOf('x') < 0 && text.indexOf('X') < 0 ? Double.parseDouble(text) : Double.NaN;
        double stored = Double.longBitsToDouble(Double.doubleToRawLongBits(nearest) & ~TAG);
        return Double.isFinite(stored) && text.equals(ArrayKind.text(stored)) ? ExtendedDouble.of(stored) : value;
    }

    /** The integer part, or null if it has more than 64 bits. */
    @Nullable Long truncated() {
        if (finite == null) {
            return null;
        }
        BigDecimal exact = exact(finite);
        return exact.compareTo(LEAST) < 0 || exact.compareTo(GREATEST) > 0 ? null : exact.longValue();
    }

    ElementNumber plus(ElementNumber added) {
        if (finite == null || added.finite == null) {
            return infinite(other + added.other);
        }
        ExtendedDouble sum = finite.plus(added.finite);
        return sum != null ? finite(sum)
                : infinite(finite.mantissa().signum() < 0 ? Double.NEGATIVE_INFINITY : Double.POSITIVE_INFINITY);
    }

    boolean isLess(ElementNumber than) {
        return finite == null || than.finite == null ? other < than.other : finite.compareTo(than.finite) < 0;
    }

    private static BigDecimal exact(ExtendedDouble number) {
        BigDecimal mantissa = new BigDecimal(number.mantissa());
        int exponent = number.exponent();
        return exponent >= 0 ? mantissa.multiply(new BigDecimal(BigInteger.TWO.pow(exponent)))
                : mantissa.multiply(new BigDecimal(BigInteger.valueOf(5).pow(-exponent)).scaleByPowerOfTen(exponent));
    }

    /** The number with up to 17 digits. */
    String text() {
        if (finite == null) {
            return Double.isNaN(other) ? "-nan" : other < 0 ? "-inf" : "inf";
        }
        if (finite.mantissa().signum() == 0) {
            return "0";
        }
        return DecimalText.of(exact(finite), DIGITS);
    }
}
