package io.granary.slots.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.BitSet;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("system")
class RandomRanksTest {

    private static final long SIZE = 3L * RandomRanks.DRAWN_MAX;

    /** The middle of many ranks is near the middle of all. */
    @ParameterizedTest
    @ValueSource(longs = {1, 1000, RandomRanks.DRAWN_MAX, RandomRanks.DRAWN_MAX + 1, SIZE - 1, SIZE})
    void ranksAreDifferentAndCoverAll(long count) {
        BitSet seen = new BitSet();
        long[] sum = {0};
        RandomRanks.forEach(new Random(1), SIZE, count, rank -> {
            seen.set((int) rank);
            sum[0] += rank;
        });
        assertThat(seen.cardinality()).isEqualTo((int) count);
        assertThat(seen.length()).isLessThanOrEqualTo((int) SIZE);
        if (count >= 1000) {
            assertThat(sum[0] / (double) count / SIZE).isBetween(0.45, 0.55);
        }
    }
}
