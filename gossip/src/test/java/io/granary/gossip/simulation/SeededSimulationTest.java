package io.granary.gossip.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.tier.Seeds;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The invariants hold while random faults happen to a cluster, and the cluster recovers after the faults. */
@Tag("seeded")
final class SeededSimulationTest {

    private static final int SEEDS_OF_A_BUILD = 24;

    static LongStream seeds() {
        return Seeds.ofSimulation(SEEDS_OF_A_BUILD);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @Tag("system")
    void aClusterThatWasMistreatedHeals(long seed) {
        mistreat(seed);
    }

    @Test
    @Tag("system")
    void aSeedRepeatsItself() {
        Simulation one = mistreat(7);
        Simulation other = mistreat(7);
        assertThat(other.timeline().planned()).isEqualTo(one.timeline().planned());
        assertThat(other.network().bytes()).isEqualTo(one.network().bytes());
        assertThat(other.elapsedMs()).isEqualTo(one.elapsedMs());
    }

    private static Simulation mistreat(long seed) {
        Simulation simulation = new Simulation(seed);
        int size = 2 + simulation.random().nextInt(6);
        long nodeTimeoutMs = 500L << simulation.random().nextInt(4);
        simulation.start(size, nodeTimeoutMs);
        simulation.form();
        simulation.awaitAgreement(60_000);
        Voting.begin(simulation);
        boolean carefulOperators = simulation.random().nextBoolean();
        Chaos chaos = new Chaos(simulation, nodeTimeoutMs, carefulOperators);
        chaos.badWires();
        int steps = 10 + simulation.random().nextInt(30);
        for (int i = 0; i < steps; i++) {
            chaos.step();
        }
        chaos.mend();
        simulation.awaitAgreement(60_000 + 10 * nodeTimeoutMs);
        return simulation;
    }
}
