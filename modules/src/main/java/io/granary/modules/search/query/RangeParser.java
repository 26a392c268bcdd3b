package io.granary.modules.search.query;

import static java.lang.Double.NEGATIVE_INFINITY;
import static java.lang.Double.POSITIVE_INFINITY;

import io.granary.slots.command.CommandException;
import io.granary.slots.geo.GeoUnit;
import java.util.List;

/** Parses ranges of numbers, and circles on the earth. */
final class RangeParser {

    private static final double LATITUDE_MAX = 90;
    private static final int LONGITUDE_MAX = 180;

    private RangeParser() {}

    /** An operator with a number: {@code >= 5}. */
    static Query comparison(String field, QueryText text) {
        if (text.accept("==")) {
            return equal(field, text.number());
        } else if (text.accept("!=")) {
            double number = text.number();
            return new Query.Or(List.of(
                new Query.NumericRange(field, NEGATIVE_INFINITY, true, number, false),
                new Query.NumericRange(field, number, false, POSITIVE_INFINITY, true)));
        } else if (text.accept(">=")) {
            return new Query.NumericRange(field, text.number(), true, POSITIVE_INFINITY, true);
        } else if (text.accept("<=")) {
            return new Query.NumericRange(field, NEGATIVE_INFINITY, true, text.number(), true);
        } else if (text.accept(">")) {
            return new Query.NumericRange(field, text.number(), false, POSITIVE_INFINITY, true);
        } else if (text.accept("<")) {
            return new Query.NumericRange(field, NEGATIVE_INFINITY, true, text.number(), false);
        }
        throw text.error();
    }

    private static Query equal(String field, double number) {
        return new Query.NumericRange(field, number, true, number, true);
    }

    /** What follows an opening bracket: {@code 5]}, {@code (5 10]} or {@code 2.34 48.86 5 km]}. */
    static Query range(String field, QueryText text) {
        boolean excludesMin = text.accept("(");
        double min = text.number();
        if (isLast(text) && !excludesMin) {
            return equal(field, min);
        }
        boolean excludesMax = text.accept("(");
        double max = text.number();
        if (isLast(text)) {
            return new Query.NumericRange(field, min, !excludesMin, max, !excludesMax);
        } else if (excludesMin || excludesMax) {
            throw text.error();
        }
        Query circle = circle(field, min, max, text);
        text.expect("]");
        return circle;
    }

    /** Skips the space after a value, and the closing bracket if it comes next. */
    private static boolean isLast(QueryText text) {
        text.skipSpaces();
        if (!text.accept(",")) {
            text.accept("..");
        }
        text.skipSpaces();
        return text.accept("]");
    }

    private static Query circle(String field, double longitude, double latitude, QueryText text) {
        double radius = text.number();
        text.skipSpaces();
        String unit = text.next() == '$' ? text.parameter() : text.word();
        if (Math.abs(longitude) > LONGITUDE_MAX || Math.abs(latitude) > LATITUDE_MAX) {
            throw new CommandException("Invalid GeoFilter lat/lon");
        } else if (!(radius > 0)) {
            throw new CommandException("Invalid GeoFilter radius");
        }
        return new Query.GeoRadius(field, longitude, latitude,
                radius * GeoUnit.of(unit, () -> new CommandException("Invalid GeoFilter unit")).meters);
    }
}
