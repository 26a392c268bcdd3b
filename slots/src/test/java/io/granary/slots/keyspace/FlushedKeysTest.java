package io.granary.slots.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.tier.Seeds;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class FlushedKeysTest {

    private static final long LATER = Long.MAX_VALUE;

    private static void reclaim(Fixture fixture) {
        for (int i = 0; fixture.keyspace.reclaim(); i++) {
            assertThat(i).isLessThan(1_000_000);
        }
    }

    private static void fill(Fixture fixture, int keys) {
        for (int i = 0; i < keys; i++) {
            fixture.put("key:" + i, "value " + i, i % 3 == 0 ? 5000 : -1);
        }
    }

    @Test
    void flushedKeysAreNoUsedMemoryAndCanBeReadUntilTheyAreGivenUp() {
        try (Fixture fixture = new Fixture(true)) {
            FlushedKeys flushed = fixture.keyspace.flushed();
            flushed.want(true);
            fill(fixture, 10_000);
            long bytes = fixture.keyspace.usedMemory();

            assertThat(fixture.keyspace.flushForUser(0, true, 7)).isEqualTo(10_000);
            reclaim(fixture);

            assertThat(fixture.keyspace.size()).isZero();
            assertThat(fixture.keyspace.usedMemory()).isZero();
            assertThat(fixture.keyspace.stats().toFree()).isZero();
            assertThat(flushed.keys()).isEqualTo(10_000);
            assertThat(flushed.bytes()).isEqualTo(bytes);
            flushed.giveUp(6);
            reclaim(fixture);
            assertThat(flushed.keys()).isEqualTo(10_000);
            flushed.giveUp(7);
            reclaim(fixture);
            assertThat(flushed.keys()).isZero();
            assertThat(flushed.bytes()).isZero();
            assertThat(fixture.keyspace.usedMemory()).isZero();
            assertThat(flushed.take(LATER)).isNull();
        }
    }

    @Test
    void eachKeyIsTakenOnceTheLatestFlushFirst() {
        try (Fixture fixture = new Fixture(false)) {
            FlushedKeys flushed = fixture.keyspace.flushed();
            flushed.want(true);
            fill(fixture, 3000);
            fixture.keyspace.flushForUser(0, true, 1);
            fixture.put("key:5", "newer");
            fixture.keyspace.flushForUser(0, false, 2);
            reclaim(fixture);

            DetachedTable latest = flushed.take(LATER);
            assertThat(latest.size()).isEqualTo(1);
            assertThat(Fixture.text(latest.store().value(latest.first()))).isEqualTo("newer");
            latest.remove(latest.first());
            flushed.putBack(latest);
            DetachedTable first = flushed.take(1);
            Set<String> keys = new HashSet<>();
            for (long record = first.first(); record != SlotStore.NONE; record = first.first()) {
                assertThat(keys.add(Fixture.text(first.store().key(record)))).isTrue();
                first.remove(first.first());
                if (keys.size() % 1000 == 500) {
                    // an undo that is interrupted
                    flushed.putBack(first);
                    first = flushed.take(1);
                }
            }
            flushed.putBack(first);

            assertThat(keys).hasSize(3000);
            assertThat(flushed.keys()).isZero();
            assertThat(flushed.bytes()).isZero();
            assertThat(fixture.keyspace.usedMemory()).isZero();
        }
    }

    @Test
    void severalKeysThatWereReadTogetherAreFreedInTheSameOrder() {
        try (Fixture fixture = new Fixture(false)) {
            FlushedKeys flushed = fixture.keyspace.flushed();
            flushed.want(true);
            fill(fixture, 1000);
            fixture.keyspace.flushForUser(0, true, 1);
            reclaim(fixture);

            DetachedTable table = flushed.take(LATER);
            Set<String> keys = new HashSet<>();
            for (List<Long> some = table.first(50); !some.isEmpty(); some = table.first(50)) {
                for (long record : some) {
                    assertThat(keys.add(Fixture.text(table.store().key(record)))).isTrue();
                    table.remove(table.first());
                }
                assertThat(table.size()).isEqualTo(1000 - keys.size());
            }
            flushed.putBack(table);

            assertThat(keys).hasSize(1000);
            assertThat(flushed.bytes()).isZero();
        }
    }

    @Test
    void skippedKeysStayWithTheirNotesUntilTheyAreGivenUp() {
        try (Fixture fixture = new Fixture(false)) {
            FlushedKeys flushed = fixture.keyspace.flushed();
            flushed.want(true);
            fill(fixture, 1000);
            SlotStore store = fixture.keyspace.store(0, 0);
            for (int i = 0; i < 1000; i += 10) {
                store.notes().bless(store.find(("key:" + i).getBytes(StandardCharsets.US_ASCII)), true);
            }
            fixture.keyspace.flushForUser(0, true, 1);
            reclaim(fixture);
            assertThat(fixture.keyspace.usedMemory()).isZero();
            assertThat(store.bytes()).isZero();

            DetachedTable table = flushed.take(LATER);
            for (long record = table.first(); record != SlotStore.NONE; record = table.first()) {
                if (table.notes().isBlessed(record)) {
                    table.skipFirst();
                } else {
                    table.remove(record);
                }
            }
            flushed.putBack(table);

            assertThat(flushed.keys()).isEqualTo(100);
            assertThat(table.first(1000)).hasSize(100).allMatch(record -> Fixture.text(store.key(record)).endsWith("0"));
            flushed.giveUp(1);
            reclaim(fixture);
            assertThat(flushed.bytes()).isZero();
            assertThat(fixture.keyspace.usedMemory()).isZero();
        }
    }

    /** A large flush by mistake, among the flushes of a program that deletes its cache each minute. */
    @Test
    @Tag("system")
    void aboveTheLimitTheLargestFlushStaysAndOldOnesGoFirst() {
        try (Fixture fixture = new Fixture(true)) {
            FlushedKeys flushed = fixture.keyspace.flushed();
            flushed.want(true);
            for (int minute = 1; minute <= 9; minute++) {
                fill(fixture, minute == 3 ? 10_000 : 1000);
                fixture.keyspace.flushForUser(0, true, minute);
            }
            reclaim(fixture);
            long all = flushed.bytes();
            flushed.limit(all);
            assertThat(flushed.keys()).isEqualTo(18_000);

            flushed.limit(all * 8 / 9);
            reclaim(fixture);

            assertThat(flushed.keys()).isBetween(15_000L, 16_000L);
            assertThat(flushed.bytes()).isLessThanOrEqualTo(all * 8 / 9);
            fill(fixture, 1000);
            fixture.keyspace.flushForUser(0, true, 10);
            reclaim(fixture);
            flushed.limit(1);
            reclaim(fixture);
            assertThat(flushed.keys()).isEqualTo(10_000);
            assertThat(flushed.take(LATER).flushedMs()).isEqualTo(3);
        }
    }

    @Test
    void ofEqualFlushesTheLatestStays() {
        try (Fixture fixture = new Fixture(false)) {
            FlushedKeys flushed = fixture.keyspace.flushed();
            flushed.want(true);
            for (int minute = 1; minute <= 20; minute++) {
                fill(fixture, 1000);
                fixture.keyspace.flushForUser(0, true, minute);
                reclaim(fixture);
                flushed.limit(1);
                reclaim(fixture);
                assertThat(flushed.keys()).isEqualTo(1000);
            }
            assertThat(flushed.take(LATER).flushedMs()).isEqualTo(20);
        }
    }

    /** A snapshot reads the keys of the first flush, so the node gets the keys of the second one earlier. */
    @Test
    void theLatestFlushIsFirstAlsoAfterASnapshot() {
        try (Fixture fixture = new Fixture(false)) {
            FlushedKeys flushed = fixture.keyspace.flushed();
            flushed.want(true);
            fill(fixture, 1000);
            SnapshotWalk walk = fixture.keyspace.snapshot(null, (_, _, _, _) -> { });
            walk.begin(() -> { });
            fixture.keyspace.flushForUser(0, true, 1);
            fill(fixture, 1000);
            fixture.keyspace.flushForUser(0, true, 2);
            reclaim(fixture);
            while (walk.step(1 << 20)) {
                fixture.keyspace.reclaim();
            }
            reclaim(fixture);

            assertThat(flushed.keys()).isEqualTo(2000);
            assertThat(flushed.take(LATER).flushedMs()).isEqualTo(2);
            assertThat(flushed.take(LATER).flushedMs()).isEqualTo(1);
        }
    }

    @Test
    void aFlushCanBeUndoneWhileASnapshotReadsItAndWhileItIsCounted() {
        try (Fixture fixture = new Fixture(false)) {
            fixture.keyspace.flushed().want(true);
            fill(fixture, 1000);
            SnapshotWalk walk = fixture.keyspace.snapshot(null, (_, _, _, _) -> { });
            walk.begin(() -> { });
            fixture.keyspace.flushForUser(0, true, 1);
            do {
                assertThat(fixture.keyspace.canUndoFlush()).isTrue();
            } while (walk.step(1000));
            assertThat(fixture.keyspace.flushed().keys()).isZero();
            assertThat(fixture.keyspace.canUndoFlush()).isTrue();
            reclaim(fixture);
            assertThat(fixture.keyspace.canUndoFlush()).isTrue();

            fixture.keyspace.flushed().giveUp(LATER);
            assertThat(fixture.keyspace.canUndoFlush()).isFalse();
        }
    }

    @Test
    @Tag("system")
    void aProgramThatFlushesAgainAndAgainFillsNoHeap() {
        try (Fixture fixture = new Fixture(false)) {
            FlushedKeys flushed = fixture.keyspace.flushed();
            flushed.want(true);
            fill(fixture, 100);
            fixture.keyspace.flushForUser(0, true, 1);
            for (int time = 2; time < 120_000; time++) {
                fixture.put("key", "value");
                fixture.keyspace.flushForUser(0, true, time);
                if (time % 1000 == 0) {
                    reclaim(fixture);
                    flushed.limit(Long.MAX_VALUE);
                }
            }
            reclaim(fixture);

            assertThat(flushed.keys()).isBetween(10_000L, 52_000L);
            // the largest flush is still there
            assertThat(flushed.take(1).size()).isEqualTo(100);
        }
    }

    @Test
    void keysOfDataThatWereReplacedAreGivenUp() {
        try (Fixture fixture = new Fixture(true)) {
            FlushedKeys flushed = fixture.keyspace.flushed();
            flushed.want(true);
            fill(fixture, 1000);
            fixture.keyspace.flushForUser(0, true, 1);
            reclaim(fixture);
            fixture.keyspace.replaceBy(fixture.keyspace.shadow(), 2);
            reclaim(fixture);

            assertThat(flushed.keys()).isZero();
            assertThat(fixture.keyspace.usedMemory()).isZero();
        }
    }

    /** Flushes of keys that are kept or not, with snapshots and undone in part, never lose count of the memory. */
    @Test
    @Tag("seeded")
    @Tag("system")
    void theMemoryIsCountedExactlyInAnyOrder() {
        long seed = Seeds.first();
        Random random = new Random(seed);
        try (Fixture fixture = new Fixture(true, 1)) {
            FlushedKeys flushed = fixture.keyspace.flushed();
            Map<String, String> model = new HashMap<>();
            SnapshotWalk walk = null;
            for (int step = 1; step < 20_000; step++) {
                String key = "{" + random.nextInt(4) + "}" + random.nextInt(400);
                switch (random.nextInt(200)) {
                    case 0 -> {
                        flushed.want(random.nextInt(4) > 0);
                        fixture.keyspace.flushForUser(0, random.nextBoolean(), step);
                        model.clear();
                    }
                    case 1 -> {
                        flushed.giveUp(step - random.nextInt(2000));
                        flushed.limit(random.nextInt(100_000));
                    }
                    case 2 -> {
                        DetachedTable table = flushed.take(LATER);
                        for (int i = random.nextInt(300); table != null && i > 0 && table.first() != SlotStore.NONE; i--) {
                            table.remove(table.first());
                        }
                        if (table != null) {
                            flushed.putBack(table);
                        }
                    }
                    case 3 -> {
                        if (walk == null) {
                            walk = fixture.keyspace.snapshot(null, (_, _, _, _) -> { });
                            walk.begin(() -> { });
                        }
                    }
                    case 4, 5, 6, 7 -> fixture.keyspace.reclaim();
                    default -> {
                        fixture.put(key, "x".repeat(random.nextInt(200)));
                        model.put(key, key);
                    }
                }
                if (walk != null && random.nextInt(10) == 0 && !walk.step(2000)) {
                    walk = null;
                }
            }
            while (walk != null && walk.step(1 << 20)) {
                assertThat(fixture.keyspace.size()).isEqualTo(model.size());
            }
            assertThat(fixture.keyspace.size()).as("seed %d", seed).isEqualTo(model.size());
            fixture.keyspace.flushServer(0);
            reclaim(fixture);
            assertThat(fixture.keyspace.usedMemory()).as("seed %d", seed).isZero();
            flushed.giveUp(LATER);
            reclaim(fixture);
            assertThat(fixture.keyspace.usedMemory()).as("seed %d", seed).isZero();
            assertThat(flushed.keys()).as("seed %d", seed).isZero();
            assertThat(flushed.bytes()).as("seed %d", seed).isZero();
        }
    }
}
