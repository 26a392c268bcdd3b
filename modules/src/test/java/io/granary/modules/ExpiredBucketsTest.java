package io.granary.modules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.granary.modules.timeseries.storage.Aggregator;
import io.granary.resp.Frame;
import io.granary.slots.command.CallSettings;
import io.granary.slots.command.ExpiredKeys;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.tier.Seeds;
import io.granary.slots.transcript.InProcess;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The aggregate of a compaction bucket keeps the samples that have expired at the source, also on a replica. */
class ExpiredBucketsTest {

    private static final long NOW_MS = 1_700_000_000_000L;
    private static final String REFUSAL = "would falsify";

    private final InProcess server = WithModules.server(false, NOW_MS);
    private final InProcess replica = WithModules.server(false, NOW_MS);

    @BeforeEach
    void replicate() {
        server.record();
        replica.settings(CallSettings.DEFAULT.with(ExpiredKeys.SEEN));
    }

    @AfterEach
    void close() {
        server.close();
        replica.close();
    }

    private static void create(InProcess on, String key, int retention, String aggregator) {
        List.of("TS.CREATE %s RETENTION %d".formatted(key, retention), "TS.CREATE %s:rule".formatted(key),
                "TS.CREATERULE %s %<s:rule AGGREGATION %s 100".formatted(key, aggregator)).forEach(on::prepare);
    }

    /** The bucket from 100 has 50 samples with the value 1, of which 39 have expired. */
    private static void fill(InProcess on, String aggregator) {
        create(on, "raw", 10, aggregator);
        IntStream.range(100, 150).forEach(timestamp -> on.prepare("TS.ADD raw " + timestamp + " 1"));
    }

    private static String aggregate(InProcess on) {
        return on.ask("TS.RANGE raw:rule 100 100 LATEST").items().getFirst().items().getLast().text();
    }

    private void assertThatReplicaIsEqual() {
        server.effects().stream().filter(words -> !words.getFirst().matches("MULTI|EXEC"))
                .forEach(words -> replica.prepare(words.stream().map(word -> word.getBytes(StandardCharsets.ISO_8859_1)).toList()));
        assertThat(replica.digests(0)).isEqualTo(server.digests(0));
    }

    @ParameterizedTest
    @EnumSource
    @Tag("seeded")
    @Tag("system")
    void theAcceptedSamplesGiveTheAggregatesOfASeriesWithoutRetention(Aggregator aggregator) {
        play(aggregator, false, Seeds.of(1, 50));
    }

    @Test
    @Tag("seeded")
    @Tag("system")
    void theAcceptedDeletionsGiveTheWeightedAveragesOfTheRemainingSamples() {
        play(Aggregator.TWA, true, Seeds.of(20, 200));
    }

    private void play(Aggregator aggregator, boolean deletes, long[] seeds) {
        for (long seed : seeds) {
            // the first numbers of java.util.Random are equal for small seeds
            RandomGenerator random = new SplittableRandom(seed);
            server.prepare("FLUSHALL");
            create(server, "raw", random.nextBoolean() ? 150 : deletes ? 400 : 30, aggregator.text());
            create(server, "all", 0, aggregator.text());
            // long gaps leave buckets empty, and let the previous sample expire
            int gapMax = List.of(4, 40, 250).get(random.nextInt(3));
            int latest = 1000;
            for (int step = 0; step < 300; step++) {
                int timestamp = random.nextBoolean() || step == 0 ? latest + random.nextInt(gapMax)
                        : latest - (random.nextBoolean() ? 0 : random.nextInt(25));
                // as in Redis, TWA does not interpolate to the end of a bucket that NaN closes
                boolean mayBeNan = aggregator != Aggregator.TWA || (!deletes && step > 0 && timestamp / 100 <= latest / 100);
                boolean isDeletion = deletes && step > 20 && step < 290 && random.nextInt(5) == 0;
                String request = isDeletion ? deletion(random, latest) : write(random, timestamp, mayBeNan);
                Frame reply = server.ask(request.formatted("raw"));
                if (!(reply instanceof Frame.Array(var items) ? items.getFirst() : reply).isError()) {
                    server.prepare(request.formatted("all"));
                    latest = isDeletion ? latest : Math.max(latest, timestamp);
                } else if (aggregator.counts() || aggregator == Aggregator.SUM || aggregator == Aggregator.LAST) {
                    assertThat(reply.toString()).as("seed %d", seed).doesNotContain(REFUSAL);
                }
            }
            addInOrder(aggregator);
            assertThatAggregatesAreEqual("all", seed);
            assertThatAggregatesAreEqual("raw", seed);
            assertThatReplicaIsEqual();
        }
    }

    private static String deletion(RandomGenerator random, int latest) {
        int from = latest - random.nextInt(random.nextBoolean() ? 30 : 150);
        return "TS.DEL %s " + from + " " + (from + random.nextInt(random.nextBoolean() ? 10 : 120));
    }

