package io.granary.slots.command;

/** The directives that begin with {@code bf-} and {@code cf-}: the defaults for new Bloom and Cuckoo filters. */
public record FilterSettings(Bloom bloom, Cuckoo cuckoo) {

    public static final FilterSettings DEFAULT = new FilterSettings(new Bloom(0.01, 100, 2), new Cuckoo(1024, 2, 20, 1, 32));

    public static final long CAPACITY_MAX = 1L << 30;
    public static final int EXPANSION_MAX = 32_768;
    public static final int BUCKET_SIZE_MAX = 255;
    public static final int MOVES_MAX = 65_535;

    /** @param expansion 0 for a filter that does not grow */
    public record Bloom(double error, long capacity, int expansion) {}

    /**
     * @param moves {@code cf-max-iterations}
     * @param tablesMax {@code cf-max-expansions}, which also applies to existing filters
     */
    public record Cuckoo(long capacity, int bucketSize, int moves, int expansion, int tablesMax) {}
}
