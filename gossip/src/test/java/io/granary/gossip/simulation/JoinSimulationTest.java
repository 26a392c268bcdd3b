package io.granary.gossip.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.OperatorRequest;
import io.granary.slots.tier.Seeds;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Nodes join a cluster while machines stall, processes end and messages are lost. As a node that was started with seeds, each of them
 * meets the first node again as long as it knows no other. Afterwards every node knows every other.
 */
@Tag("seeded")
final class JoinSimulationTest {

    private static final int SEEDS_OF_A_BUILD = 4;
    private static final int SEEDS_IN_SOAK = 600;
    private static final int FOUNDERS = 3;
    private static final long ASK_MS = 200;
    private static final int MESSAGES_MAX = 5000;

    static LongStream seeds() {
        return Seeds.ofSimulation(SEEDS_OF_A_BUILD, SEEDS_IN_SOAK);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @Tag("either")
    void eachNodeThatJoinsIsKnownToAll(long seed) {
        Simulation simulation = new Simulation(seed);
        long nodeTimeoutMs = 500L << simulation.random().nextInt(3);
        simulation.start(FOUNDERS, nodeTimeoutMs);
        simulation.formInEpochs();
        simulation.awaitAgreement(60_000);
        Voting.begin(simulation);
        simulation.start(1 + simulation.random().nextInt(4), nodeTimeoutMs);
        simulation.nodes().stream().skip(FOUNDERS).forEach(node -> ask(simulation, node));
        Chaos chaos = new Chaos(simulation, nodeTimeoutMs, false);
        chaos.badWires();
        int steps = 1 + simulation.random().nextInt(15);
        for (int i = 0; i < steps; i++) {
            chaos.step();
        }
        chaos.mend();
        simulation.awaitAgreement(90_000 + 10 * nodeTimeoutMs);
    }

    @Test
    void aNodeJoinsAlthoughAllMembersCrashBeforeTheyHaveStoredIt() {
        Simulation simulation = new Simulation(1);
        simulation.start(FOUNDERS, 500);
        simulation.formInEpochs();
        simulation.awaitAgreement(60_000);
        simulation.run(1000);
        List<SimulatedNode> founders = List.copyOf(simulation.nodes());
        founders.forEach(node -> node.disk().full(true));
        simulation.start(1, 500);
        ask(simulation, simulation.nodes().getLast());
        simulation.run(3000);
        assertThat(founders).allMatch(node -> node.view().nodes().size() == FOUNDERS + 1);

        founders.forEach(node -> node.kill(false));
        founders.forEach(node -> node.disk().full(false));
        founders.forEach(SimulatedNode::start);
        simulation.awaitAgreement(10_000);
    }

    /** Each message of a node with the same epoch shows the collision again. It must not begin a question to all voters each time. */
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @Tag("either")
    void primariesWithEqualEpochsPartWithFewMessages(long seed) {
        Simulation simulation = new Simulation(seed);
        simulation.start(7, 2000);
        simulation.form();
        simulation.runUntil(() -> simulation.network().messages() > MESSAGES_MAX, 1000);
        assertThat(simulation.network().messages()).isLessThanOrEqualTo(MESSAGES_MAX);
        simulation.awaitAgreement(60_000);
    }

    /** Meets the first node while this one is alone, again and again. */
    private static void ask(Simulation simulation, SimulatedNode node) {
        simulation.timeline().in(ASK_MS, () -> {
            if (node.fate() == SimulatedNode.Fate.RUNNING && node.view().nodes().size() == 1) {
                SimulatedNode first = simulation.nodes().getFirst();
                node.ask(new OperatorRequest.Meet(first.ip(), first.port(), first.busPort()), _ -> { });
            }
            ask(simulation, node);
        });
    }
}
