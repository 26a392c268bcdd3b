package io.granary.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("system")
class ChaosTest {

    private static final int FAULTS = 3;

    private static List<String> faults(long seed) {
        try (TestCluster cluster = TestCluster.start(3, 1)) {
            Chaos chaos = cluster.seed(seed).chaos(TestCluster.TIMEOUT);
            TestCluster.await(() -> chaos.faults().size() >= FAULTS, "too few faults have happened");
            chaos.close();
            cluster.awaitOk();
            return chaos.faults().subList(0, FAULTS);
        }
    }

    @Test
    void theSameSeedGivesTheSameFaultsInTheSameOrder() {
        assertThat(faults(7)).isEqualTo(faults(7));
    }
}
