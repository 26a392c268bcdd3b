package io.granary.modules.search.expression;

import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.function.ToDoubleFunction;

/** The functions of times. A time is a number of seconds since 1970 in UTC. The result for anything else is null. */
final class TimeFunctions {

    private static final String DEFAULT_FORMAT = "%FT%TZ";

    /** The end of the year 9999, in seconds. The functions know no later times. */
    private static final double SECONDS_MAX = 253_402_300_799.0;

    static final List<Function> TABLE = List.of(
            Function.of("timefmt", 1, 2, TimeFunctions::format),
            Function.of("parsetime", 2, 2, arguments -> parse(arguments.text(0), arguments.text(1))),
            of("minute", time -> seconds(time.withSecond(0))),
            of("hour", time -> seconds(time.withSecond(0).withMinute(0))),
            of("day", time -> seconds(time.toLocalDate().atStartOfDay())),
            of("month", time -> seconds(time.toLocalDate().withDayOfMonth(1).atStartOfDay())),
            of("dayofweek", time -> time.getDayOfWeek().getValue() % 7),
            of("dayofmonth", LocalDateTime::getDayOfMonth),
            of("dayofyear", time -> time.getDayOfYear() - 1),
            of("monthofyear", time -> time.getMonthValue() - 1),
            of("year", LocalDateTime::getYear));

    private TimeFunctions() {}

    /** A function of a time since 1970. */
    private static Function of(String name, ToDoubleFunction<LocalDateTime> body) {
        return Function.of(name, 1, 1, arguments -> {
            double seconds = arguments.get(0).number();
            return seconds >= 0 && seconds <= SECONDS_MAX ? Value.of(body.applyAsDouble(time((long) seconds))) : Value.Null.NULL;
        });
    }

    private static LocalDateTime time(long seconds) {
        return LocalDateTime.ofEpochSecond(seconds, 0, ZoneOffset.UTC);
    }

    private static double seconds(LocalDateTime time) {
        return (double) time.toEpochSecond(ZoneOffset.UTC);
    }

    /** {@code timefmt(time, format)}. The result is also null if it would be empty. */
    private static Value format(Arguments arguments) {
        String format = arguments.count() > 1 ? arguments.text(1) : DEFAULT_FORMAT;
        double seconds = arguments.get(0).number();
        if (!(Math.abs(seconds) <= SECONDS_MAX)) {
            return Value.Null.NULL;
        }
        String text = TimeWriter.write(time((long) seconds), format);
        return text.isEmpty() ? Value.Null.NULL : Value.of(text);
    }

    private static Value parse(String text, String format) {
        LocalDateTime time = TimeReader.read(text, format);
        return time == null ? Value.Null.NULL : Value.of(seconds(time));
    }
}
