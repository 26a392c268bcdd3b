package io.granary.modules.search.shape;

/** The longitudes that a shape on the globe may cover. The shortest way between two points stays between their meridians. */
record Longitudes(double west, double east) {

    private static final Longitudes ALL = new Longitudes(Double.NEGATIVE_INFINITY, Double.POSITIVE_INFINITY);
    private static final double HALF_TURN = 180;
    /** More than the tolerance of {@link Shape}, in degrees. */
    private static final double MARGIN = 0.001;
    /** Nearer to a pole, the margin would be too short a way. */
    private static final double LATITUDE_MAX = 89;

    /** All longitudes if the shape may touch the date line or a pole. */
    static Longitudes of(Shape shape) {
        double west = HALF_TURN;
        double east = -HALF_TURN;
        for (double[] ring : shape.rings()) {
            for (int i = 0; i < ring.length; i += 2) {
                if (Math.abs(ring[i]) > HALF_TURN - MARGIN || Math.abs(ring[i + 1]) > LATITUDE_MAX) {
                    return ALL;
                }
                west = Math.min(west, ring[i] - MARGIN);
                east = Math.max(east, ring[i] + MARGIN);
            }
        }
        return east - west < HALF_TURN ? new Longitudes(west, east) : ALL;
    }

    boolean areApartFrom(Longitudes other) {
        return east < other.west || other.east < west;
    }
}
