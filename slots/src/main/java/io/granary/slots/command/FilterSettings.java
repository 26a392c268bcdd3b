package io.granary.slots.command;

import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/**
 * The directives that begin with {@code bf-} and {@code cf-}: the defaults for new Bloom and Cuckoo filters.
 *
 * <p>A request in the replication log always has the usual defaults, so that the append-only file and replicas do not depend on the
 * directives. Redis expects the configured ones instead, and its requests enter the log unchanged. A node therefore refuses a request of
 * Redis for which the two differ.
 *
 * @param configured the directives of this node for a request that Redis has written; otherwise null
 */
public record FilterSettings(Bloom bloom, Cuckoo cuckoo, @Nullable FilterSettings configured) {

    public static final FilterSettings DEFAULT = new FilterSettings(new Bloom(0.01, 100, 2), new Cuckoo(1024, 2, 20, 1, 32));

    public static final long CAPACITY_MAX = 1L << 30;
    public static final int EXPANSION_MAX = 32_768;
    public static final int BUCKET_SIZE_MAX = 255;
    public static final int MOVES_MAX = 65_535;

    /** A followed server may have had room for the item. */
    public static final String FULL_HERE = "ERR the filter is full here, perhaps because of the bf-* or cf-* directives of this node";

    public FilterSettings(Bloom bloom, Cuckoo cuckoo) {
        this(bloom, cuckoo, null);
    }

    /** The settings with which a node that has these directives applies the stream or the append-only file of Redis. */
    public FilterSettings forRedis() {
        return new FilterSettings(DEFAULT.bloom, DEFAULT.cuckoo, this);
    }

    public boolean areUsual() {
        return bloom.equals(DEFAULT.bloom) && cuckoo.equals(DEFAULT.cuckoo);
    }

    /** Call this before a new filter takes a default. Throws if Redis would have taken another value. */
    public void requireAgreed(String directive, ToDoubleFunction<FilterSettings> value) {
        if (configured != null && value.applyAsDouble(configured) != value.applyAsDouble(this)) {
            throw Errors.err("this request of Redis creates a filter that depends on " + directive + ", which is not the default here, "
                    + "and which Redis does not record. Use 'granary follow' or an RDB file, or remove the directive if Redis lacks it");
        }
    }

    /** @param expansion 0 for a filter that does not grow */
    public record Bloom(double error, long capacity, int expansion) {}

    /**
     * @param moves {@code cf-max-iterations}
     * @param tablesMax {@code cf-max-expansions}, which also applies to existing filters
     */
    public record Cuckoo(long capacity, int bucketSize, int moves, int expansion, int tablesMax) {}
}
