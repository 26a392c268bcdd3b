package io.granary.node.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CommandDurationsTest {

    private final CommandDurations durations = new CommandDurations(2);

    private LatencyHistogram of(int command) {
        LatencyHistogram sum = new LatencyHistogram();
        durations.addTo(sum, command);
        return sum;
    }

    @Test
    void aReaderSeesEachDurationAtOnce() {
        for (int calls = 1; calls < 3 * CommandDurations.NOTES; calls++) {
            durations.note(1, 200);
            assertThat(of(1).count()).isEqualTo(calls);
        }
        assertThat(of(1).microsAt(100, of(1).count())).isEqualTo(0.2);
        assertThat(of(0).count()).isZero();
    }

    @Test
    void aResetAlsoDropsTheDurationsThatAreOnlyNoted() {
        for (int i = 0; i <= CommandDurations.NOTES; i++) {
            durations.note(0, 200);
        }
        durations.clear();
        durations.note(0, 100);
        assertThat(of(0).count()).isOne();
    }

    @Test
    void aConcurrentReaderNeitherLosesNorRepeatsADuration() {
        int calls = 1_000_000;
        Thread loop = Thread.ofPlatform().start(() -> {
            for (int i = 0; i < calls; i++) {
                durations.note(0, 100);
            }
        });
        while (loop.isAlive()) {
            assertThat(of(0).count()).isLessThanOrEqualTo(of(0).count());
        }
        assertThat(of(0).count()).isEqualTo(calls);
    }
}
