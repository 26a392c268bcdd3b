package io.granary.modules.search.expression;

import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.IsoFields;
import java.util.Locale;

/** Writes a time in UTC as C's {@code strftime} does in the locale C. */
final class TimeWriter {

    /** Longer texts are refused: Redis has no room for them. */
    private static final int TEXT_CHARS_MAX = 1024;

    private static final DateTimeFormatter DAY_NAME = DateTimeFormatter.ofPattern("EEEE", Locale.ENGLISH);
    private static final DateTimeFormatter MONTH_NAME = DateTimeFormatter.ofPattern("MMMM", Locale.ENGLISH);

    private TimeWriter() {}

    /** The text; empty if it would be too long. An unknown directive stays as it is. */
    static String write(LocalDateTime time, String format) {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < format.length() && text.length() < TEXT_CHARS_MAX; i++) {
            char character = format.charAt(i);
            if (character == '%' && i + 1 < format.length()) {
                i++;
                text.append(directive(time, format.charAt(i)));
            } else {
                text.append(character);
            }
        }
        return text.length() < TEXT_CHARS_MAX ? text.toString() : "";
    }

    private static String directive(LocalDateTime time, char letter) {
        int hour12 = (time.getHour() + 11) % 12 + 1;
        int weekday = time.getDayOfWeek().getValue();
        return switch (letter) {
            case 'a' -> DAY_NAME.format(time).substring(0, 3);
            case 'A' -> DAY_NAME.format(time);
            case 'b', 'h' -> MONTH_NAME.format(time).substring(0, 3);
            case 'B' -> MONTH_NAME.format(time);
            case 'c' -> write(time, "%a %b %e %H:%M:%S %Y");
            case 'C' -> padded(time.getYear() / 100);
            case 'd' -> padded(time.getDayOfMonth());
            case 'D', 'x' -> write(time, "%m/%d/%y");
            case 'e' -> spaced(time.getDayOfMonth());
            case 'F' -> write(time, "%Y-%m-%d");
            case 'g' -> padded(time.get(IsoFields.WEEK_BASED_YEAR) % 100);
            case 'G' -> String.valueOf(time.get(IsoFields.WEEK_BASED_YEAR));
            case 'H' -> padded(time.getHour());
            case 'I' -> padded(hour12);
            case 'j' -> String.format(Locale.ROOT, "%03d", time.getDayOfYear());
            case 'k' -> spaced(time.getHour());
            case 'l' -> spaced(hour12);
            case 'm' -> padded(time.getMonthValue());
            case 'M' -> padded(time.getMinute());
            case 'n' -> "\n";
            case 'p' -> time.getHour() < 12 ? "AM" : "PM";
            case 'P' -> time.getHour() < 12 ? "am" : "pm";
            case 'r' -> write(time, "%I:%M:%S %p");
            case 'R' -> write(time, "%H:%M");
            case 's' -> String.valueOf(time.toEpochSecond(ZoneOffset.UTC));
            case 'S' -> padded(time.getSecond());
            case 't' -> "\t";
            case 'T', 'X' -> write(time, "%H:%M:%S");
            case 'u' -> String.valueOf(weekday);
            case 'U' -> padded((time.getDayOfYear() + 6 - weekday % 7) / 7);
            case 'V' -> padded(time.get(IsoFields.WEEK_OF_WEEK_BASED_YEAR));
            case 'w' -> String.valueOf(weekday % 7);
            case 'W' -> padded((time.getDayOfYear() + 7 - weekday) / 7);
            case 'y' -> padded(time.getYear() % 100);
            case 'Y' -> String.valueOf(time.getYear());
            case 'z' -> "+0000";
            case 'Z' -> "GMT";
            case '%' -> "%";
            default -> "%" + letter;
        };
    }

    private static String padded(int number) {
        return number < 10 ? "0" + number : String.valueOf(number);
    }

    private static String spaced(int number) {
        return number < 10 ? " " + number : String.valueOf(number);
    }
}
