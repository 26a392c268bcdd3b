package io.granary.slots.keyspace;

import static io.granary.slots.keyspace.EvictionPolicy.ALLKEYS_HITS;
import static io.granary.slots.keyspace.EvictionPolicy.ALLKEYS_LFU;
import static io.granary.slots.keyspace.EvictionPolicy.ALLKEYS_LRU;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.transcript.InProcess;
import java.util.List;
import java.util.Random;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** How often a full cache misses with the policies that count accesses. Time and chance are the same in each run. */
class MissesTest {

    private static final int VALUE_BYTES = 200;

    /** Room for about 400 such values. */
    private static final int LIMIT_BYTES = 92_000;

    /** The cache turns over in about three seconds, a quarter of an hour, and three days. */
    @ParameterizedTest
    @CsvSource({"3, 7, 0.88", "1000, 7, 0.88", "300000, 7, 0.88", "3, 1, 0.97", "300000, 1, 0.97"})
    @Tag("system")
    void hitsMissLessThanLruAtEachPace(long requestMs, int sizes, double ratioMax) {
        ToIntFunction<Cache> zipf = cache -> new Random(1).doubles(8000).mapToInt(share -> (int) Math.pow(4000, share))
                .map(rank -> cache.read("key:" + rank, sizes == 1 ? VALUE_BYTES : 16 << rank % sizes)).skip(3000).sum();

        assertThat((double) misses(ALLKEYS_HITS, requestMs, zipf) / misses(ALLKEYS_LRU, requestMs, zipf)).isLessThan(ratioMax);
    }

    @Test
    @Tag("system")
    void popularKeysOutlastAScanOverFourTimesTheCache() {
        ToIntFunction<Cache> afterScan = cache -> {
            cache.readAll("popular:", 100, 4);
            cache.readAll("scanned:", 1600, 1);
            return cache.readAll("popular:", 100, 1);
        };

        assertThat(misses(ALLKEYS_LRU, 20, afterScan)).isEqualTo(100);
        assertThat(misses(ALLKEYS_HITS, 20, afterScan)).isLessThan(5);
    }

    @Test
    void newPopularKeysReplaceTheOldOnes() {
        try (Cache cache = new Cache(ALLKEYS_HITS, 20)) {
            cache.readAll("old:", 300, 6);
            cache.readAll("new:", 300, 10);

            assertThat(cache.readAll("new:", 300, 1)).isLessThan(5);
        }
    }

    @Test
    void aLargeValueStaysWhileItIsInSteadyUse() {
        try (Cache cache = new Cache(ALLKEYS_HITS, 200)) {
            cache.readAll("small:", 600, 1);
            int[] misses = IntStream.range(0, 100).map(round -> {
                cache.readAll(round + ":", 20, 1);
                return cache.read("large", 150 * VALUE_BYTES);
            }).toArray();
            assertThat(IntStream.of(misses).sum()).isLessThan(5);

            cache.readAll("later:", 800, 1);
            assertThat(cache.has("large")).isFalse();
        }
    }

    @Test
    void theScoreOfAnUntouchedLargeValueDoesNotFallWithEachSample() {
        HitsScore score = new HitsScore();
        score.sampled(LIMIT_BYTES);
        long offered = score.of(0, LIMIT_BYTES, 0);
        IntStream.range(0, KeySample.KEYS).forEach(_ -> score.sampled(60));

        assertThat(score.of(0, LIMIT_BYTES, 0)).isEqualTo(offered);
    }

    @Test
    void theSizeOfACollectionIncludesItsTree() {
        try (Cache cache = new Cache(ALLKEYS_HITS, 200)) {
            cache.readAll("small:", 250, 1);
            cache.server.prepare("RPUSH list" + (" " + "x".repeat(100)).repeat(250));
            cache.readAll("later:", 130, 1);

            assertThat(cache.has("list")).isFalse();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"ALLKEYS_LRU", "ALLKEYS_LFU"})
    void theCacheRecoversFromAChangeOfThePolicyAndBack(EvictionPolicy other) {
        try (Cache cache = new Cache(other, 20)) {
            for (EvictionPolicy policy : List.of(other, ALLKEYS_HITS, other)) {
                cache.use(policy);
                String prefix = cache.nowMs + ":";
                cache.readAll(prefix, 250, 4);

                assertThat(cache.readAll(prefix, 250, 1)).as(policy.text()).isLessThan(25);
            }
        }
    }

    /** Each batch evicts one key here. With the samples of a whole batch, it would always find one of the newest. */
    @Test
    void lfuLeavesNewKeysTimeForTheirSecondAccess() {
        try (Cache cache = new Cache(ALLKEYS_LFU, 1)) {
            cache.readAll("old:", 400, 2);
            int secondMisses = IntStream.range(0, 100).map(round -> cache.readAll(round + ":", 10, 2) - 10).sum();

            assertThat(secondMisses).isLessThan(150);
        }
    }

    private static int misses(EvictionPolicy policy, long requestMs, ToIntFunction<Cache> load) {
        try (Cache cache = new Cache(policy, requestMs)) {
            return load.applyAsInt(cache);
        }
    }

    /** A server with a limit, and a client that stores each value that it misses. */
    private static final class Cache implements AutoCloseable {

        private long nowMs = 1_800_000_000_000L;
        private final InProcess server = new InProcess(false, nowMs);
        private final Random random = new Random(2);
        private final long requestMs;
        private Eviction eviction;

        Cache(EvictionPolicy policy, long requestMs) {
            this.requestMs = requestMs;
            use(policy);
        }

        private void use(EvictionPolicy policy) {
            server.configure("maxmemory-policy", policy.text());
            eviction = new Eviction(server.keyspace(), MemoryGroups.ANY, new Eviction.Settings(policy, 5, 1, 0), () -> true, () -> false);
        }

        /** Returns 1 for a miss, and 0 for a hit. */
        int read(String key, int bytes) {
            nowMs += requestMs;
            server.advance(requestMs);
            if (has(key)) {
                return 0;
            }
            eviction.makeRoom(() -> server.keyspace().usedMemory() - LIMIT_BYTES, nowMs, random, () -> false, (_, _) -> { });
            server.prepare(List.of(Fixture.bytes("SET"), Fixture.bytes(key), new byte[bytes]));
            return 1;
        }

        /** Returns the number of misses. */
        int readAll(String prefix, int keys, int rounds) {
            return IntStream.range(0, keys * rounds).map(i -> read(prefix + i % keys, VALUE_BYTES)).sum();
        }

        boolean has(String key) {
            return server.prepare(List.of(Fixture.bytes("TOUCH"), Fixture.bytes(key))).text().equals("1");
        }

        @Override
        public void close() {
            server.close();
        }
    }
}
