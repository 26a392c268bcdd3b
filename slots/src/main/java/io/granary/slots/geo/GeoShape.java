package io.granary.slots.geo;

import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.List;

/** An area round a position: a circle, a box whose edges follow the meridians and parallels, or a polygon. */
sealed interface GeoShape {

    /** Half the length of the equator on the map. */
    double MERCATOR_MAX = 20037726.37;

    /** The latitude from which on the cells of a step are noticeably narrower. */
    double HIGH_LATITUDE = 66;
    double HIGHEST_LATITUDE = 80;

    GeoPosition centre();

    /** The distance from the centre to the northern and southern edges. */
    default double halfHeightMeters() {
        return radiusMeters();
    }

    default double halfWidthMeters() {
        return radiusMeters();
    }

    /** The distance from the centre to the farthest position of the area. */
    double radiusMeters();

    /** The distance of a position from the centre, or NaN if the position is outside. */
    double metersIfInside(GeoPosition position);

    /** All positions within a distance of the centre. */
    record Circle(GeoPosition centre, double radiusMeters) implements GeoShape {

        @Override
        public double metersIfInside(GeoPosition position) {
            double meters = centre.metersTo(position);
            return meters > radiusMeters ? Double.NaN : meters;
        }
    }

    /** All positions within half the height and half the width of the centre. */
    record Box(GeoPosition centre, double widthMeters, double heightMeters) implements GeoShape {

        @Override
        public double halfHeightMeters() {
            return heightMeters / 2;
        }

        @Override
        public double halfWidthMeters() {
            return widthMeters / 2;
        }

        @Override
        public double radiusMeters() {
            return Math.sqrt(halfWidthMeters() * halfWidthMeters() + halfHeightMeters() * halfHeightMeters());
        }

        @Override
        public double metersIfInside(GeoPosition position) {
            boolean outside = centre.metersBetweenLatitudes(position) > heightMeters / 2
                    || centre.metersAlongLatitudeOf(position) > widthMeters / 2;
            return outside ? Double.NaN : centre.metersTo(position);
        }
    }

    /**
     * All positions inside a polygon, by the even-odd rule on longitude and latitude as plane coordinates. The corners follow one
     * another. Source: geohash_helper.c of Valkey 9.
     *
     * @param centre the mean of the corners on the globe; distances and the order of the reply refer to it
     */
    record Polygon(GeoPosition centre, List<GeoPosition> corners) implements GeoShape {

        static Polygon of(List<GeoPosition> corners) {
            return new Polygon(GeoPosition.mean(corners), List.copyOf(corners));
        }

        @Override
        public Bounds bounds() {
            DoubleSummaryStatistics longitudes = corners.stream().mapToDouble(GeoPosition::longitude).summaryStatistics();
            DoubleSummaryStatistics latitudes = corners.stream().mapToDouble(GeoPosition::latitude).summaryStatistics();
            return new Bounds(latitudes.getMax(), latitudes.getMin(), longitudes.getMax(), longitudes.getMin());
        }

        @Override
        public double radiusMeters() {
            Bounds bounds = bounds();
            double north = Math.max(centre.metersTo(new GeoPosition(bounds.west, bounds.north)),
                    centre.metersTo(new GeoPosition(bounds.east, bounds.north)));
            double south = Math.max(centre.metersTo(new GeoPosition(bounds.west, bounds.south)),
                    centre.metersTo(new GeoPosition(bounds.east, bounds.south)));
            return Math.max(north, south);
        }

        @Override
        public double metersIfInside(GeoPosition position) {
            boolean inside = false;
            GeoPosition before = corners.getLast();
            for (GeoPosition corner : corners) {
                if (corner.latitude() > position.latitude() != before.latitude() > position.latitude()) {
                    double edge = (before.longitude() - corner.longitude()) * (position.latitude() - corner.latitude())
                            / (before.latitude() - corner.latitude()) + corner.longitude();
                    inside ^= position.longitude() < edge;
                }
                before = corner;
            }
            return inside ? centre.metersTo(position) : Double.NaN;
        }
    }

    /** The parallels and meridians round an area, in degrees. */
    record Bounds(double north, double south, double east, double west) {}

    default Bounds bounds() {
        double latitude = centre().latitude();
        double latitudes = GeoPosition.degrees(halfHeightMeters() / GeoPosition.EARTH_RADIUS_METERS);
        double north = latitude + latitudes;
        double south = latitude - latitudes;
        double narrowest = StrictMath.cos(GeoPosition.radians(latitude < 0 ? south : north));
        double longitudes = GeoPosition.degrees(halfWidthMeters() / GeoPosition.EARTH_RADIUS_METERS / narrowest);
        return new Bounds(north, south, centre().longitude() + longitudes, centre().longitude() - longitudes);
    }

    /**
     * The cells to search: the cell with the centre, and the neighbours that the area may reach. Their order is that of Redis,
     * because it decides the order of the reply.
     */
    default List<GeoCell> cells() {
        Bounds bounds = bounds();
        double north = bounds.north;
        double south = bounds.south;
        double east = bounds.east;
        double west = bounds.west;

        int step = step();
        GeoCell middle = GeoCell.of(centre(), step);
        boolean tooSmall = middle.neighbour(0, 1).north() < north || middle.neighbour(0, -1).south() > south
                || middle.neighbour(1, 0).east() < east || middle.neighbour(-1, 0).west() > west;
        if (step > 1 && tooSmall) {
            step--;
            middle = GeoCell.of(centre(), step);
        }
        boolean all = step == 1;
        return neighbourhood(middle,
                all || !(middle.north() > north), all || !(middle.south() < south),
                all || !(middle.east() > east), all || !(middle.west() < west));
    }

    /** The step whose cells have about the size of the area. */
    private int step() {
        double meters = radiusMeters();
        if (meters == 0) {
            return GeoCell.STEP_MAX;
        }
        int step = -1;
        for (; meters < MERCATOR_MAX; meters *= 2) {
            step++;
        }
        double latitude = Math.abs(centre().latitude());
        if (latitude > HIGH_LATITUDE) {
            step -= latitude > HIGHEST_LATITUDE ? 2 : 1;
        }
        return Math.clamp(step, 1, GeoCell.STEP_MAX);
    }

    private static List<GeoCell> neighbourhood(GeoCell middle, boolean north, boolean south, boolean east, boolean west) {
        List<GeoCell> cells = new ArrayList<>();
        cells.add(middle);
        add(north, middle, 0, 1, cells);
        add(south, middle, 0, -1, cells);
        add(east, middle, 1, 0, cells);
        add(west, middle, -1, 0, cells);
        add(north && east, middle, 1, 1, cells);
        add(north && west, middle, -1, 1, cells);
        add(south && east, middle, 1, -1, cells);
        add(south && west, middle, -1, -1, cells);
        return cells;
    }

    /** Adds a neighbour if it is needed. In the coarsest steps, the same cell can be the neighbour on both sides. */
    private static void add(boolean wanted, GeoCell middle, int columns, int rows, List<GeoCell> cells) {
        GeoCell cell = middle.neighbour(columns, rows);
        if (wanted && (cells.size() == 1 || !cells.getLast().equals(cell))) {
            cells.add(cell);
        }
    }
}
