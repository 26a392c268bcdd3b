package io.granary.slots.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class KeyspaceTest {

    @Test
    void anEmptySlotCostsNoNativeMemory() {
        try (Fixture fixture = new Fixture(true)) {
            for (int slot = 0; slot < fixture.keyspace.slots(); slot++) {
                assertThat(fixture.keyspace.storeIfPresent(0, slot)).isNull();
                assertThat(fixture.keyspace.store(0, slot)).isSameAs(fixture.keyspace.store(0, slot));
            }
            assertThat(fixture.keyspace.usedMemory()).isZero();
            assertThat(fixture.has("nothing")).isFalse();
        }
    }

    @Test
    void slotsWithAFewKeysEachStayCheap() {
        try (Fixture fixture = new Fixture(true)) {
            for (int i = 0; i < 40_000; i++) {
                fixture.put(String.format("key:%012d", i), "x".repeat(64));
            }
            assertThat(fixture.keyspace.size(0)).isEqualTo(40_000);
            assertThat((double) fixture.keyspace.usedMemory() / 40_000).isLessThan(88 + 30);
            assertThat(fixture.keyspace.tables(0).bytes()).isEqualTo(fixture.keyspace.usedMemory() - 40_000L * 88);
        }
    }

    @Test
    void theBytesOfAllSlotsAreTheMemoryInUse() {
        Random random = new Random(7);
        try (Fixture fixture = new Fixture(true)) {
            for (int i = 0; i < 20_000; i++) {
                String key = "{" + random.nextInt(5) + "}" + random.nextInt(500);
                if (random.nextInt(4) == 0) {
                    long record = fixture.find(key);
                    if (record != SlotStore.NONE) {
                        fixture.store(key).remove(record, fixture.hash(key));
                    }
                } else {
                    fixture.put(0, key, "x".repeat(random.nextInt(300)), random.nextBoolean() ? -1 : i);
                }
            }
            long sum = 0;
            for (int slot = 0; slot < fixture.keyspace.slots(); slot++) {
                SlotStore store = fixture.keyspace.storeIfPresent(0, slot);
                sum += store == null ? 0 : store.bytes();
            }
            assertThat(sum).isPositive().isEqualTo(fixture.keyspace.usedMemory());
            fixture.keyspace.flushServer(0);
            assertThat(fixture.keyspace.store(0, fixture.slot("{1}")).bytes()).isZero();
        }
    }

    @Test
    void standaloneHasOneSlotAndOneLock() {
        try (Fixture fixture = new Fixture(false, 16)) {
            assertThat(fixture.keyspace.slots()).isEqualTo(1);
            assertThat(fixture.keyspace.stripes()).isEqualTo(1);
            assertThat(fixture.keyspace.databases()).isEqualTo(16);
            assertThat(fixture.keyspace.lock(12345)).isSameAs(fixture.keyspace.stripe(0));
        }
    }

    @Test
    void flushEmptiesOneDatabaseOrAll() {
        try (Fixture fixture = new Fixture(false, 3)) {
            for (int database = 0; database < 3; database++) {
                for (int i = 0; i < 100; i++) {
                    fixture.put(database, "k" + i, "x", i);
                }
            }
            assertThat(fixture.keyspace.flush(1)).isEqualTo(100);
            assertThat(fixture.keyspace.size(1)).isZero();
            assertThat(fixture.keyspace.size(2)).isEqualTo(100);
            assertThat(fixture.keyspace.flushServer(0)).isEqualTo(200);
            assertThat(fixture.keyspace.expiring(0)).isZero();
            assertThat(fixture.keyspace.usedMemory()).isZero();
        }
    }

    @Test
    void noDatabaseEscapesAFlushByBeingSwapped() throws InterruptedException {
        try (Fixture fixture = new Fixture(false, 2)) {
            StripeLock lock = fixture.keyspace.stripe(0);
            AtomicBoolean done = new AtomicBoolean();
            Thread swapper = new Thread(() -> {
                while (!done.get()) {
                    lock.lock();
                    fixture.keyspace.swap(0, 1, 0);
                    lock.unlock();
                }
            });
            swapper.start();
            long left = 0;
            for (int i = 0; i < 5_000 && left == 0; i++) {
                lock.lock();
                fixture.put(0, "a", "x", -1);
                fixture.put(1, "b", "x", -1);
                lock.unlock();
                fixture.keyspace.flushServer(0);
                left = fixture.keyspace.size(0) + fixture.keyspace.size(1);
            }
            done.set(true);
            swapper.join();
            assertThat(left).isZero();
        }
    }

    private static Watcher watch(Fixture fixture, String key, long nowMs) {
        Watcher watcher = new Watcher(fixture.keyspace);
        assertThat(watcher.watch(fixture.only(), Fixture.bytes(key), nowMs)).isTrue();
        return watcher;
    }

    private static void change(Fixture fixture, String key) {
        fixture.hash(key);
        fixture.only().changed(fixture.scratch, 1, key.length(), null);
    }

    @Test
    void swappedDatabasesKeepTheirWatchersAndTellThem() {
        try (Fixture fixture = new Fixture(false, 2)) {
            fixture.put(1, "there", "x", -1);
            Watcher there = watch(fixture, "there", 0);
            Watcher nowhere = watch(fixture, "nowhere", 0);
            fixture.keyspace.swap(0, 1, 0);
            assertThat(there.isSpoiled()).isTrue();
            assertThat(fixture.get("there")).isEqualTo("x");
            assertThat(fixture.only().database()).isZero();
            fixture.keyspace.flush(0);
            assertThat(nowhere.isSpoiled()).isFalse();
            change(fixture, "nowhere");
            assertThat(nowhere.isSpoiled()).isTrue();
        }
    }

    @Test
    void anExpiredKeyIsAMissingOneForItsWatchers() {
        try (Fixture fixture = new Fixture(false, 2)) {
            fixture.put(0, "stale", "x", 5);
            fixture.put(1, "appears", "x", 5);
            fixture.put(0, "goes", "x", -1);
            List<Watcher> watchers = Stream.of("stale", "appears", "goes").map(key -> watch(fixture, key, 10)).toList();
            fixture.keyspace.swap(0, 1, 10);
            assertThat(watchers).noneMatch(watcher -> watcher.hasExpiredKey(10));
            fixture.keyspace.flush(0);
            assertThat(watchers).map(Watcher::isSpoiled).containsExactly(false, false, true);
        }
    }

    @Test
    void watchersAreToldUntilTheyLeave() {
        try (Fixture fixture = new Fixture(false)) {
            Watcher first = watch(fixture, "k", 0);
            Watcher second = watch(fixture, "k", 0);
            assertThat(first.watch(fixture.only(), Fixture.bytes("k"), 0)).isFalse();
            first.watch(fixture.only(), Fixture.bytes("other"), 0);
            assertThat(first.release(1)).isFalse();
            change(fixture, "k");
            assertThat(List.of(first, second)).map(Watcher::isSpoiled).containsExactly(false, true);
            assertThat(first.release(1)).isTrue();
            assertThat(second.release(1)).isTrue();
            assertThat(fixture.keyspace.clientTables().usedBytes()).isZero();
        }
    }

    @Test
    void aWatcherThatHasLearntEnoughCostsLaterWritesNothing() {
        try (Fixture fixture = new Fixture(false)) {
            List<Watcher> crowd = Stream.generate(() -> watch(fixture, "k", 0)).limit(4_000).toList();
            change(fixture, "k");
            assertThat(crowd).allMatch(Watcher::isSpoiled);
            assertThat(fixture.only().clients().watched()).isNull();
        }
    }

    @Test
    void aRandomKeyComesFromAnySlot() {
        try (Fixture fixture = new Fixture(true)) {
            Random random = new Random(2);
            assertThat(fixture.keyspace.randomKeys().visit(0, random, (_, _) -> {})).isFalse();
            for (int i = 0; i < 50; i++) {
                fixture.put("k" + i, "x");
            }
            Set<String> drawn = new HashSet<>();
            for (int i = 0; i < 1_000; i++) {
                fixture.keyspace.randomKeys().visit(0, random, (store, record) -> drawn.add(Fixture.text(store.key(record))));
            }
            assertThat(drawn).hasSize(50);
        }
    }

    @Test
    void randomKeysShareOneCountOfTheSlotsAndStillFindANewKey() {
        try (Fixture fixture = new Fixture(true)) {
            for (int i = 0; i < 200; i++) {
                fixture.put("k" + i, "x");
            }
            Set<SlotWeights> counts = new HashSet<>(Set.of(fixture.keyspace.randomKeys().weights(fixture.keyspace.database(0))));
            fixture.put("new", "x");
            fixture.remove("k0");
            Random random = new Random(2);
            Set<String> drawn = new HashSet<>();
            for (int i = 0; i < 5_000; i++) {
                assertThat(fixture.keyspace.randomKeys().visit(0, random, (store, record) -> drawn.add(Fixture.text(store.key(record)))))
                        .isTrue();
                counts.add(fixture.keyspace.randomKeys().weights(fixture.keyspace.database(0)));
            }
            assertThat(drawn).hasSize(200).contains("new");
            assertThat(counts).hasSize(2);
        }
    }

    @Test
    void theSumsOfTablesFollowGrowthRemovalsAndFlushes() {
        try (Fixture fixture = new Fixture(false)) {
            SlotTable table = fixture.only().table();
            for (int i = 0; i < 9_000; i++) {
                if (i / 3_000 == 1) {
                    fixture.remove("k" + i % 3_000);
                } else {
                    fixture.put("k" + i % 3_000, "x");
                }
                assertThat(fixture.keyspace.tables(0)).isEqualTo(new TableFigures(table.bytes(), table.movingBytes(), table.isMoving() ? 1 : 0));
            }
            fixture.keyspace.flush(0);
            assertThat(fixture.keyspace.tables(0)).isEqualTo(TableFigures.NONE);
        }
    }

    @Test
    void countersStartAfreshAfterAReset() {
        try (Fixture fixture = new Fixture(true)) {
            fixture.store("a").hit();
            fixture.store("b").hit();
            fixture.store("c").miss(fixture.scratch, 1, 1);
            assertThat(fixture.keyspace.stats().hits()).isEqualTo(2);
            assertThat(fixture.keyspace.stats().misses()).isEqualTo(1);
            fixture.keyspace.stats().reset();
            fixture.store("a").hit();
            assertThat(fixture.keyspace.stats().hits()).isEqualTo(1);
            assertThat(fixture.keyspace.stats().misses()).isZero();
        }
    }
}
