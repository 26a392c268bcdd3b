package io.granary.node.system;

import java.util.Locale;

/** Writes a number with a fixed count of digits after the point. INFO has dozens of them, and {@link String#format} takes microseconds. */
public final class FixedPoint {

    private static final double EXACT_MAX = 1e15;

    private FixedPoint() {}

    public static String of(double value, int digits) {
        long unit = Math.powExact(10L, digits);
        if (digits > 0 && value >= 0 && value * unit < EXACT_MAX) {
            long scaled = Math.round(value * unit);
            return scaled / unit + "." + Long.toString(unit + scaled % unit).substring(1);
        }
        return String.format(Locale.ROOT, "%." + digits + "f", value);
    }
}
