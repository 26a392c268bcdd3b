package io.granary.modules.timeseries.storage;

import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A function of the samples in a bucket. RDB files contain the ordinal plus one. */
public enum Aggregator {
    MIN("MIN", "dd"),
    MAX("MAX", "dd"),
    SUM("SUM", "d"),
    AVG("AVG", "ddu"),
    COUNT("COUNT", "d"),
    FIRST("FIRST", "du"),
    LAST("LAST", "d"),
    RANGE("RANGE", "dd"),
    STD_P("STD.P", "ddu"),
    STD_S("STD.S", "ddu"),
    VAR_P("VAR.P", "ddu"),
    VAR_S("VAR.S", "ddu"),
    TWA("TWA", "duduuuuuuu"),
    COUNT_NAN("COUNTNAN", "d"),
    COUNT_ALL("COUNTALL", "d");

    private static final Aggregator[] ALL = values();

    private final String text;
    private final String stateTypes;

    Aggregator(String text, String stateTypes) {
        this.text = text;
        this.stateTypes = stateTypes;
    }

    /** Null if no aggregator has this code. */
    public static @Nullable Aggregator of(long code) {
        return code > 0 && code <= ALL.length ? ALL[(int) code - 1] : null;
    }

    /** The aggregator with a name in any case, or null. */
    public static @Nullable Aggregator named(String name) {
        return Stream.of(ALL).filter(each -> each.text.equalsIgnoreCase(name)).findFirst().orElse(null);
    }

    public int code() {
        return ordinal() + 1;
    }

    public String text() {
        return text;
    }

    public String lowerCase() {
        return text.toLowerCase(Locale.ROOT);
    }

    /** The length of {@link Accumulator#state}. */
    public int stateWords() {
        return stateTypes.length();
    }

    /** Whether a word of the state is a double, and no unsigned integer. */
    public boolean isDouble(int word) {
        return stateTypes.charAt(word) == 'd';
    }

    public boolean counts() {
        return this == COUNT || this == COUNT_NAN || this == COUNT_ALL;
    }

    /** Whether a sample with this value is aggregated. */
    public boolean accepts(double value) {
        return this == COUNT_ALL || Double.isNaN(value) == (this == COUNT_NAN);
    }
}
