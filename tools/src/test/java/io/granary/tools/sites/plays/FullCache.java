package io.granary.tools.sites.plays;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.tools.sites.Site;
import java.util.List;

/**
 * The pages that keep a node of the active site at its {@code maxmemory}. They are all in one slot, so a standby of any shape has a node
 * with the same keys and the same limit. The policy spares the keys of the {@link Ledger} that have no lifetime.
 */
final class FullCache {

    /** The markers of all slots fit into the limit. */
    private static final int LIMIT_BYTES = 5 << 20;
    private static final int PAGE_BYTES = 100_000;

    static final List<String> DIRECTIVES = List.of("--maxmemory", Integer.toString(LIMIT_BYTES), "--maxmemory-policy", "volatile-lru");

    private FullCache() {}

    /** A transaction that adds a page. It is short, so it fits into each backlog. */
    static List<List<String>> write(int number) {
        String key = Place.PAGES.key("page:" + number);
        return List.of(List.of("MULTI"), List.of("SETRANGE", key, Integer.toString(PAGE_BYTES), Integer.toString(number)),
                List.of("EXPIRE", key, "3600"), List.of("EXEC"));
    }

    static void fill(Site site, Applications applications) {
        for (int page = 1; page <= LIMIT_BYTES / PAGE_BYTES + 2; page++) {
            applications.insist(Place.PAGES, write(-page));
        }
        assertThat(site.sum("stats", "evicted_keys")).as("the evictions of a full cache").isPositive();
    }
}
