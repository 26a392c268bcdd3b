package io.granary.node.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The precision of the latency histogram. */
class LatencyHistogramTest {

    private final LatencyHistogram histogram = new LatencyHistogram();

    /** Redis uses an HdrHistogram with two significant digits. It returns the upper bound of the bucket. */
    @ParameterizedTest
    @CsvSource({"1, 0.001", "127, 0.127", "255, 0.255", "257, 0.257", "1000, 1.003", "2000, 2.007", "33000000, 33030.143"})
    void aDurationIsRoundedUpAsInRedis(long nanos, double micros) {
        histogram.record(nanos);

        assertThat(histogram.microsAt(50, histogram.count())).isEqualTo(micros);
    }

    @ParameterizedTest
    @ValueSource(doubles = {0.1, 25, 50, 90, 99, 99.9, 100})
    @Tag("seeded")
    void aPercentileIsExactToOnePercent(double percentile) {
        long seed = Long.getLong("granary.seed", 1);
        Random random = new Random(seed);
        long[] durations = new long[10_000];
        for (int i = 0; i < durations.length; i++) {
            durations[i] = (long) Math.exp(random.nextDouble() * Math.log(1e10));
            histogram.record(durations[i]);
        }
        Arrays.sort(durations);
        double exact = durations[(int) Math.round(durations.length * percentile / 100) - 1] / 1000.0;

        assertThat(histogram.microsAt(percentile, histogram.count())).as("seed %d", seed)
                .isCloseTo(exact, within(exact / 100 + 0.001));
    }

    @Test
    void aSumHasTheDurationsOfAllParts() {
        histogram.record(5_000);
        LatencyHistogram sum = new LatencyHistogram();
        sum.add(histogram);
        histogram.record(70_000_000);

        sum.add(histogram);

        assertThat(sum.count()).isEqualTo(3);
        assertThat(sum.microsAt(100, sum.count())).isCloseTo(70_000, within(700.0));
        assertThat(sum.buckets()).extracting(LatencyHistogram.Bucket::calls).containsExactly(2L, 3L);
    }

    @Test
    void aBucketHoldsAllCallsUpToItsEnd() {
        for (long nanos : new long[] {100, 1_024, 1_100, 40_000, 5_000_000_000L}) {
            histogram.record(nanos);
        }

        assertThat(histogram.buckets()).extracting(LatencyHistogram.Bucket::calls).containsExactly(2L, 3L, 4L, 5L);
        assertThat(histogram.buckets()).extracting(LatencyHistogram.Bucket::micros).containsExactly(1L, 2L, 66L, 8_657_043L);
    }
}
