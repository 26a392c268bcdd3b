package io.granary.gossip.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.tier.Seeds;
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
        int primaries = Voting.shards(simulation, 3 + 2 * simulation.random().nextInt(2));
        int replicas = 1 + simulation.random().nextInt(2);
        long nodeTimeoutMs = 500L << simulation.random().nextInt(3);
        simulation.start(primaries * (1 + replicas), nodeTimeoutMs);
        for (SimulatedNode node : simulation.nodes()) {
            node.clockRate(0.99 + simulation.random().nextDouble(0.02));
        }
        simulation.formShards(primaries);
        Voting.begin(simulation);
        NoAcknowledgedWriteLost promise = new NoAcknowledgedWriteLost(simulation.nodes(), primaries);
        simulation.add(promise);
        Clients clients = new Clients(simulation, promise);
        clients.start();
        FailoverChaos chaos = new FailoverChaos(simulation, nodeTimeoutMs);
        if (moving) {
            chaos.moveNodes();
        }
        chaos.badWires();
        int steps = 10 + simulation.random().nextInt(30);
        for (int i = 0; i < steps; i++) {
            chaos.step();
        }
        chaos.mend();
        simulation.awaitAgreement(90_000 + 10 * nodeTimeoutMs);
        boolean served = simulation.runUntil(() -> allServed(simulation, promise), 10_000);
        assertThat(served).as("seed " + seed + ": every slot is served again").isTrue();
        clients.stop();
        return simulation;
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