    private static String write(RandomGenerator random, int timestamp, boolean mayBeNan) {
        String value = mayBeNan && random.nextInt(5) == 0 ? "nan" : Integer.toString(random.nextInt(20));
        return switch (random.nextInt(6)) {
            case 0 -> "TS.INCRBY %s 2 TIMESTAMP " + timestamp;
            case 1 -> "TS.MADD %s " + timestamp + " " + value;
            default -> "TS.ADD %s " + timestamp + " " + value + " ON_DUPLICATE " + List.of("LAST", "SUM", "MIN").get(random.nextInt(3));
        };
    }

    /** Creates the oracle: a series that gets the final samples in their order, so that no bucket is recomputed or corrected. */
    private void addInOrder(Aggregator aggregator) {
        create(server, "ordered", 0, aggregator.text());
        for (Frame sample : server.ask("TS.RANGE all - +").items()) {
            if (aggregator.counts() || !sample.items().getLast().text().equalsIgnoreCase("nan")) {
                server.prepare("TS.ADD ordered " + sample.items().getFirst().text() + " " + sample.items().getLast().text());
            }
        }
    }

    private Map<String, Double> aggregates(String key) {
        return server.ask("TS.RANGE " + key + ":rule - + LATEST").items().stream().collect(
                Collectors.toMap(row -> row.items().getFirst().text(), row -> Double.parseDouble(row.items().getLast().text())));
    }

    private void assertThatAggregatesAreEqual(String key, long seed) {
        Map<String, Double> expected = aggregates("ordered");
        Map<String, Double> found = aggregates(key);
        assertThat(expected).isNotEmpty();
        assertThat(found.keySet()).as("seed %d, %s", seed, key).isEqualTo(expected.keySet());
        expected.forEach((bucket, value) ->
                assertThat(found.get(bucket)).as("seed %d, %s, bucket %s", seed, key, bucket).isCloseTo(value, within(1e-6)));
    }

    @ParameterizedTest
    @EnumSource(names = {"V0_7_0", "V0_8_0"})
    void aLateSampleChangesTheWeightedAveragesOfBothNeighbors(FeatureLevel ofReplica) {
        server.replicaLevel(ofReplica);
        create(server, "raw", 0, "twa");
        List.of("TS.MADD raw 100 0 raw 150 0 raw 350 0 raw 390 0", "TS.ADD raw 250 80").forEach(server::prepare);
        assertThat(aggregates("raw")).isEqualTo(Map.of("100", 10.0, "200", 60.0, "300", 1000.0 / 90));
        assertThatReplicaIsEqual();
    }

    @ParameterizedTest
    @EnumSource(names = {"V0_7_0", "V0_8_0"})
    void aDeletionChangesTheWeightedAveragesOfBothNeighbors(FeatureLevel ofReplica) {
        server.replicaLevel(ofReplica);
        create(server, "raw", 0, "twa");
        List.of("TS.MADD raw 100 0 raw 150 0 raw 250 80 raw 350 0 raw 390 0", "TS.DEL raw 250 250").forEach(server::prepare);
        assertThat(aggregates("raw")).isEqualTo(Map.of("100", 0.0, "300", 0.0));
        assertThatReplicaIsEqual();
    }

    @Test
    void aDeletionOfAnOlderPrimaryKeepsTheNeighborsOfThatPrimary() {
        create(replica, "raw", 0, "twa");
        List.of("TS.MADD raw 100 0 raw 150 0 raw 250 80 raw 350 0", "TS.DEL raw 250 250").forEach(replica::prepare);
        assertThat(aggregate(replica)).isEqualTo("10");
    }

    @Test
    void theFirstSampleOfABucketIsNotDeletedIfTheWeightedAverageBeforeItHasExpiredSamples() {
        fill(server, "twa");
        server.prepare("TS.MADD raw 199 1 raw 203 1 raw 205 1");
        assertThat(server.ask("TS.DEL raw 203 203").text()).contains("beyond the series retention");
    }

    @Test
    void theFirstSampleOfABucketStaysIfTheWeightedAverageBeforeItHasExpiredSamples() {
        fill(server, "twa");
        List.of("TS.ADD raw 199 1", "TS.ADD raw 205 1").forEach(server::prepare);
        assertThat(server.ask("TS.ADD raw 205 9 ON_DUPLICATE LAST").text()).contains(REFUSAL);
        assertThat(server.ask("TS.ADD raw 202 9").text()).contains(REFUSAL);
        assertThat(server.ask("TS.ADD raw 205 1 ON_DUPLICATE LAST").text()).isEqualTo("205");
        assertThat(aggregate(server)).isEqualTo("1");
    }

    @ParameterizedTest
    @EnumSource(names = {"V0_7_0", "V0_8_0"})
    void aBucketWhoseOnlyNanIsReplacedLosesItsCount(FeatureLevel ofReplica) {
        server.replicaLevel(ofReplica);
        create(server, "raw", 0, "countNaN");
        List.of("TS.MADD raw 100 nan raw 200 1", "TS.ADD raw 100 1 ON_DUPLICATE LAST").forEach(server::prepare);
        assertThat(server.ask("TS.RANGE raw:rule - +").items()).isEmpty();
        assertThatReplicaIsEqual();
    }

