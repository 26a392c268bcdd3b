package io.granary.gossip.simulation;

import static io.granary.gossip.simulation.OnQuorumCluster.list;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.OperatorRequest;
import io.granary.gossip.VoterList;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The groups n1, n2 and n3, n4 each name their own voters, and an operator introduces them to each other. */
@Tag("system")
final class MeetingGroupsTest {

    private static final long NODE_TIMEOUT_MS = 1000;

    private final Simulation simulation = new Simulation(1);

    @BeforeEach
    void formGroups() {
        // it regards all nodes as one cluster
        simulation.remove(OneListPerVersion.class);
        simulation.network().carryUnencoded();
        simulation.start(4, NODE_TIMEOUT_MS);
        simulation.meet(simulation.node(1), simulation.node(2));
        simulation.meet(simulation.node(3), simulation.node(4));
        simulation.run(NODE_TIMEOUT_MS);
        simulation.node(1).ask(Voting.request(simulation.nodes().subList(0, 2), false), _ -> { });
        simulation.node(3).ask(Voting.request(simulation.nodes().subList(2, 4), false), _ -> { });
    }

    static IntStream moments() {
        return IntStream.range(0, 40).map(step -> 4 * step);
    }

    @ParameterizedTest
    @MethodSource("moments")
    void theyGetOneListOrStayApart(int afterMs) {
        simulation.run(afterMs);
        beginToMeet(2, 4);
        assertThat(simulation.runUntil(this::hasTwoListsInOneVersion, 4 * NODE_TIMEOUT_MS)).isFalse();
        for (SimulatedNode node : simulation.nodes()) {
            VoterList own = list(node);
            assertThat(own.version()).isEqualTo(2);
            assertThat(simulation.nodes()).filteredOn(other -> node.view().node(other.id()) != null)
                    .extracting(OnQuorumCluster::list).containsOnly(own);
        }
    }

    @Test
    void theyIgnoreEachOtherIfANewNodeJoinsBoth() {
        simulation.run(NODE_TIMEOUT_MS);
        List<String> log = new ArrayList<>();
        simulation.onLog((_, text) -> log.add(text));
        simulation.start(1, NODE_TIMEOUT_MS);
        beginToMeet(5, 2);
        beginToMeet(5, 4);
        simulation.run(6 * NODE_TIMEOUT_MS);
        for (SimulatedNode node : simulation.nodes()) {
            assertThat(simulation.nodes()).filteredOn(other -> node.view().reaches(other.id()))
                    .extracting(OnQuorumCluster::list).containsOnly(list(node));
        }
        assertThat(log).anyMatch(line -> line.contains("has other voters in the same version"));
    }

    private void beginToMeet(int one, int other) {
        SimulatedNode met = simulation.node(other);
        simulation.node(one).ask(new OperatorRequest.Meet(met.ip(), met.port(), met.busPort()), _ -> { });
    }

    private boolean hasTwoListsInOneVersion() {
        return simulation.nodes().stream().anyMatch(node -> simulation.nodes().stream().anyMatch(other ->
                node.view().node(other.id()) != null && list(node).version() == list(other).version() && !list(node).equals(list(other))));
    }
}
