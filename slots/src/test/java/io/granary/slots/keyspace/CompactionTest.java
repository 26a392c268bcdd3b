package io.granary.slots.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.memory.Layouts;
import io.granary.slots.tier.Seeds;
import io.granary.slots.tier.Tier;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compaction of records and tables. {@code CompactionOfValuesTest} in {@code modules} has the values of all types. */
class CompactionTest {

    private static final int KEYS = 40_000;
    private static final int PAGE_BYTES = 1 << 14;

    /** With this length, the records of all keys have cells of the same size. */
    private static String value(int number) {
        return String.valueOf((char) ('a' + number % 26)).repeat(196);
    }

    /** Leaves each tenth key. */
    private static void thinOut(Fixture fixture) {
        IntStream.range(0, KEYS).forEach(i -> fixture.put("key:" + i, value(i)));
        IntStream.range(0, KEYS).filter(i -> i % 10 != 0).forEach(i -> fixture.remove("key:" + i));
        free(fixture);
    }

    private static void free(Fixture fixture) {
        while (fixture.keyspace.reclaim()) {
            assertThat(fixture.keyspace.usedMemory()).isNotNegative();
        }
    }

    private static boolean step(Fixture fixture) {
        return fixture.keyspace.compaction().work(0, 100, () -> true);
    }

