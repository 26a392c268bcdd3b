package io.granary.node.config;

import static io.granary.node.config.Directive.number;
import static io.granary.slots.command.FilterSettings.BUCKET_SIZE_MAX;
import static io.granary.slots.command.FilterSettings.CAPACITY_MAX;
import static io.granary.slots.command.FilterSettings.DEFAULT;
import static io.granary.slots.command.FilterSettings.EXPANSION_MAX;
import static io.granary.slots.command.FilterSettings.MOVES_MAX;

import io.granary.slots.command.FilterSettings;
import io.granary.slots.packed.DoubleParser;
import java.util.List;
import java.util.Map;

/** The defaults for new Bloom and Cuckoo filters, and their present values. They have the names of Redis 8. */
public record FilterDirectives(Configuration configuration) {

    private static final String ERROR = "bf-error-rate";
    private static final String BLOOM_CAPACITY = "bf-initial-size";
    private static final String BLOOM_EXPANSION = "bf-expansion-factor";
    private static final String CUCKOO_CAPACITY = "cf-initial-size";
    private static final String BUCKET_SIZE = "cf-bucket-size";
    private static final String MOVES = "cf-max-iterations";
    private static final String CUCKOO_EXPANSION = "cf-expansion-factor";
    private static final String TABLES = "cf-max-expansions";

    /** The directives by the options of {@code loadmodule}. */
    static final Map<String, String> BY_OPTION = Map.of("ERROR_RATE", ERROR, "INITIAL_SIZE", BLOOM_CAPACITY, "CF_MAX_EXPANSIONS", TABLES);

    static final List<Directive> TABLE = List.of(
            Directive.of(ERROR, FreeText.any(TextRule.RATE), Double.toString(DEFAULT.bloom().error()),
                    "The default error rate of a Bloom filter. A rate above 0.25 counts as 0.25.").effective(),
            number(BLOOM_CAPACITY, 1, CAPACITY_MAX, DEFAULT.bloom().capacity(), "The default `CAPACITY` of a Bloom filter.").effective(),
            number(BLOOM_EXPANSION, 0, EXPANSION_MAX, DEFAULT.bloom().expansion(),
                    "The default `EXPANSION` of a Bloom filter; 0 for `NONSCALING`.").effective(),
            number(CUCKOO_CAPACITY, 2, CAPACITY_MAX, DEFAULT.cuckoo().capacity(),
                    "The default `CAPACITY` of a Cuckoo filter. A filter has at least two buckets.").effective(),
            number(BUCKET_SIZE, 1, BUCKET_SIZE_MAX, DEFAULT.cuckoo().bucketSize(), "The default `BUCKETSIZE`.").effective(),
            number(MOVES, 1, MOVES_MAX, DEFAULT.cuckoo().moves(), "The default `MAXITERATIONS`.").effective(),
            number(CUCKOO_EXPANSION, 0, EXPANSION_MAX, DEFAULT.cuckoo().expansion(),
                    "The default `EXPANSION` of a Cuckoo filter; 0 for one that does not grow.").effective(),
            number(TABLES, 1, 65_536, DEFAULT.cuckoo().tablesMax(), "A Cuckoo filter with this many sub-filters refuses new items.")
                    .effective());

    public void onChange(ChangeListener action) {
        configuration.onChange(TABLE, action);
    }

    public FilterSettings current() {
        return new FilterSettings(
                new FilterSettings.Bloom(
                        DoubleParser.parse(configuration.text(ERROR).value()), value(BLOOM_CAPACITY), value(BLOOM_EXPANSION)),
                new FilterSettings.Cuckoo(
                        value(CUCKOO_CAPACITY), value(BUCKET_SIZE), value(MOVES), value(CUCKOO_EXPANSION), value(TABLES)));
    }

    private int value(String name) {
        return configuration.number(name).intValue();
    }
}
