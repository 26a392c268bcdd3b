package io.granary.slots.geo;

/**
 * A cell of the map. For each step, the map is halved in both directions. The numbers of the smallest cells are the scores of
 * members: 52 bits, in which the bits of the column and of the row alternate. All positions in a cell therefore have
 * neighbouring scores.
 *
 * <p>Source: geohash.c of Redis.
 *
 * @param column the number of the column, counted from the west
 * @param row the number of the row, counted from the south
 * @param step how often the map was halved, from 1 to 26
 */
record GeoCell(long column, long row, int step) {

    static final int STEP_MAX = 26;

    private static final String GEOHASH_LETTERS = "0123456789bcdefghjkmnpqrstuvwxyz";
    private static final int GEOHASH_LETTER_BITS = 5;
    /** The number of letters of a geohash that the 52 bits determine. The eleventh and last letter would need more bits. */
    private static final int GEOHASH_LETTERS_KNOWN = 10;
    private static final double GEOHASH_LATITUDE_MAX = 90;

    static GeoCell of(GeoPosition position, int step) {
        return of(position, step, GeoPosition.LATITUDE_MAX);
    }

    private static GeoCell of(GeoPosition position, int step, double latitudeMax) {
        return new GeoCell(
                index(position.longitude(), GeoPosition.LONGITUDE_MAX, step), index(position.latitude(), latitudeMax, step), step);
    }

    /** The column or row of a position. A position exactly at the upper end of the map is in an additional cell after the last one. */
    private static long index(double degrees, double max, int step) {
        return (long) ((degrees + max) / (max + max) * (1L << step));
    }

    /** The smallest cell for a score. A score that is no position is converted to 64 bits as a C program on x86 does it. */
    static GeoCell ofScore(double score) {
        long bits = score < 0x1p63 ? (long) score : score < 0x1p64 ? (long) (score - 0x1p63) + Long.MIN_VALUE : 0;
        return new GeoCell(everySecondBit(bits >>> 1), everySecondBit(bits), STEP_MAX);
    }

    private static long everySecondBit(long bits) {
        return Long.compress(bits, 0x5555555555555555L);
    }

    private long bits() {
        return Long.expand(column, 0xAAAAAAAAAAAAAAAAL) | Long.expand(row, 0x5555555555555555L);
    }

    /** The lowest score in the cell. */
    long score() {
        return bits() << (2 * (STEP_MAX - step));
    }

    /** The lowest score above those of the cell. */
    long scoreBehind() {
        return (bits() + 1) << (2 * (STEP_MAX - step));
    }

    /**
     * The cell at this distance in columns to the east and rows to the north. Beyond the edge of the map, counting continues on
     * the opposite side.
     */
    GeoCell neighbour(int columns, int rows) {
        long mask = (1L << step) - 1;
        return new GeoCell(columns == 0 ? column : (column + columns) & mask, rows == 0 ? row : (row + rows) & mask, step);
    }

    private double edge(long index, double max) {
        return -max + index * 1.0 / (1L << step) * (max + max);
    }

    double west() {
        return edge(column, GeoPosition.LONGITUDE_MAX);
    }

    double east() {
        return edge(column + 1, GeoPosition.LONGITUDE_MAX);
    }

    double south() {
        return edge(row, GeoPosition.LATITUDE_MAX);
    }

    double north() {
        return edge(row + 1, GeoPosition.LATITUDE_MAX);
    }

    GeoPosition centre() {
        return new GeoPosition(
                Math.clamp((west() + east()) / 2, -GeoPosition.LONGITUDE_MAX, GeoPosition.LONGITUDE_MAX),
                Math.clamp((south() + north()) / 2, -GeoPosition.LATITUDE_MAX, GeoPosition.LATITUDE_MAX));
    }

    /** The position in the notation of geohash.org, whose map includes the poles. */
    String geohash() {
        long bits = of(centre(), STEP_MAX, GEOHASH_LATITUDE_MAX).bits();
        StringBuilder letters = new StringBuilder();
        for (int i = 1; i <= GEOHASH_LETTERS_KNOWN; i++) {
            letters.append(GEOHASH_LETTERS.charAt((int) (bits >>> (2 * STEP_MAX - i * GEOHASH_LETTER_BITS)) & 0x1F));
        }
        return letters.append('0').toString();
    }
}
