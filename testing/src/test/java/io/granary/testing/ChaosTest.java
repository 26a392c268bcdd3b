package io.granary.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("system")
class ChaosTest {

    private static List<String> faults(long seed) {
        try (TestCluster cluster = TestCluster.start(3, 1); Chaos chaos = cluster.seed(seed).chaos(Duration.ofSeconds(4))) {
            chaos.await();
            cluster.awaitOk();
            return chaos.faults();
        }
    }

    @Test
    void theSameSeedGivesTheSameFaultsInTheSameOrder() {
        List<String> first = faults(7);
        List<String> second = faults(7);
        int both = Math.min(first.size(), second.size());

        assertThat(both).isPositive();
        assertThat(first.subList(0, both)).isEqualTo(second.subList(0, both));
    }
}
