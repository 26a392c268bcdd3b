package io.granary.node.config;

import static io.granary.node.config.Directive.choice;
import static io.granary.node.config.Directive.number;
import static io.granary.slots.command.TimeSeriesSettings.CHUNK_BYTES_MAX;
import static io.granary.slots.command.TimeSeriesSettings.CHUNK_BYTES_MIN;
import static io.granary.slots.command.TimeSeriesSettings.DEFAULT;

import io.granary.slots.command.TimeSeriesSettings;
import io.granary.slots.packed.DoubleParser;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** The defaults for new time series, and their present values. They have the names of Redis 8. */
public record TimeSeriesDirectives(Configuration configuration) {

    private static final String RETENTION = "ts-retention-policy";
    private static final String DUPLICATES = "ts-duplicate-policy";
    private static final String IGNORED_TIME = "ts-ignore-max-time-diff";
    private static final String IGNORED_DIFFERENCE = "ts-ignore-max-val-diff";
    private static final String COMPACTIONS = "ts-compaction-policy";
    private static final String CHUNK_BYTES = "ts-chunk-size-bytes";
    private static final String ENCODING = "ts-encoding";

    /** The directives by the options of {@code loadmodule}. */
    static final Map<String, String> BY_OPTION = Map.of(
            "RETENTION_POLICY", RETENTION, "DUPLICATE_POLICY", DUPLICATES, "IGNORE_MAX_TIME_DIFF", IGNORED_TIME,
            "IGNORE_MAX_VAL_DIFF", IGNORED_DIFFERENCE, "COMPACTION_POLICY", COMPACTIONS, "CHUNK_SIZE_BYTES", CHUNK_BYTES,
            "ENCODING", ENCODING, "CHUNK_TYPE", ENCODING);

    static final List<Directive> TABLE = List.of(
            number(RETENTION, 0, Long.MAX_VALUE, DEFAULT.retentionMs(), "The default `RETENTION` in milliseconds; 0 for no limit.")
                    .effective(),
            choice(DUPLICATES, DEFAULT.duplicatePolicy(), "The default `DUPLICATE_POLICY`.", "block", "first", "last", "min", "max", "sum")
                    .effective(),
            number(IGNORED_TIME, 0, Long.MAX_VALUE, DEFAULT.ignoredMs(), "The default for the first argument of `IGNORE`.").effective(),
            Directive.of(IGNORED_DIFFERENCE, FreeText.any(TextRule.DISTANCE), "0", "The default for the second argument of `IGNORE`.")
                    .effective(),
            Directive.of(COMPACTIONS, FreeText.any(TextRule.COMPACTIONS), "",
                    "The compaction rules of a series that its first sample creates, such as `avg:1M:7d;max:1h:0`.").effective(),
            number(CHUNK_BYTES, CHUNK_BYTES_MIN, CHUNK_BYTES_MAX, DEFAULT.chunkBytes(),
                    "The default `CHUNK_SIZE`, rounded down to a multiple of 8. It is only reported.").effective(),
            choice(ENCODING, "compressed", "The `ENCODING` of the series that `ts-compaction-policy` creates. It is only reported.",
                    "compressed", "uncompressed").effective());

    public void onChange(ChangeListener action) {
        configuration.onChange(TABLE, action);
    }

    public TimeSeriesSettings current() {
        return new TimeSeriesSettings(
                configuration.number(RETENTION).value(), configuration.number(CHUNK_BYTES).intValue() & -Long.BYTES,
                configuration.choice(ENCODING).is("uncompressed"), configuration.choice(DUPLICATES).value(),
                configuration.number(IGNORED_TIME).value(), DoubleParser.parse(configuration.text(IGNORED_DIFFERENCE).value()),
                Objects.requireNonNull(TimeSeriesSettings.Compaction.parse(configuration.text(COMPACTIONS).value())));
    }
}
