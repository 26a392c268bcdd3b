package io.granary.tools.cluster;

import java.util.Locale;

/** Numbers of bytes for people. */
public final class ByteSize {

    private static final String UNITS = "BKMGT";

    private ByteSize() {}

    /** Bytes in the largest unit of which there is at least one, as in INFO: {@code 1.50M}. */
    public static String text(long bytes) {
        int unit = 0;
        double count = bytes;
        for (; count >= 1024 && unit < UNITS.length() - 1; unit++) {
            count /= 1024;
        }
        return unit == 0 ? bytes + "B" : String.format(Locale.ROOT, "%.2f%c", count, UNITS.charAt(unit));
    }
}
