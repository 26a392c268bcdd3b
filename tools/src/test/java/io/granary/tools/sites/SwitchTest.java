package io.granary.tools.sites;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import java.time.Duration;
import java.util.stream.IntStream;

/** A planned switch without faults. */
class SwitchTest extends TwoSites {

    private void pair(Shape ofEu, Shape ofUs, String... directives) {
        start(ofEu, ofUs, directives);
        IntStream.range(0, 10).forEach(i -> eu.ask("SET", "key:" + i, i));
        granary("follow", eu.address(), us.address(), "--standby", "--timeout", "5");
        soon(() -> assertThat(us.contents()).isEqualTo(eu.contents()));
    }

    private long fullSyncs() {
        return eu.sum("stats", "sync_full") + us.sum("stats", "sync_full");
    }

    @Simulated
    void thereAndBackLosesNothingCopiesNothingAndPausesForLessThanASecond() {
        pair(new Shape(2, 1), new Shape(3, 0));
        long fullSyncs = fullSyncs();
        ListWriters writers = new ListWriters(eu, us);
        try (writers) {
            writers.awaitWritesAt(eu);
            granary("take-over", us.address());
            writers.awaitWritesAt(us);
            granary("take-over", eu.address());
            writers.awaitWritesAt(eu);
        }
        writers.verify(eu, 2);
        soon(() -> assertThat(us.contents()).isEqualTo(eu.contents()));
        assertThat(fullSyncs()).isEqualTo(fullSyncs);
        Simulation.note("writes have paused for " + writers.longestPause().toMillis() + " ms");
        assertThat(writers.longestPause()).isLessThan(Duration.ofSeconds(1));
    }
}
