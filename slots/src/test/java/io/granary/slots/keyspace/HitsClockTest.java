package io.granary.slots.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class HitsClockTest {

    /** Two seconds before the 24 bits wrap around. */
    private static final long NOW_MS = ((107L << 24) - 2) * 1000;
    private static final int DAY_SECONDS = 86_400;

    @Test
    void theAccessesOfOneSecondAreOneUse() {
        int clock = AccessClock.lru(NOW_MS);
        for (int ms = 0; ms < 6000; ms += 250) {
            clock = HitsClock.accessed(clock, AccessClock.lru(NOW_MS + ms));

            assertThat(HitsClock.uses(clock, NOW_MS + ms)).isEqualTo(Math.min(ms / 1000, HitsClock.USES_MAX));
            assertThat(HitsClock.idleSeconds(clock, NOW_MS + ms)).isZero();
        }
    }

    @ParameterizedTest
    @CsvSource({"0, 120, 0, 120", "1, 24, 1, 24", "3, 24, 3, 24", "3, 30, 2, 5", "3, 190, 0, 117"})
    void anIdleKeyLosesAUseEvery24Days(int uses, long days, int usesLeft, int idleDays) {
        int clock = HitsClock.of(NOW_MS, 0, uses);
        long laterMs = NOW_MS + days * DAY_SECONDS * 1000;

        assertThat(HitsClock.uses(clock, laterMs)).isEqualTo(usesLeft);
        assertThat(HitsClock.idleSeconds(clock, laterMs) / DAY_SECONDS).isEqualTo(idleDays);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, HitsClock.USES_MAX})
    void anAccessInTheNearFutureIsCurrent(int uses) {
        int clock = HitsClock.of(NOW_MS + 600_000, 0, uses);

        assertThat(HitsClock.uses(clock, NOW_MS)).isEqualTo(uses);
        assertThat(HitsClock.idleSeconds(clock, NOW_MS)).isZero();
    }

    @ParameterizedTest
    @CsvSource({"-1, -1, 0, 0", "70, 7, 70, 2", "70, 255, 70, 3", "3000000, 8, 3000000, 0", "9223372036854775807, 8, 8388608, 0"})
    void restoredFiguresDoNotWrapAround(long idleSeconds, int frequency, int idleAfter, int uses) {
        int clock = EvictionPolicy.ALLKEYS_HITS.restoredClock(NOW_MS, idleSeconds, frequency);

        assertThat(HitsClock.uses(clock, NOW_MS)).isEqualTo(uses);
        assertThat(HitsClock.idleSeconds(clock, NOW_MS)).isEqualTo(idleAfter);
    }
}
