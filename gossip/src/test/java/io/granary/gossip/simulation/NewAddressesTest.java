package io.granary.gossip.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.Fixtures;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Three shards with a write quorum restart at new addresses, as containers do. Nodes 1 to 3 are the primaries. */
final class NewAddressesTest {

    private static final long NODE_TIMEOUT_MS = 2000;

    private final Simulation simulation = new Simulation(1);

    @BeforeEach
    void form() {
        simulation.network().carryUnencoded();
        simulation.start(6, NODE_TIMEOUT_MS);
        for (SimulatedNode node : simulation.nodes()) {
            node.reconfigure(Fixtures.withReplicas(node.settings(), Fixtures.replicas(0, false, 1, false, 10_000, true, "")));
            node.replication().durable(true);
            node.replication().waitsForReplicas(new SimulatedQuorum(node, simulation));
        }
        simulation.formShards(3);
    }

    /** Stops all nodes, and starts these at new addresses. They regard each other as failing when this returns. */
    private void restartElsewhere(List<SimulatedNode> nodes) {
        simulation.nodes().forEach(node -> node.kill(true));
        nodes.forEach(SimulatedNode::move);
        nodes.forEach(SimulatedNode::start);
        simulation.run(2 * NODE_TIMEOUT_MS);
    }

    private static boolean knowEachOther(List<SimulatedNode> nodes) {
        return nodes.stream().allMatch(node -> nodes.stream()
                .allMatch(other -> node.sees(other).ip().equals(other.ip()) && node.sees(other).linked()));
    }

    private void await(BooleanSupplier condition) {
        assertThat(simulation.runUntil(condition, 5 * NODE_TIMEOUT_MS)).as("reached within five node timeouts").isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 4})
    void oneNodeMeetsAllOthers(int number) {
        restartElsewhere(simulation.nodes());
        SimulatedNode seed = simulation.node(number);
        simulation.nodes().stream().filter(node -> node != seed).forEach(node -> simulation.meet(seed, node));

        await(() -> knowEachOther(simulation.nodes()));
        simulation.awaitAgreement(10 * NODE_TIMEOUT_MS);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 4})
    void eachNodeMeetsOneSeed(int number) {
        restartElsewhere(simulation.nodes());
        SimulatedNode seed = simulation.node(number);
        simulation.nodes().stream().filter(node -> node != seed).forEach(node -> simulation.meet(node, seed));

        await(() -> knowEachOther(simulation.nodes()));
        simulation.awaitAgreement(10 * NODE_TIMEOUT_MS);
    }

    @Test
    void missingNodesDelayNoOtherAndJoinThroughAnyMember() {
        List<SimulatedNode> present = simulation.nodes().subList(1, 5);
        restartElsewhere(present);
        SimulatedNode seed = present.getLast();
        present.subList(0, 3).forEach(node -> simulation.meet(node, seed));
        await(() -> knowEachOther(present));

        for (SimulatedNode late : List.of(simulation.node(1), simulation.node(6))) {
            late.move();
            late.start();
            simulation.meet(late, present.getFirst());
        }
        await(() -> knowEachOther(simulation.nodes()));
        simulation.awaitAgreement(10 * NODE_TIMEOUT_MS);
    }

    /** One node misses the move of another, and keeps gossiping the old address. The new one is cut off for a while, too. */
    @Test
    void aStaleRumorReplacesNoAddress() {
        SimulatedNode moved = simulation.node(4);
        SimulatedNode informed = simulation.node(2);
        SimulatedNode stale = simulation.node(3);
        stale.reconfigure(Fixtures.withNodeTimeoutMs(stale.settings(), 30 * NODE_TIMEOUT_MS));
        simulation.network().partition(List.of(stale), List.of(moved));
        moved.kill(true);
        moved.move();
        moved.start();
        await(() -> knowEachOther(List.of(informed, moved)));

        simulation.network().reject(moved, List.of(informed));

        assertThat(simulation.runUntil(() -> !informed.sees(moved).ip().equals(moved.ip()), 4 * NODE_TIMEOUT_MS)).isFalse();
        assertThat(informed.sees(moved).isUnreachable()).isTrue();
        assertThat(stale.sees(moved).ip()).isNotEqualTo(moved.ip());
    }
}
