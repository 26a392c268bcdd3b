package io.granary.modules.timeseries.storage;

import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What happens to a sample whose timestamp exists. RDB files contain the ordinal. */
public enum DuplicatePolicy {

    /** The directive {@code ts-duplicate-policy} decides. Only series from files have this policy. */
    NONE,
    BLOCK,
    LAST,
    FIRST,
    MIN,
    MAX,
    SUM;

    private static final DuplicatePolicy[] ALL = values();

    /** Null if no policy has this ordinal. */
    public static @Nullable DuplicatePolicy of(long ordinal) {
        return ordinal >= 0 && ordinal < ALL.length ? ALL[(int) ordinal] : null;
    }

    /** The policy with a name in any case, or null. */
    public static @Nullable DuplicatePolicy named(String name) {
        return Stream.of(ALL).filter(policy -> policy != NONE && policy.name().equalsIgnoreCase(name)).findFirst().orElse(null);
    }

    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }

    public boolean refuses(double old, double added) {
        return this == BLOCK || ((this == MIN || this == MAX || this == SUM) && Double.isNaN(old) != Double.isNaN(added));
    }

    /** The value that remains. A number takes precedence over NaN. */
    public double merge(double old, double added) {
        if (Double.isNaN(old) || Double.isNaN(added)) {
            return Double.isNaN(added) ? old : added;
        }
        return switch (this) {
            case NONE, BLOCK, FIRST -> old;
            case LAST -> added;
            case MIN -> old < added ? old : added;
            case MAX -> old > added ? old : added;
            case SUM -> old + added;
        };
    }
}
