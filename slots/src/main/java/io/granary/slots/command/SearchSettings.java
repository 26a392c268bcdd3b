package io.granary.slots.command;

/**
 * The directives that searches depend on.
 *
 * @param dialect {@code search-default-dialect}
 * @param timeoutMs {@code search-timeout}; 0 for no limit
 * @param failsOnTimeout {@code search-on-timeout}
 * @param prefixMin {@code search-min-prefix}
 * @param expansionsMax {@code search-max-prefix-expansions}
 * @param searchRowsMax {@code search-max-search-results}
 * @param aggregateRowsMax {@code search-max-aggregate-results}
 * @param scorer {@code search-default-scorer}
 */
public record SearchSettings(
        int dialect, int timeoutMs, boolean failsOnTimeout, int prefixMin, int expansionsMax, int searchRowsMax, int aggregateRowsMax,
        String scorer) {

    public static final int UNLIMITED = Integer.MAX_VALUE;

    public static final SearchSettings DEFAULT = new SearchSettings(1, 0, false, 2, UNLIMITED, 1_000_000, UNLIMITED, "BM25STD");

    /** The settings for a request of another node, which has applied its own defaults and limits already. */
    public SearchSettings ofShard() {
        return new SearchSettings(DEFAULT.dialect, 0, false, prefixMin, expansionsMax, UNLIMITED, UNLIMITED, DEFAULT.scorer);
    }
}
