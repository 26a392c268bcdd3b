package io.granary.slots.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class GroupEvictionTest {

    private static final long NOW_MS = 1_000_000_000L;

    private static void define(Fixture fixture, String... names) {
        fixture.keyspace.groups().define(List.of(names).stream()
                .map(name -> new MemoryGroup(name, List.of(name + ":"), -1, 0, 0, false, null)).toList());
    }

    private static int number(Fixture fixture, String name) {
        for (int number = 1; number < MemoryGroups.NUMBERS; number++) {
            MemoryGroup group = fixture.keyspace.groups().withNumber(number);
            if (group != null && group.name().equals(name)) {
                return number;
            }
        }
        throw new AssertionError("no group " + name);
    }

    /** Adds keys of which the first ones are the best to evict; every second has an expiry. */
    private static void fill(Fixture fixture, String group, int count, EvictionPolicy policy) {
        for (int i = 0; i < count; i++) {
            String key = group + ":" + i;
            long record = fixture.put(key, "x".repeat(100), i % 2 == 1 ? NOW_MS + 1000L * i : -1);
            fixture.store(key).accessClock(record, policy.countsFrequency()
                    ? AccessClock.lfu(NOW_MS, i * 250 / count) : AccessClock.lru(NOW_MS - 1000L * (count - i)));
        }
    }

    @ParameterizedTest
    @EnumSource(EvictionPolicy.class)
    @Tag("system")
    void onlyKeysOfTheGroupGoByItsPolicy(EvictionPolicy policy) {
        for (boolean clustered : new boolean[] {false, true}) {
            try (Fixture fixture = new Fixture(clustered)) {
                define(fixture, "cache", "queue");
                fill(fixture, "queue", 5_000, policy);
                fill(fixture, "cache", 2_000, policy);
                int cache = number(fixture, "cache");
                MemoryGroups groups = fixture.keyspace.groups();
                Eviction eviction = fixture.eviction(cache, policy, 5);
                List<Integer> gone = new ArrayList<>();
                long limit = groups.bytes(cache) * 3 / 4;
                boolean made = eviction.makeRoom(() -> groups.bytes(cache) - limit, NOW_MS, new Random(1), () -> false, (store, record) -> {
                    String key = Fixture.text(store.key(record));
                    assertThat(key).startsWith("cache:");
                    gone.add(Integer.parseInt(key.substring(6)));
                });
                assertThat(made).isEqualTo(policy != EvictionPolicy.NOEVICTION);
                assertThat(groups.evicted(cache)).isEqualTo(gone.size());
                assertThat(groups.keys(number(fixture, "queue"))).isEqualTo(5_000);
                if (made) {
                    assertThat(groups.bytes(cache)).isLessThanOrEqualTo(limit);
                    assertThat(gone).hasSizeBetween(450, 550);
                }
                if (policy.onlyVolatile()) {
                    assertThat(gone).allMatch(i -> i % 2 == 1);
                }
                if (policy.countsFrequency() || policy.countsRecency() || policy == EvictionPolicy.VOLATILE_TTL) {
                    assertThat(gone.stream().mapToInt(i -> i).average().orElseThrow()).isLessThan(700);
                }
            }
        }
    }

    @Test
    @Tag("system")
    void aFewKeysAmongManyAreFoundAndThenThereAreNoMore() {
        try (Fixture fixture = new Fixture(false)) {
            define(fixture, "cache", "queue");
            fill(fixture, "queue", 100_000, EvictionPolicy.ALLKEYS_LRU);
            fill(fixture, "cache", 10, EvictionPolicy.ALLKEYS_LRU);
            Eviction eviction = fixture.eviction(number(fixture, "cache"), EvictionPolicy.ALLKEYS_LRU, 5);
            assertThat(eviction.makeRoom(() -> 1, NOW_MS, new Random(1), () -> false, (_, _) -> { })).isFalse();
            assertThat(fixture.keyspace.size(0)).isEqualTo(100_000);
        }
    }

    @Test
    @Tag("system")
    void aSearchThatTakesLongIsContinuedLater() {
        try (Fixture fixture = new Fixture(false)) {
            define(fixture, "cache", "queue");
            fill(fixture, "queue", 100_000, EvictionPolicy.ALLKEYS_LRU);
            fixture.put("cache:1", "x");
            Eviction eviction = fixture.eviction(number(fixture, "cache"), EvictionPolicy.ALLKEYS_LRU, 5);
            int calls = 0;
            while (fixture.has("cache:1")) {
                assertThat(eviction.makeRoom(() -> 1, NOW_MS, new Random(1), () -> true, (_, _) -> { })).isTrue();
                assertThat(++calls).isLessThan(1_000);
            }
            assertThat(calls).isGreaterThan(1);
        }
    }

    @Test
    void keysOfHiddenSlotsStay() {
        try (Fixture fixture = new Fixture(true)) {
            define(fixture, "cache");
            fill(fixture, "cache", 100, EvictionPolicy.ALLKEYS_LRU);
            fixture.keyspace.hidden().add(SlotSet.of(fixture.slot("cache:7")));
            Eviction eviction = fixture.eviction(number(fixture, "cache"), EvictionPolicy.ALLKEYS_RANDOM, 5);
            assertThat(eviction.makeRoom(() -> 1, NOW_MS, new Random(1), () -> false, (_, _) -> { })).isFalse();
            assertThat(fixture.has("cache:7")).isTrue();
            assertThat(fixture.has("cache:8")).isFalse();
        }
    }

    @Test
    void aKeyIsSafeAsSoonAsItsNewGroupIsDefined() {
        try (Fixture fixture = new Fixture(false)) {
            define(fixture, "cache");
            fill(fixture, "queue", 2_000, EvictionPolicy.ALLKEYS_LRU);
            fill(fixture, "other", 10, EvictionPolicy.ALLKEYS_LRU);
            define(fixture, "cache", "queue");
            assertThat(fixture.keyspace.isRegrouping()).isTrue();
            Eviction eviction = fixture.eviction(MemoryGroups.DEFAULT, EvictionPolicy.ALLKEYS_LRU, 5);
            assertThat(eviction.makeRoom(() -> 1, NOW_MS, new Random(1), () -> false, (_, _) -> { })).isFalse();
            assertThat(fixture.keyspace.size(0)).isEqualTo(2_000);
        }
    }
}
