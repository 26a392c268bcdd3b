package io.granary.gossip.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.NodeFlag;
import io.granary.slots.tier.Seeds;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A node gets so little of the processor that its answers take longer than the node timeout. Its host still accepts connections. */
@Tag("seeded")
@Tag("system")
final class OverloadTest {

    private static final long NODE_TIMEOUT_MS = 1000;
    private static final int PEERS = 5;
    private static final int OVERLOAD_S = 60;

    static LongStream seeds() {
        return Seeds.ofSimulation(4);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void peersRarelyConnectAnewAndTheClusterHealsAfterwards(long seed) {
        Simulation simulation = new Simulation(seed);
        simulation.start(1 + PEERS, NODE_TIMEOUT_MS);
        simulation.formShards(3);
        Voting.begin(simulation, simulation.nodes().subList(2, 5));
        SimulatedNode slow = simulation.node(1 + simulation.random().nextInt(1 + PEERS));
        slow.kill(false);
        simulation.run(2 * NODE_TIMEOUT_MS);
        slow.start();
        slow.pause();
        for (int second = 0; second < OVERLOAD_S; second++) {
            simulation.run(1000);
            slow.handleOneInput();
        }
        assertThat(simulation.nodes())
                .allMatch(node -> node == slow || node.sees(slow).is(NodeFlag.FAIL) || node.sees(slow).is(NodeFlag.PFAIL));
        // one connection in each node timeout would be 60 for each peer
        assertThat(slow.accepted()).isLessThanOrEqualTo(8 * PEERS);
        slow.resume();
        simulation.awaitAgreement(3 * NODE_TIMEOUT_MS);
    }
}
