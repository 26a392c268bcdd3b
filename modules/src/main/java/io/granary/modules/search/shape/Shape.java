package io.granary.modules.search.shape;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A point, or a polygon that may have holes.
 *
 * @param rings the coordinates of the points, x and y in turns: first those of the border, then those of the holes. A point has one ring
 */
public record Shape(List<double[]> rings) {

    /** The most points of a shape. A comparison of two shapes looks at each pair of their lines. */
    public static final int POINTS_MAX = 1024;

    /** How far a point may lie beside a line, as a part of the size of the coordinates. */
    private static final double TOLERANCE = 1e-12;

    /** Where a point lies. */
    private enum Place {
        INSIDE,
        BORDER,
        OUTSIDE
    }

    /** Looks at a line. Returns true to end the search. */
    @FunctionalInterface
    private interface Lines {

        boolean test(double x1, double y1, double x2, double y2);
    }

    /** Reads a shape, or returns null if the text is not valid. */
    public static @Nullable Shape parse(String text) {
        return new ShapeText(text).parse();
    }

    boolean isPoint() {
        return rings.getFirst().length == 2;
    }

    private static boolean anyLine(double[] ring, Lines lines) {
        int length = ring.length;
        for (int i = 0; i < length; i += 2) {
            int next = (i + 2) % length;
            if (lines.test(ring[i], ring[i + 1], ring[next], ring[next + 1])) {
                return true;
            }
        }
        return false;
    }

    private boolean anyLine(Lines lines) {
        return rings.stream().anyMatch(ring -> anyLine(ring, lines));
    }

    // -- a point

    private Place place(double x, double y) {
        Place border = place(rings.getFirst(), x, y);
        if (border != Place.INSIDE) {
            return border;
        }
        for (double[] hole : rings.subList(1, rings.size())) {
            Place inHole = place(hole, x, y);
            if (inHole != Place.OUTSIDE) {
                return inHole == Place.BORDER ? Place.BORDER : Place.OUTSIDE;
            }
        }
        return Place.INSIDE;
    }

    /** Counts the lines of the ring to the right of a point. */
    private static Place place(double[] ring, double x, double y) {
        if (anyLine(ring, (x1, y1, x2, y2) -> isOn(x, y, x1, y1, x2, y2))) {
            return Place.BORDER;
        }
        boolean[] inside = new boolean[1];
        anyLine(ring, (x1, y1, x2, y2) -> {
            inside[0] ^= y1 > y != y2 > y && x < (x2 - x1) * (y - y1) / (y2 - y1) + x1;
            return false;
        });
        return inside[0] ? Place.INSIDE : Place.OUTSIDE;
    }

    private static boolean isOn(double x, double y, double x1, double y1, double x2, double y2) {
        return side(x1, y1, x2, y2, x, y) == 0 && isBetween(x, x1, x2) && isBetween(y, y1, y2);
    }

    private static boolean isBetween(double value, double one, double other) {
        double margin = TOLERANCE * Math.abs(value);
        return value >= Math.min(one, other) - margin && value <= Math.max(one, other) + margin;
    }

    /** On which side of a line a point lies: -1, 0 or 1. */
    private static int side(double x1, double y1, double x2, double y2, double x, double y) {
        double one = (x2 - x1) * (y - y1);
        double two = (y2 - y1) * (x - x1);
        double scale = Math.max(Math.max(Math.abs(x1), Math.abs(x2)), Math.max(Math.abs(y1), Math.abs(y2)));
        double length = Math.abs(x2 - x1) + Math.abs(y2 - y1);
        return Math.abs(one - two) <= TOLERANCE * (Math.abs(one) + Math.abs(two) + scale * length) ? 0 : one > two ? 1 : -1;
    }

    // -- another shape

    /** Whether the shapes have a point in common. */
    boolean intersects(Shape other) {
        double x = other.rings.getFirst()[0];
        double y = other.rings.getFirst()[1];
        if (place(x, y) != Place.OUTSIDE || other.place(rings.getFirst()[0], rings.getFirst()[1]) != Place.OUTSIDE) {
            return true;
        }
        return anyLine((x1, y1, x2, y2) -> other.anyLine((x3, y3, x4, y4) -> cross(x1, y1, x2, y2, x3, y3, x4, y4)));
    }

    private static boolean cross(double x1, double y1, double x2, double y2, double x3, double y3, double x4, double y4) {
        int side3 = side(x1, y1, x2, y2, x3, y3);
        int side4 = side(x1, y1, x2, y2, x4, y4);
        int side1 = side(x3, y3, x4, y4, x1, y1);
        int side2 = side(x3, y3, x4, y4, x2, y2);
        return (side3 * side4 < 0 && side1 * side2 < 0)
                || isOn(x3, y3, x1, y1, x2, y2) || isOn(x4, y4, x1, y1, x2, y2) || isOn(x1, y1, x3, y3, x4, y4)
                || isOn(x2, y2, x3, y3, x4, y4);
    }

    /** Whether no point of this shape lies outside another one. */
    boolean isWithin(Shape other) {
        if (isPoint() || other.isPoint()) {
            return isPoint() && other.place(rings.getFirst()[0], rings.getFirst()[1]) != Place.OUTSIDE;
        }
        if (anyLine((x1, y1, x2, y2) -> other.leaves(x1, y1, x2, y2))) {
            return false;
        }
        // the border lies in the other shape, which may still have a hole inside
        return other.rings.stream().skip(1).noneMatch(hole -> anyLine(hole, (x1, y1, x2, y2) ->
                place(x1, y1) == Place.INSIDE || place((x1 + x2) / 2, (y1 + y2) / 2) == Place.INSIDE));
    }

    /** Whether a part of a line lies outside. The line is cut where it meets the border, and the middle of each part is looked at. */
    private boolean leaves(double x1, double y1, double x2, double y2) {
        double[] cuts = new double[] {0, 1, 0, 0};
        int[] count = {2};
        double[][] found = {cuts};
        anyLine((x3, y3, x4, y4) -> {
            double across = (x2 - x1) * (y4 - y3) - (y2 - y1) * (x4 - x3);
            double cut = ((x3 - x1) * (y4 - y3) - (y3 - y1) * (x4 - x3)) / across;
            double cutOfOther = ((x3 - x1) * (y2 - y1) - (y3 - y1) * (x2 - x1)) / across;
            if (cutOfOther > -TOLERANCE && cutOfOther < 1 + TOLERANCE) {
                add(found, count, cut);
            }
            // on a line of the border, the corners are the cuts
            double squares = (x2 - x1) * (x2 - x1) + (y2 - y1) * (y2 - y1);
            if (isOn(x3, y3, x1, y1, x2, y2)) {
                add(found, count, ((x3 - x1) * (x2 - x1) + (y3 - y1) * (y2 - y1)) / squares);
            }
            return false;
        });
        Arrays.sort(found[0], 0, count[0]);
        for (int i = 0; i + 1 < count[0]; i++) {
            double middle = (found[0][i] + found[0][i + 1]) / 2;
            if (found[0][i + 1] - found[0][i] > TOLERANCE && place(x1 + middle * (x2 - x1), y1 + middle * (y2 - y1)) == Place.OUTSIDE) {
                return true;
            }
        }
        return false;
    }

    private static void add(double[][] cuts, int[] count, double cut) {
        if (cut > 0 && cut < 1) {
            if (count[0] == cuts[0].length) {
                cuts[0] = Arrays.copyOf(cuts[0], 2 * count[0]);
            }
            cuts[0][count[0]++] = cut;
        }
    }
}
