package io.granary.node.system;


/** Bytes as Redis writes them for people, {@code 1.50M}. Source: bytesToHuman in util.c. */
public final class HumanBytes {

    private static final String[] UNITS = {"B", "K", "M", "G", "T", "P"};

    private HumanBytes() {}

    public static String of(long bytes) {
        if (bytes < 1024) {
            return bytes + "B";
        }
        double value = bytes;
        int unit = 0;
        while (value >= 1024 && unit < UNITS.length - 1) {
            value /= 1024;
            unit++;
        }
        return FixedPoint.of(value, 2) + UNITS[unit];
    }
}