    @ParameterizedTest
    @EnumSource(names = {"V0_7_0", "V0_8_0"})
    void aSumIsCorrectedInAnOpenAndInAClosedBucket(FeatureLevel ofReplica) {
        server.replicaLevel(ofReplica);
        fill(server, "sum");
        server.prepare("TS.ADD raw 149 1 ON_DUPLICATE SUM");
        assertThat(aggregate(server)).isEqualTo("51");
        List.of("TS.ADD raw 200 1", "TS.MADD raw 195 4").forEach(server::prepare);
        assertThat(aggregate(server)).isEqualTo("55");
        assertThatReplicaIsEqual();
    }

    @Test
    void aLongSeriesIsNotSentWholeToAnOlderReplica() {
        server.replicaLevel(FeatureLevel.V0_7_0);
        fill(server, "sum");
        server.prepare("TS.ALTER raw LABELS text " + "x".repeat(300_000));
        assertThat(server.ask("TS.INCRBY raw 1 TIMESTAMP 149").text()).contains("feature level");
        assertThat(aggregate(server)).isEqualTo("50");
    }

    @Test
    void anOpenAverageIsCorrectedAndAClosedOneOnlyAcceptsARetry() {
        fill(server, "avg");
        server.prepare("TS.ADD raw 199 52");
        server.prepare("TS.ADD raw 199 103 ON_DUPLICATE LAST");
        server.prepare("TS.ADD raw 200 1");
        assertThat(server.ask("TS.ADD raw 195 4").text()).contains(REFUSAL);
        assertThat(server.ask("TS.RANGE raw 195 195").items()).isEmpty();
        server.prepare("TS.ADD raw 199 103 ON_DUPLICATE LAST");
        assertThat(aggregate(server)).isEqualTo("3");
        assertThatReplicaIsEqual();
    }

    @Test
    void anOutlierThatHasSwallowedTheSumCannotBeReplaced() {
        fill(server, "sum");
        server.prepare("TS.ADD raw 150 1e20");
        assertThat(server.ask("TS.ADD raw 150 1 ON_DUPLICATE LAST").text()).contains(REFUSAL);
    }

    @Test
    void aLongerRetentionDoesNotHideThatSamplesHaveExpired() {
        fill(server, "sum");
        List.of("TS.ALTER raw RETENTION 0", "TS.ADD raw 149 1 ON_DUPLICATE SUM").forEach(server::prepare);
        assertThat(aggregate(server)).isEqualTo("51");
        assertThat(server.ask("TS.DEL raw 145 145").text()).contains("beyond the series retention");
        assertThat(server.ask("TS.DEL raw 139 139").text()).contains("beyond the series retention");
        assertThatReplicaIsEqual();
    }

    @Test
    void aBucketThatIsOlderThanItsRuleIsRecomputed() {
        server.prepare("TS.CREATE raw");
        server.prepare("TS.MADD" + IntStream.range(100, 110).mapToObj(i -> " raw " + i + " 1").collect(Collectors.joining()));
        List.of("TS.CREATE raw:rule", "TS.CREATERULE raw raw:rule AGGREGATION sum 100", "TS.ADD raw 120 1", "TS.ADD raw 115 1")
                .forEach(server::prepare);
        assertThat(aggregate(server)).isEqualTo("12");
    }

    @ParameterizedTest
    @ValueSource(strings = {"sum", "avg", "var.p"})
    void aSampleThatIsOlderThanItsRuleIsNotSubtracted(String aggregator) {
        server.prepare("TS.CREATE raw RETENTION 10 DUPLICATE_POLICY LAST");
        IntStream.rangeClosed(50, 55).forEach(half -> server.prepare("TS.ADD raw " + (2 * half) + " 100"));
        List.of("TS.CREATE raw:rule", "TS.CREATERULE raw raw:rule AGGREGATION " + aggregator + " 100", "TS.ADD raw 111 1")
                .forEach(server::prepare);
        assertThat(server.ask("TS.ADD raw 106 0").text()).contains(REFUSAL);
        assertThat(server.ask("TS.ADD raw 111 2").text()).isEqualTo("111");
        assertThat(aggregate(server)).isEqualTo(aggregator.equals("var.p") ? "0" : "2");
        server.prepare("TS.ADD raw 103 5");
        assertThat(server.ask("TS.ADD raw 110 0").text()).contains(REFUSAL);
    }

    @Test
    void aDeletionDoesNotRecomputeABucketWithExpiredSamples() {
        fill(server, "sum");
        assertThat(server.ask("TS.DEL raw 300 400").text()).isEqualTo("0");
        List.of("TS.ADD raw 199 1", "TS.ADD raw 200 1").forEach(server::prepare);
        assertThat(server.ask("TS.DEL raw 200 +").text()).contains("beyond the series retention");
        assertThat(aggregate(server)).isEqualTo("51");
        assertThatReplicaIsEqual();
    }

    @Test
    void theStreamOfAnOlderPrimaryGivesTheDataOfThatPrimary() {
        fill(replica, "sum");
        replica.prepare("TS.ADD raw 149 1 ON_DUPLICATE SUM");
        assertThat(aggregate(replica)).isEqualTo("12");
    }
}
