package io.granary.slots.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A program that deletes keys in the order in which SCAN returns them, as MIGRATE, CLUSTER FLUSHSLOT and expiry do, too. */
@Tag("system")
class RemovalInScanOrderTest {

    private static final int KEYS = 50_000;
    /** If keys are spread evenly, hardly any bucket is full when more than this many keys come by. */
    private static final int PASSED_MAX = 60;

    private final Fixture fixture = new Fixture(false);
    private final SlotStore store = fixture.only();
    private final List<String> scanned = new ArrayList<>();

    @BeforeEach
    void fill() {
        for (int i = 0; i < KEYS; i++) {
            fixture.put("key:" + i, "x");
        }
        fixture.scan(100, scanned::add, () -> { });
        assertThat(scanned).hasSize(KEYS);
    }

    @AfterEach
    void close() {
        fixture.close();
    }

    @Test
    void theRemainingKeysStayNearTheirHome() {
        for (int i = 0; i < KEYS; i++) {
            assertThat(fixture.remove(scanned.get(i))).isTrue();
            if (i % 500 == 0) {
                assertThat(mostPassed()).as("after %d keys", i).isLessThan(PASSED_MAX);
            }
        }
        assertThat(store.table().bytes()).isZero();
    }

    @Test
    void newKeysFindRoomNearTheirHome() {
        scanned.subList(0, KEYS / 2).forEach(fixture::remove);
        for (int i = 0; i < KEYS; i++) {
            fixture.put("new:" + i, "x");
        }
        settle();
        assertThat(mostPassed()).isLessThan(2 * PASSED_MAX);
        assertThat(store.table().bytes()).isLessThan(16L * store.size());
    }

    @Test
    void theTableShrinksIfKeysRemainEverywhere() {
        long full = store.table().bytes();
        for (int i = 0; i < KEYS; i++) {
            if (i % 10 != 0) {
                fixture.remove("key:" + i);
            }
        }
        settle();
        assertThat(store.table().bytes()).isLessThan(full / 3);
        assertThat(fixture.has("key:10")).isTrue();
    }

    @Test
    void theTableOfAFewRemainingKeysIsSmall() {
        scanned.subList(0, KEYS - 10).forEach(fixture::remove);
        settle();
        assertThat(store.table().bytes()).isLessThan(4096);
        assertThat(fixture.has(scanned.getLast())).isTrue();
    }

    private void settle() {
        while (store.table().isMoving()) {
            store.table().step();
        }
    }

    /** How many keys at most found a bucket full that was on their way. */
    private int mostPassed() {
        int most = 0;
        for (long i = 0; i < store.table().allBuckets(); i++) {
            most = Math.max(most, Bucket.overflow(store.memory, store.table().bucketNumber(i)));
        }
        return most;
    }
}
