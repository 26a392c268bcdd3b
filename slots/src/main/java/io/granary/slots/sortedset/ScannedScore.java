package io.granary.slots.sortedset;

import io.granary.slots.packed.DecimalText;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;

/** The text of a score in a reply of ZSCAN, if the sorted set is a skiplist: the format {@code %.17g} of C. */
final class ScannedScore {

    private static final int DIGITS = 17;
    private static final double LARGE = 1e17;

    private ScannedScore() {}

    static byte[] text(double score) {
        return format(score).getBytes(StandardCharsets.US_ASCII);
    }

    private static String format(double score) {
        if (Double.isInfinite(score)) {
            return score > 0 ? "inf" : "-inf";
        }
        if (score == Math.rint(score) && Math.abs(score) < LARGE) {
            return score == 0 && 1 / score < 0 ? "-0" : Long.toString((long) score);
        }
        return DecimalText.of(new BigDecimal(score), DIGITS);
    }
}
