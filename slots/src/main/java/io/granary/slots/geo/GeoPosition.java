package io.granary.slots.geo;

import io.granary.slots.command.Errors;
import io.granary.slots.command.SlotCall;
import io.granary.slots.math.RoundedMath;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.List;

/** A position in degrees. Source: geohash_helper.c of Redis for the radius and the formulas. */
public record GeoPosition(double longitude, double latitude) {

    public static final double LONGITUDE_MAX = 180;

    /** The highest latitude on the map. The Mercator projection cannot show the poles. */
    public static final double LATITUDE_MAX = 85.05112878;

    static final double EARTH_RADIUS_METERS = 6372797.560856;

    private static final int PRINTED_DECIMALS = 6;

    /** Reads two arguments; refuses a position that is not on the map. */
    static GeoPosition of(SlotCall call, int longitudeArg) {
        double longitude = call.floatArg(longitudeArg);
        double latitude = call.floatArg(longitudeArg + 1);
        if (Math.abs(longitude) > LONGITUDE_MAX || Math.abs(latitude) > LATITUDE_MAX) {
            throw Errors.err("invalid longitude,latitude pair " + text(longitude) + "," + text(latitude));
        }
        return new GeoPosition(longitude, latitude);
    }

    /** The position in the middle of others: the direction of the sum of their vectors from the centre of the globe. */
    static GeoPosition mean(List<GeoPosition> positions) {
        double x = 0;
        double y = 0;
        double z = 0;
        for (GeoPosition position : positions) {
            double latitude = radians(position.latitude);
            double longitude = radians(position.longitude);
            x += StrictMath.cos(latitude) * StrictMath.cos(longitude);
            y += StrictMath.cos(latitude) * StrictMath.sin(longitude);
            z += StrictMath.sin(latitude);
        }
        return new GeoPosition(degrees(StrictMath.atan2(y, x)), degrees(StrictMath.atan2(z, Math.sqrt(x * x + y * y))));
    }

    private static String text(double degrees) {
        if (Double.isInfinite(degrees)) {
            return degrees < 0 ? "-inf" : "inf";
        }
        return new BigDecimal(degrees).setScale(PRINTED_DECIMALS, RoundingMode.HALF_EVEN).toPlainString();
    }

    /** The distance along a great circle. */
    public double metersTo(GeoPosition other) {
        return meters(longitude, latitude, other.longitude, other.latitude);
    }

    /** As {@link #metersTo}, but exact to the last digit. This takes several times as long. */
    double exactMetersTo(GeoPosition other) {
        double chord = chord(longitude, latitude, other.longitude, other.latitude, true);
        return chord == 0 ? metersBetweenLatitudes(other) : 2 * EARTH_RADIUS_METERS * RoundedMath.asin(Math.sqrt(chord));
    }

    /** The distance from {@code other} to the position with this longitude and the latitude of {@code other}. */
    double metersAlongLatitudeOf(GeoPosition other) {
        return meters(other.longitude, other.latitude, longitude, other.latitude);
    }

    double metersBetweenLatitudes(GeoPosition other) {
        return metersBetweenLatitudes(other.latitude, latitude);
    }

    private static double metersBetweenLatitudes(double one, double other) {
        return EARTH_RADIUS_METERS * Math.abs(radians(other) - radians(one));
    }

    private static double meters(double longitude1, double latitude1, double longitude2, double latitude2) {
        double chord = chord(longitude1, latitude1, longitude2, latitude2, false);
        return chord == 0
                ? metersBetweenLatitudes(latitude1, latitude2) : 2 * EARTH_RADIUS_METERS * StrictMath.asin(Math.sqrt(chord));
    }

    /** The square of half the chord between two positions, by the haversine formula; 0 if they have the same longitude. */
    private static double chord(double longitude1, double latitude1, double longitude2, double latitude2, boolean exact) {
        double halfLongitudes = sin((radians(longitude2) - radians(longitude1)) / 2, exact);
        if (halfLongitudes == 0) {
            return 0;
        }
        double radians1 = radians(latitude1);
        double radians2 = radians(latitude2);
        double halfLatitudes = sin((radians2 - radians1) / 2, exact);
        return halfLatitudes * halfLatitudes + cos(radians1, exact) * cos(radians2, exact) * halfLongitudes * halfLongitudes;
    }

    private static double sin(double angle, boolean exact) {
        return exact ? RoundedMath.sin(angle) : StrictMath.sin(angle);
    }

    private static double cos(double angle, boolean exact) {
        return exact ? RoundedMath.cos(angle) : StrictMath.cos(angle);
    }

    static double radians(double degrees) {
        return degrees * (Math.PI / 180);
    }

    static double degrees(double radians) {
        return radians / (Math.PI / 180);
    }
}
