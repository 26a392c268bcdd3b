package io.granary.modules.search.shape;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads shapes in the form WKT: {@code POINT(2 3)} and {@code POLYGON((0 0, 0 9, 9 9, 0 0), (1 1, 1 2, 2 2, 1 1))}, where the second ring
 * is a hole.
 */
final class ShapeText {

    private final String text;
    private int at;
    private int points;

    ShapeText(String text) {
        this.text = text;
    }

    /** The shape, or null if the text is invalid. */
    @Nullable Shape parse() {
        List<double[]> rings = new ArrayList<>();
        if (accept("POINT")) {
            double[] point = ring();
            if (point == null || point.length != 2) {
                return null;
            }
            rings.add(point);
        } else if (!accept("POLYGON") || !accept("(")) {
            return null;
        } else {
            do {
                double[] ring = ring();
                if (ring == null || ring.length < 3 * 2) {
                    return null;
                }
                rings.add(ring);
            } while (accept(","));
            if (!accept(")")) {
                return null;
            }
        }
        skipSpaces();
        return at == text.length() ? new Shape(rings) : null;
    }

    private void skipSpaces() {
        while (at < text.length() && text.charAt(at) <= ' ') {
            at++;
        }
    }

    private boolean accept(String expected) {
        skipSpaces();
        boolean found = text.regionMatches(true, at, expected, 0, expected.length());
        at += found ? expected.length() : 0;
        return found;
    }

    /** The points between parentheses, without the last one if it is the first one again. Null if they are invalid. */
    private double @Nullable [] ring() {
        if (!accept("(")) {
            return null;
        }
        double[] ring = new double[8];
        int length = 0;
        do {
            double x = number();
            double y = number();
            if (!Double.isFinite(x) || !Double.isFinite(y) || ++points > Shape.POINTS_MAX) {
                return null;
            }
            if (length == ring.length) {
                ring = Arrays.copyOf(ring, 2 * length);
            }
            ring[length++] = x;
            ring[length++] = y;
        } while (accept(","));
        if (!accept(")")) {
            return null;
        }
        boolean closed = length > 2 && ring[0] == ring[length - 2] && ring[1] == ring[length - 1];
        return Arrays.copyOf(ring, closed ? length - 2 : length);
    }

    /** The next number, or NaN. */
    private double number() {
        skipSpaces();
        int start = at;
        while (at < text.length() && "+-.eE0123456789".indexOf(text.charAt(at)) >= 0) {
            at++;
        }
        try {
            return Double.parseDouble(text.substring(start, at));
        } catch (NumberFormatException _) {
            return Double.NaN;
        }
    }
}
