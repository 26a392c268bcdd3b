package io.granary.slots.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Random;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class EvictionTest {

    private static final long NOW_MS = 1_000_000_000L;

    /** Keys "0" to "4999": the higher the number, the better; every second has an expiry. */
    private static void fill(Fixture fixture, EvictionPolicy policy) {
        for (int i = 0; i < 5_000; i++) {
            boolean dies = i % 2 == 1;
            long record = fixture.put(Integer.toString(i), "x".repeat(100), dies ? NOW_MS + 1000L * i : -1);
            fixture.store(Integer.toString(i)).accessClock(record, policy.countsFrequency()
                    ? AccessClock.lfu(NOW_MS, i / 20)
                    : AccessClock.lru(NOW_MS - 1000L * (5_000 - i)));
        }
    }

    @ParameterizedTest
    @CsvSource({"false, ALLKEYS_LRU", "true, ALLKEYS_LRU", "false, ALLKEYS_LFU", "false, VOLATILE_LRU", "true, VOLATILE_LFU",
        "false, VOLATILE_TTL", "true, VOLATILE_TTL"})
    @Tag("system")
    void theWorstGoFirstMoreOrLess(boolean clustered, EvictionPolicy policy) {
        try (Fixture fixture = new Fixture(clustered)) {
            fill(fixture, policy);
            Eviction eviction = fixture.eviction(MemoryGroups.ANY, policy, 10);
            long limit = fixture.keyspace.usedMemory() - 1_000 * 128;
            List<Integer> gone = new ArrayList<>();
            boolean made = eviction.makeRoom(fixture.above(limit), NOW_MS, new Random(1), () -> false,
                    (store, record) -> gone.add(Integer.parseInt(Fixture.text(store.key(record)))));
            assertThat(made).isTrue();
            assertThat(fixture.keyspace.usedMemory()).isLessThanOrEqualTo(limit);
            assertThat(gone).hasSizeBetween(700, 1_150).doesNotHaveDuplicates();
            assertThat(fixture.keyspace.stats().evicted()).isEqualTo(gone.size());
            assertThat(gone.stream().mapToInt(i -> i).average().orElseThrow()).isLessThan(1_500);
            if (policy.onlyVolatile()) {
                assertThat(gone).allMatch(i -> i % 2 == 1);
            }
            assertThat(gone).noneMatch(i -> fixture.has(Integer.toString(i)));
        }
    }

    @Test
    void whoHasNoTimeLearnsAllTheSameThatNothingMayGo() {
        try (Fixture fixture = new Fixture(false)) {
            fill(fixture, EvictionPolicy.NOEVICTION);
            Eviction eviction = fixture.eviction(MemoryGroups.ANY, EvictionPolicy.NOEVICTION, 5);
            assertThat(eviction.makeRoom(fixture.above(1), NOW_MS, new Random(1), () -> true, (_, _) -> { })).isFalse();
            eviction = fixture.eviction(MemoryGroups.ANY, EvictionPolicy.ALLKEYS_RANDOM, 5);
            assertThat(eviction.makeRoom(fixture.above(1), NOW_MS, new Random(1), () -> true, (_, _) -> { })).isTrue();
            assertThat(fixture.keyspace.size(0)).as("one batch is evicted").isBetween(4_984L, 4_999L);
        }
    }

    @Test
    void blessedKeysAreNeverEvicted() {
        try (Fixture fixture = new Fixture(true)) {
            fill(fixture, EvictionPolicy.ALLKEYS_LRU);
            for (String key : List.of("0", "7", "4999")) {
                SlotStore store = fixture.store(key);
                assertThat(store.notes().bless(store.find(key.getBytes(StandardCharsets.US_ASCII)), true)).isTrue();
            }
            Eviction eviction = fixture.eviction(MemoryGroups.ANY, EvictionPolicy.ALLKEYS_LRU, 5);
            assertThat(eviction.makeRoom(fixture.above(-1), NOW_MS, new Random(1), () -> false, (_, _) -> {})).isFalse();
            assertThat(fixture.keyspace.size(0)).isEqualTo(3);
            assertThat(eviction.leftOnlyBlessed()).isTrue();
            assertThat(fixture.keyspace.blessedKeys()).isEqualTo(3);
            fixture.keyspace.flush(0);
            assertThat(fixture.keyspace.blessedKeys()).isZero();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"ALLKEYS_RANDOM", "VOLATILE_RANDOM", "VOLATILE_LRU", "ALLKEYS_LFU", "NOEVICTION"})
    @Tag("system")
    void itFailsOnlyWhenNothingMayGoAnyMore(EvictionPolicy policy) {
        try (Fixture fixture = new Fixture(true)) {
            fill(fixture, policy);
            Eviction eviction = fixture.eviction(MemoryGroups.ANY, policy, 5);
            assertThat(eviction.makeRoom(fixture.above(-1), NOW_MS, new Random(1), () -> false, (_, _) -> {})).isFalse();
            long left = policy == EvictionPolicy.NOEVICTION ? 5_000 : policy.onlyVolatile() ? 2_500 : 0;
            assertThat(fixture.keyspace.size(0)).isEqualTo(left);
        }
    }

    @Test
    void eachKeyIsInSomeSample() {
        try (Fixture fixture = new Fixture(false)) {
            fill(fixture, EvictionPolicy.ALLKEYS_LRU);
            Random random = new Random(1);
            Set<String> seen = new HashSet<>();
            for (int i = 0; i < 20_000; i++) {
                fixture.only().table().sample(random, 5, false, record -> seen.add(Fixture.text(fixture.only().key(record))));
            }
            assertThat(seen).hasSize(5_000);
        }
    }

    @Test
    void aSampleOfRareKeysIsFoundInAnyTable() {
        try (Fixture fixture = new Fixture(false)) {
            for (int i = 0; i < 20_000; i++) {
                fixture.put("k" + i, "x");
            }
            fixture.put("rare", "x", NOW_MS);
            Eviction eviction = fixture.eviction(MemoryGroups.ANY, EvictionPolicy.VOLATILE_TTL, 5);
            long limit = fixture.keyspace.usedMemory() - 1;
            assertThat(eviction.makeRoom(fixture.above(limit), NOW_MS, new Random(1), () -> false, (_, _) -> {})).isTrue();
            assertThat(fixture.has("rare")).isFalse();
        }
    }

    @Test
    void itStopsWhenTheTimeIsUp() {
        try (Fixture fixture = new Fixture(false)) {
            fill(fixture, EvictionPolicy.ALLKEYS_LRU);
            Eviction eviction = fixture.eviction(MemoryGroups.ANY, EvictionPolicy.ALLKEYS_LRU, 5);
            int[] asked = new int[1];
            assertThat(eviction.makeRoom(fixture.above(0), NOW_MS, new Random(1), () -> ++asked[0] > 10, (_, _) -> {})).isTrue();
            assertThat(fixture.keyspace.size(0)).isBetween(5_000L - 11 * 16, 5_000L - 11);
        }
    }

    @Test
    void whatWasFlushedIsFreedBeforeAnythingIsEvicted() {
        try (Fixture fixture = new Fixture(false, 2)) {
            for (int i = 0; i < 20_000; i++) {
                fixture.put(1, "k" + i, "x", -1);
            }
            fixture.put("kept", "x");
            fixture.keyspace.store(1, 0).clear();
            Eviction eviction = fixture.eviction(MemoryGroups.ANY, EvictionPolicy.ALLKEYS_RANDOM, 5);
            assertThat(eviction.makeRoom(fixture.above(1_000), NOW_MS, new Random(1), () -> false, (_, _) -> {})).isTrue();
            assertThat(fixture.has("kept")).isTrue();
        }
    }

    @Test
    void withoutEvictionAFlushMakesNoRoomByUsingUpTheTime() {
        try (Fixture fixture = new Fixture(false, 2)) {
            for (int i = 0; i < 20_000; i++) {
                fixture.put(1, "k" + i, "x", -1);
            }
            fixture.keyspace.store(1, 0).clear();
            assertThat(fixture.keyspace.isFreeing()).isTrue();
            Eviction eviction = fixture.eviction(MemoryGroups.ANY, EvictionPolicy.NOEVICTION, 5);
            assertThat(eviction.makeRoom(() -> 1, NOW_MS, new Random(1), () -> !fixture.keyspace.isFreeing(), (_, _) -> {})).isFalse();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aBusySlotNeitherStopsTheEvictionNorRefusesAWrite(boolean clustered) throws Exception {
        try (Fixture fixture = new Fixture(clustered)) {
            fill(fixture, EvictionPolicy.ALLKEYS_LRU);
            Eviction eviction = fixture.eviction(MemoryGroups.ANY, EvictionPolicy.ALLKEYS_LRU, 5);
            long limit = fixture.keyspace.usedMemory() / 2;
            StripeLock busy = fixture.keyspace.lock(fixture.slot("0"));
            busy.lock();
            try {
                assertThat(CompletableFuture.supplyAsync(
                        () -> eviction.makeRoom(fixture.above(limit), NOW_MS, new Random(1), () -> false, (_, _) -> {}))
                        .get(1, TimeUnit.MINUTES)).isTrue();
            } finally {
                busy.unlock();
            }
            assertThat(fixture.has("0")).isTrue();
            assertThat(fixture.keyspace.usedMemory() <= limit).as("other slots have made room").isEqualTo(clustered);
        }
    }

    @Test
    void aKeyThatAnotherThreadHasUsedAMomentLaterIsNotTheOldest() {
        try (Fixture fixture = new Fixture(false)) {
            fixture.only().accessClock(fixture.put("old", "x"), AccessClock.lru(NOW_MS - 60_000));
            fixture.only().accessClock(fixture.put("hot", "x"), AccessClock.lru(NOW_MS + 1000));
            fixture.eviction(MemoryGroups.ANY, EvictionPolicy.ALLKEYS_LRU, 5)
                    .makeRoom(() -> 1, NOW_MS, new Random(1), () -> true, (_, _) -> {});
            assertThat(List.of("old", "hot")).filteredOn(fixture::has).containsExactly("hot");
        }
    }

    /** The popularity of the keys follows Zipf's law. A tag puts every second key into one slot. */
    @ParameterizedTest
    @CsvSource({"false, 1, ''", "true, 1, ''", "true, 16, ''", "true, 16, {tag}"})
    @Tag("system")
    void theHitRateIsWithinOnePointOfExactLru(boolean clustered, int threads, String tag) {
        int capacity = 5_000;
        int requests = 150_000;
        try (Fixture fixture = new Fixture(clustered)) {
            Eviction.Settings settings = new Eviction.Settings(EvictionPolicy.ALLKEYS_LRU, 5, 1, 4096);
            List<Eviction> evictions = IntStream.range(0, threads)
                    .mapToObj(_ -> new Eviction(fixture.keyspace, MemoryGroups.ANY, settings, () -> true, () -> false)).toList();
            Random trace = new Random(1);
            Random random = new Random(2);
            SequencedSet<String> exact = new LinkedHashSet<>();
            int[] stored = new int[1];
            int hits = 0;
            int exactHits = 0;
            for (int i = 0; i < requests; i++) {
                int rank = (int) Math.pow(100_000, trace.nextDouble());
                String key = (rank % 2 == 0 ? tag : "") + rank;
                long nowMs = NOW_MS + i;
                exactHits += exact.contains(key) ? 1 : 0;
                exact.addLast(key);
                if (exact.size() > capacity) {
                    exact.removeFirst();
                }
                boolean hit = fixture.has(key);
                hits += hit ? 1 : 0;
                stored[0] += hit ? 0 : 1;
                fixture.store(key).accessClock(fixture.put(key, "x"), AccessClock.lru(nowMs));
                evictions.get(i % threads).makeRoom(() -> stored[0] - capacity, nowMs, random, () -> false, (_, _) -> stored[0]--);
            }
            System.out.println("hits: " + hits + ", with exact LRU: " + exactHits);
            assertThat(hits).isGreaterThan(exactHits - requests / 100);
        }
    }

    /** The pool keeps its candidates from one eviction to the next. Clients may change these keys meanwhile. */
    @ParameterizedTest
    @ValueSource(strings = {"persisted", "overwritten", "blessed", "forbidden"})
    void aCandidateIsCheckedAgainBeforeItIsEvicted(String change) {
        try (Fixture fixture = new Fixture(false)) {
            List<String> keys = IntStream.range(0, 100).mapToObj(Integer::toString).toList();
            keys.forEach(key -> fixture.put(key, "x", NOW_MS + Integer.parseInt(key)));
            AtomicBoolean allowed = new AtomicBoolean(true);
            Eviction eviction = new Eviction(fixture.keyspace, MemoryGroups.ANY,
                    new Eviction.Settings(EvictionPolicy.VOLATILE_TTL, 20, 1, 0), allowed::get, () -> false);
            eviction.makeRoom(() -> 1, NOW_MS, new Random(1), () -> true, (_, _) -> {});
            assertThat(fixture.keyspace.size(0)).isEqualTo(99);

            for (String key : keys.stream().filter(fixture::has).toList()) {
                switch (change) {
                    case "persisted" -> fixture.only().setExpiry(fixture.find(key), fixture.hash(key), -1);
                    case "overwritten" -> fixture.put(key, "y".repeat(100));
                    case "blessed" -> fixture.only().notes().bless(fixture.find(key), true);
                    default -> allowed.set(false);
                }
            }
            eviction.makeRoom(fixture.above(0), NOW_MS, new Random(1), () -> false, (_, _) -> {});

            assertThat(fixture.keyspace.size(0)).isEqualTo(99);
        }
    }
}
