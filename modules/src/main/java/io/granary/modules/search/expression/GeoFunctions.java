package io.granary.modules.search.expression;

import io.granary.slots.command.CommandException;
import io.granary.slots.geo.GeoPosition;
import java.util.List;

/** The function {@code geodistance(a, b)}, the meters between two positions. A position is a text {@code "lon,lat"}, or two numbers. */
final class GeoFunctions {

    static final List<Function> TABLE = List.of(Function.of("geodistance", 2, 4, GeoFunctions::distance));

    private GeoFunctions() {}

    private static Value distance(Arguments arguments) {
        int first = isPair(arguments.get(0)) ? 1 : 2;
        int second = first < arguments.count() && isPair(arguments.get(first)) ? 1 : 2;
        if (first + second != arguments.count()) {
            throw invalid();
        }
        double meters = position(arguments, 0, first).metersTo(position(arguments, first, second));
        // in whole centimeters, as in Redis
        return Value.of(Math.round(meters * 100) / 100.0);
    }

    private static boolean isPair(Value value) {
        return value instanceof Value.Text text && parts(text.text()).length == 2;
    }

    private static String[] parts(String text) {
        return text.trim().split("[, ]+");
    }

    private static GeoPosition position(Arguments arguments, int from, int count) {
        double longitude;
        double latitude;
        if (count == 1) {
            String[] parts = parts(arguments.text(from));
            longitude = Value.of(parts[0]).number();
            latitude = Value.of(parts[1]).number();
        } else {
            longitude = arguments.number(from);
            latitude = arguments.number(from + 1);
        }
        if (!(Math.abs(longitude) <= GeoPosition.LONGITUDE_MAX && Math.abs(latitude) <= GeoPosition.LATITUDE_MAX)) {
            throw invalid();
        }
        return new GeoPosition(longitude, latitude);
    }

    private static CommandException invalid() {
        return new CommandException("Invalid position in geodistance: it must be 'lon,lat' or two numbers in degrees");
    }
}
