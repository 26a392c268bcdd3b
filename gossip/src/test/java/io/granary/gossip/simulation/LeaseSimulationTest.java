package io.granary.gossip.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.tier.Seeds;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Random faults happen to a cluster with replicas. No client gets a false acknowledgement ({@link NoAcknowledgedWriteLost}). After the
 * faults, every slot is served again.
 */
@Tag("seeded")
final class LeaseSimulationTest {

    private static final int SEEDS_OF_A_BUILD = 8;
    private static final int SEEDS_IN_SOAK = 360;
    private static final int SEEDS_OF_MOVING_NODES = 6;
    private static final int SEEDS_AT_A_DISTANCE = 6;
    private static final long DISTANT_NODE_TIMEOUT_MS = 4000;

    static LongStream seeds() {
        return Seeds.ofSimulation(SEEDS_OF_A_BUILD, SEEDS_IN_SOAK);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @Tag("either")
    void clientsAreToldTheTruth(long seed) {
        mistreat(seed);
    }

    static LongStream seedsOfMovingNodes() {
        return Seeds.ofSimulation(SEEDS_OF_MOVING_NODES);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seedsOfMovingNodes")
    @Tag("either")
    void clientsAreToldTheTruthThoughNodesStartAtOtherAddresses(long seed) {
        mistreat(seed, true);
    }

    static LongStream seedsAtADistance() {
        return Seeds.ofSimulation(SEEDS_AT_A_DISTANCE, SEEDS_IN_SOAK);
    }

    /** The distances change during the faults, and remain after them. The longest round trip is 40 % of the node timeout. */
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seedsAtADistance")
    @Tag("system")
    void clientsAreToldTheTruthAtAnyDistance(long seed) {
        Simulation simulation = new Simulation(seed);
        RandomGenerator random = simulation.random();
        long roundTripMs = new long[] {300, 1000, DISTANT_NODE_TIMEOUT_MS * 2 / 5}[random.nextInt(3)];
        NoAcknowledgedWriteLost promise = form(simulation, () -> DISTANT_NODE_TIMEOUT_MS);
        FailoverChaos chaos = new FailoverChaos(simulation, DISTANT_NODE_TIMEOUT_MS);
        chaos.scatter(roundTripMs);
        for (int steps = 10 + random.nextInt(20); steps > 0; steps--) {
            if (random.nextInt(6) == 0) {
                chaos.scatter(random.nextBoolean() ? roundTripMs : 0);
            }
            chaos.step();
        }
        chaos.scatter(roundTripMs);
        mend(simulation, chaos, promise);
    }

    @Test
    @Tag("system")
    void aSeedRepeatsItself() {
        Simulation one = mistreat(7);
        Simulation other = mistreat(7);
        assertThat(other.timeline().planned()).isEqualTo(one.timeline().planned());
        assertThat(other.network().bytes()).isEqualTo(one.network().bytes());
    }

    private static Simulation mistreat(long seed) {
        return mistreat(seed, false);
    }

    private static Simulation mistreat(long seed, boolean moving) {
        Simulation simulation = new Simulation(seed);
        NoAcknowledgedWriteLost promise = form(simulation, () -> 500L << simulation.random().nextInt(3));
        FailoverChaos chaos = new FailoverChaos(simulation, nodeTimeoutMs(simulation));
        if (moving) {
            chaos.moveNodes();
        }
        chaos.badWires();
        int steps = 10 + simulation.random().nextInt(30);
        for (int i = 0; i < steps; i++) {
            chaos.step();
        }
        mend(simulation, chaos, promise);
        return simulation;
    }

    /** Forms a cluster, and starts its clients. */
    private static NoAcknowledgedWriteLost form(Simulation simulation, LongSupplier nodeTimeoutMs) {
        int primaries = Voting.shards(simulation, 3 + 2 * simulation.random().nextInt(2));
        int replicas = 1 + simulation.random().nextInt(2);
        simulation.start(primaries * (1 + replicas), nodeTimeoutMs.getAsLong());
        for (SimulatedNode node : simulation.nodes()) {
            node.clockRate(0.99 + simulation.random().nextDouble(0.02));
        }
        simulation.formShards(primaries);
        Voting.begin(simulation);
        NoAcknowledgedWriteLost promise = new NoAcknowledgedWriteLost(simulation.nodes(), primaries);
        simulation.add(promise);
        new Clients(simulation, promise).start();
        return promise;
    }

    private static long nodeTimeoutMs(Simulation simulation) {
        return simulation.node(1).settings().nodeTimeoutMs();
    }

    private static void mend(Simulation simulation, FailoverChaos chaos, NoAcknowledgedWriteLost promise) {
        chaos.mend();
        simulation.awaitAgreement(90_000 + 10 * nodeTimeoutMs(simulation));
        boolean served = simulation.runUntil(() -> allServed(simulation, promise), 10_000);
        assertThat(served).as("seed " + simulation.seed() + ": every slot is served again").isTrue();
    }

    private static boolean allServed(Simulation simulation, NoAcknowledgedWriteLost promise) {
        for (int shard = 0; shard < promise.shards(); shard++) {
            int slot = promise.slot(shard);
            boolean served = simulation.nodes().stream().anyMatch(node -> node.view().isMine(slot) && node.view().ok()
                    && node.holdsLease() && node.replication().isWritable());
            if (!served) {
                return false;
            }
        }
        return true;
    }
}
