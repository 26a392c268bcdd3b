package io.granary.tools.sites;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;

/** The faults of two sites have their effects. Otherwise the tests that use them would prove nothing. */
@Tag("system")
class LineTest extends TwoSites {

    private static final int BYTES = 100_000;

    private void follow() {
        start(new Shape(2, 1), new Shape(1, 0), "--appendonly", "yes", "--appendfsync", "always");
        IntStream.range(0, 5).forEach(i -> eu.ask("SET", "key:" + i, i));
        granary("follow", eu.address(), us.address());
        assertThat(us.contents()).hasSize(5).isEqualTo(eu.contents());
    }

    @Simulated
    void theLineHasItsDelayAndItsBandwidth() {
        start(new Shape(1, 0), new Shape(1, 0));
        line.bytesPerSecond(BYTES / 2);
        assertThat(timeOfRequestFromUs("PING")).isBetween(Duration.ofMillis(160), Duration.ofMillis(400));
        assertThat(timeOfRequestFromUs("SET", "key", "x".repeat(BYTES))).isBetween(Duration.ofSeconds(2), Duration.ofSeconds(3));
        assertThat(line.bytesFrom(us)).isBetween((long) BYTES, BYTES + 100L);
    }

    private Duration timeOfRequestFromUs(Object... words) {
        long begunNanos = Simulation.nowNanos();
        us.office().run(() -> eu.ask(eu.servers().getFirst(), words));
        return Duration.ofNanos(Simulation.nowNanos() - begunNanos);
    }

    @Simulated
    void aCutHoldsChangesBackInItsDirectionAndAnEmptySiteHasNoKeys() {
        follow();
        // a primary sends its log only after the first acknowledgement has arrived
        eu.ask("SET", "key:0", "streams");
        soon(() -> assertThat(us.ask("GET", "key:0")).isEqualTo("streams"));
        line.cutFrom(us);
        eu.ask("SET", "key:0", "passes");
        soon(() -> assertThat(us.ask("GET", "key:0")).isEqualTo("passes"));
        line.cut();
        eu.ask("SET", "key:0", "waits");
        Pause.ms(Site.NODE_TIMEOUT_MS);
        assertThat(us.ask("GET", "key:0")).isEqualTo("passes");
        line.heal();
        eu.failOver(eu.replicasOf(eu.runner()).getFirst());
        us.losePower();
        us.start();
        soon(() -> assertThat(us.contents()).isEqualTo(eu.contents()));
        eu.returnEmpty();
        assertThat(eu.contents()).isEmpty();
    }
}