    /** Returns the number of steps. */
    private static int compact(Fixture fixture) {
        int steps = 0;
        while (step(fixture)) {
            assertThat(++steps).isLessThan(1_000_000);
        }
        return steps;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("system")
    void thePagesFollowTheData(boolean clustered) {
        try (Fixture fixture = new Fixture(clustered)) {
            thinOut(fixture);
            long usedBytes = fixture.keyspace.usedMemory();
            assertThat(fixture.keyspace.memory().pageBytes()).isGreaterThan(7 * usedBytes);
            compact(fixture);
            // each heap has a partly used slab for records, and one for tables; that of a large table has up to 16 pages
            long partlyUsed = (clustered ? 16 * 2L : 1 + 16L) * PAGE_BYTES;
            assertThat(fixture.keyspace.memory().pageBytes()).isLessThan(usedBytes * 102 / 100 + partlyUsed);
            assertThat(fixture.keyspace.usedMemory()).isEqualTo(usedBytes);
            for (int i = 0; i < KEYS; i += 10) {
                assertThat(fixture.get("key:" + i)).isEqualTo(value(i));
            }
        }
    }

    /** The system gets huge pages back only as a whole. */
    @Test
    void theDataMoveToTheLowestAddresses() {
        try (Fixture fixture = new Fixture(false)) {
            thinOut(fixture);
            compact(fixture);
            var addresses = IntStream.range(0, KEYS / 10).mapToLong(i -> fixture.find("key:" + 10 * i)).summaryStatistics();
            assertThat(addresses.getMax() - addresses.getMin()).isLessThan(fixture.keyspace.usedMemory() * 3 / 2);
        }
    }

    @Test
    void noRoundBeginsWhileLittleIsWasted() {
        try (Fixture fixture = new Fixture(false)) {
            thinOut(fixture);
            Compaction compaction = fixture.keyspace.compaction();
            assertThat(compaction.work(compaction.wastedBytes(), 100, () -> true)).isFalse();
            assertThat(compaction.work(compaction.wastedBytes() - 1, 100, () -> true)).isTrue();
        }
    }

    @Test
    void writersUseClosedSlabsBeforeTheyTakeNewPages() {
        try (Fixture fixture = new Fixture(false)) {
            thinOut(fixture);
            long pageBytes = fixture.keyspace.memory().pageBytes();
            for (int i = 0; i < 20; i++) {
                assertThat(step(fixture)).isTrue();
            }
            IntStream.range(0, KEYS / 2).forEach(i -> fixture.put("new:" + i, value(i)));
            // only the table is new
            assertThat(fixture.keyspace.memory().pageBytes()).isLessThan(pageBytes + 3 * fixture.only().table().bytes());
        }
    }

    @Test
    @Tag("system")
    void aScanSeesEachKeyOnce() {
        try (Fixture fixture = new Fixture(false)) {
            thinOut(fixture);
            List<String> seen = new ArrayList<>();
            fixture.scan(1, seen::add, () -> IntStream.range(0, 20).forEach(_ -> step(fixture)));
            assertThat(fixture.keyspace.compaction().counts().keyHits().sum()).isPositive();
            assertThat(seen).hasSize(KEYS / 10).doesNotHaveDuplicates();
        }
    }

    @Test
    @Tag("system")
    void flushedKeysStayWhereTheyAreAndCauseNoFurtherRound() {
        try (Fixture fixture = new Fixture(false)) {
            thinOut(fixture);
            fixture.keyspace.flushed().want(true);
            fixture.keyspace.flushForUser(0, true, 1);
            free(fixture);
            assertThat(compact(fixture)).isPositive();
            assertThat(compact(fixture)).isZero();
            fixture.keyspace.compaction().retry();
            assertThat(compact(fixture)).isPositive();
            DetachedTable table = fixture.keyspace.flushed().take(1);
            assertThat(table).isNotNull();
            assertThat(table.first(KEYS)).hasSize(KEYS / 10).allSatisfy(record -> assertThat(Fixture.text(table.store().value(record)))
                    .isEqualTo(value(Integer.parseInt(Fixture.text(table.store().key(record)).substring("key:".length())))));
        }
    }

    @Test
    @Tag("system")
    void nothingMovesUnderALockThatTheThreadAlreadyHolds() {
        try (Fixture fixture = new Fixture(false)) {
            thinOut(fixture);
            List<Long> records = IntStream.range(0, KEYS).mapToObj(i -> fixture.find("key:" + i)).toList();
            fixture.keyspace.lockAll();
            assertThat(fixture.keyspace.compaction().work(0, 100, () -> false)).isTrue();
            assertThat(IntStream.range(0, KEYS).mapToObj(i -> fixture.find("key:" + i)).toList()).isEqualTo(records);
            fixture.keyspace.unlockAll();
        }
    }

    /** The writers have slots with locks of their own, but the same heap. So they allocate and free while slabs are closed and opened. */
    @Test
    @Tag("seeded")
    @Tag("system")
    void writersOfTheSameHeapLoseNothing() {
        long seed = Seeds.first();
        try (Fixture fixture = new Fixture(true)) {
            Keyspace keyspace = fixture.keyspace;
            CompletableFuture<?> writers = CompletableFuture.allOf(IntStream.range(0, 2)
                    .mapToObj(i -> CompletableFuture.runAsync(() -> write(keyspace, 16 * i, seed + i), Thread.ofPlatform()::start))
                    .toArray(CompletableFuture<?>[]::new));
            RecordPrefetch prefetch = new RecordPrefetch(keyspace, 1);
            for (long i = 0; !writers.isDone(); i++) {
                step(fixture);
                prefetch.add(keyspace.store(0, 0), i * 0x9E3779B97F4A7C15L);
                prefetch.run();
            }
            writers.join();
            keyspace.flush(0);
            free(fixture);
            assertThat(keyspace.memory().pageBytes()).as("seed %d", seed).isZero();
        }
    }

    /** Fills a slot and nearly empties it, again and again, until compaction has moved many keys. */
    private static void write(Keyspace keyspace, int slot, long seed) {
        Random random = new Random(seed);
        Map<String, String> model = new HashMap<>();
        SlotStore store = keyspace.store(0, slot);
        for (int i = 0; i < Tier.size(40_000, 2_000_000) || keyspace.compaction().counts().keyHits().sum() < 1_000; i++) {
            String key = "key:" + random.nextInt(2_000);
            MemorySegment name = Layouts.nativeCopy(Fixture.bytes(key));
            long hash = keyspace.hash(name, 0, key.length());
            keyspace.lock(slot).lock();
            try {
                long record = store.find(name, 0, key.length(), hash);
                String stored = record == SlotStore.NONE ? null : Fixture.text(store.value(record));
                assertThat(stored).as("seed %d", seed).isEqualTo(model.get(key));
                if (i / 5_000 % 2 == 0) {
                    String value = value(i).substring(random.nextInt(3) * 50);
                    store.putString(name, 0, key.length(), hash, Layouts.nativeCopy(Fixture.bytes(value)), 0, value.length(),
                            Encoding.RAW.code, -1);
                    model.put(key, value);
                } else if (model.remove(key) != null) {
                    store.remove(record, hash);
                }
            } finally {
                keyspace.lock(slot).unlock();
            }
        }
    }
}
