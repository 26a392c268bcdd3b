package io.granary.slots.keyspace;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ExpirySearchTest {

    private static final long NOW_MS = 1_000_000;
    private static final int LIVING = 20_000;

    private static ExpirySearch search(Fixture fixture) {
        return new ExpirySearch(fixture.keyspace, () -> true, () -> 1, new Random(1),
                (store, record) -> assertThat(store.expiry(record)).isBetween(0L, NOW_MS - 1));
    }

    private static void fill(Fixture fixture, String prefix, int count, int bytes, long expiryMs) {
        for (int i = 0; i < count; i++) {
            fixture.put(prefix + i, "x".repeat(bytes), expiryMs);
        }
    }

    /** Expired keys have more than half of the memory: as many small keys or a few large ones, in all slots or in one. */
    @ParameterizedTest
    @CsvSource({
        "false, '', '', 30000, 100, false", "true, '', '', 30000, 100, false", "true, '', {tag}, 30000, 100, false",
        "true, {tag}, '', 30000, 100, false", "false, '', '', 40, 100000, true", "true, '', '', 40, 100000, true",
        "true, '', {tag}, 40, 100000, true", "true, '', '', 2, 2000000, true"})
    @Tag("system")
    void littleMemoryIsLeftToExpiredKeys(boolean clustered, String livingTag, String deadTag, int dead, int bytes, boolean thorough) {
        try (Fixture fixture = new Fixture(clustered)) {
            fill(fixture, livingTag + "living", LIVING, 100, NOW_MS);
            fill(fixture, deadTag + "dead", dead, bytes, NOW_MS - 1);
            assertThat(search(fixture).run(MemoryGroups.ANY, thorough, NOW_MS, () -> false)).isEqualTo(ExpiryProgress.DONE);
            assertThat((fixture.keyspace.size(0) - LIVING) * bytes).isBetween(0L, fixture.keyspace.usedMemory() / 5);
        }
    }

    @Test
    void aSearchThatHasLongBeenInVainStillNoticesAMassExpiry() {
        try (Fixture fixture = new Fixture(true)) {
            fill(fixture, "key", 1000, 1, NOW_MS - 1);
            ExpirySearch search = search(fixture);
            for (int i = 0; i < 1000; i++) {
                search.run(MemoryGroups.ANY, false, NOW_MS - 1, () -> false);
            }
            assertThat(fixture.keyspace.size(0)).isEqualTo(1000);

            search.run(MemoryGroups.ANY, false, NOW_MS, () -> false);

            assertThat(fixture.keyspace.size(0)).isLessThan(100);
        }
    }

    @Test
    void aSearchSaysWhyItHasLeftManyExpiredKeys() throws Exception {
        try (Fixture fixture = new Fixture(false)) {
            fill(fixture, "dead", 1000, 1, NOW_MS - 1);
            ExpirySearch search = search(fixture);
            assertThat(search.run(MemoryGroups.ANY, false, NOW_MS, () -> true)).isEqualTo(ExpiryProgress.UNFINISHED);
            fixture.keyspace.lockAll();
            try {
                assertThat(CompletableFuture.supplyAsync(() -> search.run(MemoryGroups.ANY, false, NOW_MS, () -> false))
                        .get(TIMEOUT_MS, TimeUnit.MILLISECONDS)).isEqualTo(ExpiryProgress.BLOCKED);
            } finally {
                fixture.keyspace.unlockAll();
            }
        }
    }
}
