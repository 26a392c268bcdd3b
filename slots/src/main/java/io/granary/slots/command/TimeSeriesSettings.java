package io.granary.slots.command;

import java.util.ArrayList;
import java.util.List;
import java.util.StringTokenizer;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The directives that begin with {@code ts-}: the defaults for new time series.
 *
 * @param uncompressed {@code ts-encoding}, which applies only to the destinations of {@code compactions}
 * @param compactions {@code ts-compaction-policy}
 */
public record TimeSeriesSettings(
        long retentionMs, int chunkBytes, boolean uncompressed, String duplicatePolicy, long ignoredMs, double ignoredDifference,
        List<Compaction> compactions) {

    public static final TimeSeriesSettings DEFAULT = new TimeSeriesSettings(0, 4096, false, "block", 0, 0, List.of());

    public static final int CHUNK_BYTES_MIN = 48;
    public static final int CHUNK_BYTES_MAX = 1 << 20;

    /** A rule that a series gets when its first sample creates it. */
    public record Compaction(String aggregator, long bucketMs, long retentionMs, long alignmentMs) {

        private static final String TIME = "(0|\\d{1,10}[msMhd])";
        private static final Pattern FORMAT = Pattern.compile(
                "((?i)min|max|sum|avg|twa|first|last|range|count(?:nan|all)?|(?:std|var)[.][ps]):"
                        + TIME + ":" + TIME + "(?::" + TIME + ")?");
        private static final int RULES_MAX = 100;

        /** Parses rules such as {@code avg:1M:7d;max:1h:0}. Returns null if they are invalid. */
        public static @Nullable List<Compaction> parse(String policy) {
            List<Compaction> rules = new ArrayList<>();
            for (StringTokenizer each = new StringTokenizer(policy, ";"); each.hasMoreTokens(); ) {
                Matcher rule = FORMAT.matcher(each.nextToken());
                if (!rule.matches() || ms(rule.group(2)) == 0 || rules.size() == RULES_MAX) {
                    return null;
                }
                rules.add(new Compaction(rule.group(1), ms(rule.group(2)), ms(rule.group(3)), ms(rule.group(4))));
            }
            return List.copyOf(rules);
        }

        private static long ms(@Nullable String time) {
            if (time == null || time.equals("0")) {
                return 0;
            }
            TimeUnit unit = switch (time.charAt(time.length() - 1)) {
                case 'd' -> TimeUnit.DAYS;
                case 'h' -> TimeUnit.HOURS;
                case 'M' -> TimeUnit.MINUTES;
                case 's' -> TimeUnit.SECONDS;
                default -> TimeUnit.MILLISECONDS;
            };
            return unit.toMillis(Long.parseLong(time, 0, time.length() - 1, 10));
        }
    }
}
