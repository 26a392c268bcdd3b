package io.granary.modules.search.shape;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A shape on the globe, whose lines are the shortest ways between its points.
 *
 * <p>Seen from the middle of the globe, such lines are straight. So a shape has a map of its own: the plane that touches the globe in the
 * middle of the shape (the gnomonic projection). Two shapes are compared on the map of one of them. The other one may reach beyond the
 * horizon of this map, so it is first cut to a square around the first shape.
 */
final class SphericalShape {

    private static final double LONGITUDE_MAX = 180;
    private static final double LATITUDE_MAX = 90;

    /** The cosine of the widest angle between the middle of a shape and one of its points. The map has no room for a right angle. */
    private static final double NEARNESS_MIN = 0.01;
    private static final int CORRECTIONS_MAX = 200;

    /** A direction from the middle of the globe. Its length does not matter for the place that it points to. */
    private record Vector(double x, double y, double z) {

        /** StrictMath gives a place the same direction each time, also after the JVM has compiled this code. */
        static Vector of(double longitude, double latitude) {
            double around = Math.toRadians(longitude);
            double up = Math.toRadians(latitude);
            double width = StrictMath.cos(up);
            return new Vector(width * StrictMath.cos(around), width * StrictMath.sin(around), StrictMath.sin(up));
        }

        double dot(Vector other) {
            return x * other.x + y * other.y + z * other.z;
        }

        Vector cross(Vector other) {
            return new Vector(y * other.z - z * other.y, z * other.x - x * other.z, x * other.y - y * other.x);
        }

        Vector times(double factor) {
            return new Vector(x * factor, y * factor, z * factor);
        }

        Vector plus(Vector other) {
            return new Vector(x + other.x, y + other.y, z + other.z);
        }

        Vector unit() {
            return times(1 / Math.sqrt(dot(this)));
        }
    }

    private final List<List<Vector>> rings;
    private final Vector middle;
    private final Vector right;
    private final Vector up;

    /** Half the side of the square on the map. The shape does not touch its border. */
    private final double reach;

    private SphericalShape(List<List<Vector>> rings, Vector middle, double nearness) {
        this.rings = rings;
        this.middle = middle;
        right = middle.cross(Math.abs(middle.z) < 0.5 ? new Vector(0, 0, 1) : new Vector(1, 0, 0)).unit();
        up = right.cross(middle);
        reach = 2 / nearness;
    }

    /** The shape with these longitudes and latitudes. Null if they are none, or if the shape does not fit on one half of the globe. */
    static @Nullable SphericalShape of(Shape shape) {
        List<List<Vector>> rings = new ArrayList<>();
        for (double[] ring : shape.rings()) {
            List<Vector> points = new ArrayList<>();
            for (int i = 0; i < ring.length; i += 2) {
                // a line of 180 or 360 degrees belongs to a box around a half or the whole of the world
                double span = Math.abs(ring[i] - ring[(i + 2) % ring.length]);
                if (Math.abs(ring[i]) > LONGITUDE_MAX || Math.abs(ring[i + 1]) > LATITUDE_MAX || (span > 0 && span % LONGITUDE_MAX == 0)) {
                    return null;
                }
                points.add(Vector.of(ring[i], ring[i + 1]));
            }
            rings.add(points);
        }
        Vector middle = middle(rings.getFirst());
        double nearness = 1;
        for (List<Vector> ring : rings) {
            for (Vector point : ring) {
                nearness = Math.min(nearness, point.dot(middle));
            }
        }
        return nearness >= NEARNESS_MIN ? new SphericalShape(rings, middle, nearness) : null;
    }

    /**
     * A direction that is near to all points, if this method finds one. Each correction goes towards the farthest point, to the place that
     * is nearest to the middle of the globe (the algorithm of Gilbert).
     */
    private static Vector middle(List<Vector> points) {
        Vector middle = middleOfBox(points);
        for (int i = 0; i < CORRECTIONS_MAX; i++) {
            Vector farthest = points.getFirst();
            for (Vector point : points) {
                farthest = point.dot(middle) < farthest.dot(middle) ? point : farthest;
            }
            if (farthest.dot(middle.unit()) >= NEARNESS_MIN) {
                break;
            }
            Vector way = farthest.plus(middle.times(-1));
            middle = middle.plus(way.times(-middle.dot(way) / way.dot(way)));
        }
        return middle.unit();
    }

    /** The middle of the box around some points. Unlike their average, it does not move towards a side with many of them. */
    private static Vector middleOfBox(List<Vector> points) {
        Vector least = points.getFirst();
        Vector most = least;
        for (Vector point : points) {
            least = new Vector(Math.min(least.x, point.x), Math.min(least.y, point.y), Math.min(least.z, point.z));
            most = new Vector(Math.max(most.x, point.x), Math.max(most.y, point.y), Math.max(most.z, point.z));
        }
        return least.plus(most).unit();
    }

    /** This shape on its own map. */
    Shape onOwnMap() {
        return new Shape(rings.stream().map(this::coordinates).toList());
    }

    /** The part of another shape that is in the square on this map; null if there is none. */
    @Nullable Shape onMap(SphericalShape other) {
        List<double[]> shown = new ArrayList<>();
        for (List<Vector> ring : other.rings) {
            List<Vector> part = ring;
            for (Vector side : List.of(right, right.times(-1), up, up.times(-1))) {
                part = cut(part, middle.times(reach).plus(side));
            }
            if (!part.isEmpty()) {
                shown.add(coordinates(part));
            } else if (shown.isEmpty()) {
                return null;
            }
        }
        return new Shape(shown);
    }

    /** The part of a ring on the half of the globe around a direction (the algorithm of Sutherland and Hodgman). */
    private static List<Vector> cut(List<Vector> ring, Vector inwards) {
        List<Vector> kept = new ArrayList<>();
        for (int i = 0; i < ring.size(); i++) {
            Vector from = ring.get(i);
            Vector to = ring.get((i + 1) % ring.size());
            double depthFrom = from.dot(inwards);
            double depthTo = to.dot(inwards);
            if (depthFrom >= 0) {
                kept.add(from);
            }
            if ((depthFrom >= 0) != (depthTo >= 0)) {
                kept.add(from.times(Math.abs(depthTo)).plus(to.times(Math.abs(depthFrom))).unit());
            }
        }
        return kept;
    }

    /**
     * The points of a ring on this map. Their rounding errors do not shrink with the shape, and the tolerance of {@link Shape} is a part of
     * the coordinates. So the middle of the map is far from the origin.
     */
    private double[] coordinates(List<Vector> ring) {
        double[] coordinates = new double[2 * ring.size()];
        for (int i = 0; i < ring.size(); i++) {
            Vector point = ring.get(i);
            double depth = point.dot(middle);
            coordinates[2 * i] = 2 * reach + point.dot(right) / depth;
            coordinates[2 * i + 1] = 2 * reach + point.dot(up) / depth;
        }
        return coordinates;
    }
}
