package io.granary.slots.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Keys that come back in the order in which SCAN has returned them, as with an undo, a backup or a full sync. */
@Tag("system")
class AdditionInScanOrderTest {

    private static final int KEYS = 100_000;
    /** Without urgent moves, searches pass 600 buckets, and more with more keys. */
    private static final int SEARCHED_BUCKETS_MAX = 350;

    private final Fixture fixture = new Fixture(false, 2);

    @AfterEach
    void close() {
        fixture.close();
    }

    /** @param remaining how many of the keys were not deleted */
    @ParameterizedTest
    @CsvSource({"0, false", "0, true", "10, false", "1000, false", "1000, true", "10000, false"})
    void searchesStayShort(int remaining, boolean backwards) {
        SlotStore store = fixture.only();
        List<String> scanned = addAndScan(KEYS);
        for (int i = remaining; i < KEYS; i++) {
            fixture.remove("key:" + i);
        }

        int added = 0;
        int longest = 0;
        for (String key : backwards ? scanned.reversed() : scanned) {
            fixture.put(key, "x");
            if (++added % 1000 == 0) {
                longest = Math.max(longest, longestSearch(store));
            }
        }

        assertThat(longest).isLessThan(SEARCHED_BUCKETS_MAX);
        assertThat(store.size()).isEqualTo(KEYS);
        assertThat(store.table().bytes()).isLessThan(16L * KEYS);
    }

    /** A cursor is a position. It has to stay valid through a full sync. */
    @Test
    void keysKeepTheirPositionsWhenSwappedDatabasesAreReplaced() {
        fixture.keyspace.swap(0, 1, 0);
        List<String> before = addAndScan(1000);

        fixture.keyspace.replaceBy(fixture.keyspace.shadow(), 0);

        assertThat(addAndScan(1000)).isEqualTo(before);
    }

    private List<String> addAndScan(int keys) {
        for (int i = 0; i < keys; i++) {
            fixture.put("key:" + i, "x");
        }
        List<String> found = new ArrayList<>();
        fixture.scan(100, found::add, () -> { });
        assertThat(found).hasSize(keys);
        return found;
    }

    /** The most buckets in a row that a search has to pass. */
    private static int longestSearch(SlotStore store) {
        int longest = 0;
        int passed = 0;
        for (long i = 0; i < store.table().allBuckets(); i++) {
            passed = Bucket.overflow(store.memory, store.table().bucketNumber(i)) == 0 ? 0 : passed + 1;
            longest = Math.max(longest, passed);
        }
        return longest;
    }
}
