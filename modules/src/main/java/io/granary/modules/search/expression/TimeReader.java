package io.granary.modules.search.expression;

import static io.granary.slots.packed.Ascii.isDigit;
import static io.granary.slots.packed.Ascii.isSpace;

import java.time.DateTimeException;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads a time in UTC as C's {@code strptime} does in the locale C. The text may be longer than the format demands. A part of the time
 * that the format does not name is 0: the day, too, so that {@code 2026-05} is the last day of April.
 */
final class TimeReader {

    private static final List<String> MONTHS = List.of(
            "january", "february", "march", "april", "may", "june", "july", "august", "september", "october", "november", "december");
    private static final List<String> DAYS =
            List.of("sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday");

    private static final int ABBREVIATION_CHARS = 3;

    /** Two digits of a year mean a year from 1969 to 2068. */
    private static final int FIRST_SHORT_YEAR = 69;

    private final String text;
    private int at;

    private int year = 1900;
    private int month = 1;
    private int day;
    private int dayOfYear;
    private int hour;
    private int minute;
    private int second;
    private boolean isAfternoon;
    private boolean hasHalfDays;
    private @Nullable Long epochSeconds;

    private TimeReader(String text) {
        this.text = text;
    }

    /** The time; null if the text does not have the format. */
    static @Nullable LocalDateTime read(String text, String format) {
        TimeReader reader = new TimeReader(text);
        try {
            return reader.matches(format) ? reader.time() : null;
        } catch (DateTimeException _) {
            return null;
        }
    }

    private LocalDateTime time() {
        if (epochSeconds != null) {
            return LocalDateTime.ofEpochSecond(epochSeconds, 0, ZoneOffset.UTC);
        }
        int hours = hasHalfDays ? hour % 12 + (isAfternoon ? 12 : 0) : hour;
        LocalDate date = dayOfYear > 0 && day == 0
                ? LocalDate.ofYearDay(year, 1).plusDays(dayOfYear - 1) : LocalDate.of(year, month, 1).plusDays(day - 1);
        return date.atStartOfDay().plusHours(hours).plusMinutes(minute).plusSeconds(second);
    }

    private boolean matches(String format) {
        for (int i = 0; i < format.length(); i++) {
            char expected = format.charAt(i);
            boolean matches;
            if (isSpace(expected)) {
                skipSpaces();
                matches = true;
            } else if (expected == '%' && i + 1 < format.length()) {
                i++;
                matches = directive(format.charAt(i));
            } else {
                matches = character(expected);
            }
            if (!matches) {
                return false;
            }
        }
        return true;
    }

    private boolean directive(char letter) {
        return switch (letter) {
            case 'a', 'A' -> name(DAYS) >= 0;
            case 'b', 'B', 'h' -> (month = name(MONTHS) + 1) > 0;
            case 'c' -> matches("%a %b %e %H:%M:%S %Y");
            case 'd', 'e' -> (day = number(1, 31, 2)) >= 0;
            case 'D', 'x' -> matches("%m/%d/%y");
            case 'F' -> matches("%Y-%m-%d");
            case 'H', 'k' -> (hour = number(0, 23, 2)) >= 0;
            case 'I', 'l' -> {
                hasHalfDays = true;
                yield (hour = number(1, 12, 2)) >= 0;
            }
            case 'j' -> (dayOfYear = number(1, 366, 3)) >= 0;
            case 'm' -> (month = number(1, 12, 2)) >= 0;
            case 'M' -> (minute = number(0, 59, 2)) >= 0;
            case 'n', 't' -> {
                skipSpaces();
                yield true;
            }
            case 'p', 'P' -> halfDay();
            case 'r' -> matches("%I:%M:%S %p");
            case 'R' -> matches("%H:%M");
            case 's' -> seconds();
            case 'S' -> (second = number(0, 61, 2)) >= 0;
            case 'T', 'X' -> matches("%H:%M:%S");
            case 'u', 'w' -> number(0, 7, 1) >= 0;
            case 'y' -> {
                int shortYear = number(0, 99, 2);
                year = (shortYear < FIRST_SHORT_YEAR ? 2000 : 1900) + shortYear;
                yield shortYear >= 0;
            }
            case 'Y' -> (year = number(0, 9999, 4)) >= 0;
            case 'z' -> zone();
            case 'Z' -> name(List.of("utc", "gmt")) >= 0;
            case '%' -> character('%');
            default -> false;
        };
    }

    private boolean character(char expected) {
        if (at < text.length() && text.charAt(at) == expected) {
            at++;
            return true;
        }
        return false;
    }

    private void skipSpaces() {
        while (at < text.length() && isSpace(text.charAt(at))) {
            at++;
        }
    }

    /** A number with at most so many digits; -1 if there is none between the two bounds. */
    private int number(int least, int most, int digits) {
        skipSpaces();
        int value = 0;
        int start = at;
        while (at < text.length() && at < start + digits && isDigit(text.charAt(at))) {
            value = value * 10 + text.charAt(at++) - '0';
        }
        return at > start && value >= least && value <= most ? value : -1;
    }

    /** The number of the name that stands here, in full or as its first three letters; -1 if there is none. */
    private int name(List<String> names) {
        for (int i = 0; i < names.size(); i++) {
            String name = names.get(i);
            for (int length : new int[] {name.length(), ABBREVIATION_CHARS}) {
                if (text.regionMatches(true, at, name, 0, length)) {
                    at += length;
                    return i;
                }
            }
        }
        return -1;
    }

    private boolean halfDay() {
        isAfternoon = text.regionMatches(true, at, "pm", 0, 2);
        boolean matches = isAfternoon || text.regionMatches(true, at, "am", 0, 2);
        at += 2;
        return matches;
    }

    private boolean seconds() {
        int start = at;
        while (at < text.length() && at < start + 12 && isDigit(text.charAt(at))) {
            at++;
        }
        if (at == start) {
            return false;
        }
        epochSeconds = Long.valueOf(text.substring(start, at));
        return true;
    }

    /** Skips a time zone such as {@code +0100} or {@code Z}. It does not change the time, as in C. */
    private boolean zone() {
        if (character('Z')) {
            return true;
        }
        if ((!character('+') && !character('-')) || number(0, 23, 2) < 0) {
            return false;
        }
        character(':');
        return number(0, 59, 2) >= 0;
    }
}
