package io.granary.gossip.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeView;
import io.granary.slots.Slot;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The target of a hand-over dies when only one of its two replicas has heard its claim. The other replica is elected without the slot. If
 * the first one were then elected for that slot, the two would contest each other for ever.
 */
@Tag("system")
final class OnePrimaryPerShardTest {

    /** With fewer shards, a second election would need the vote of the first winner. */
    private static final int SHARDS = 5;

    private static final long NODE_TIMEOUT_MS = 500;
    private static final int MOVED = 0;
    private static final int OF_TARGET = Slot.COUNT / SHARDS;

    private final Simulation simulation = new Simulation(1);
    private SimulatedNode source;
    private SimulatedNode target;
    private SimulatedNode successor;
    private SimulatedNode sibling;
    private HandOverKeepsWrites promise;
    private SlotClients clients;

    @BeforeEach
    void killTheTargetWhenOnlyTheSiblingKnowsItsClaim() {
        simulation.start(3 * SHARDS, NODE_TIMEOUT_MS);
        simulation.nodes().forEach(node -> node.replication().durable(true));
        simulation.formShards(SHARDS);
        source = simulation.node(1);
        target = simulation.node(2);
        successor = simulation.node(2 + SHARDS);
        sibling = simulation.node(2 + 2 * SHARDS);
        SlotWrites writes = new SlotWrites();
        promise = new HandOverKeepsWrites(simulation, true, List.of(MOVED, OF_TARGET));
        simulation.add(promise);
        SlotMoves moves = new SlotMoves(simulation, writes);
        clients = new SlotClients(simulation, writes, promise, moves);
        clients.start();
        simulation.run(300);

        moves.begin(source, target, List.of(MOVED));
        await(() -> target.view().isMine(MOVED));
        cutOffFromAllButTheSibling(target);
        await(() -> knowsOwner(sibling, MOVED, target));
        target.kill(false);
        sibling.pause();
        await(() -> successor.view().isMine(OF_TARGET));
        assertThat(successor.view().isMine(MOVED)).isFalse();
    }

    @Test
    void theSiblingFollowsASuccessorThatCountsAsFailed() {
        await(() -> others(successor).allMatch(node -> knowsOwner(node, OF_TARGET, successor)));
        simulation.run(50);
        successor.pause();
        await(() -> others(successor).allMatch(node -> node.sees(successor).is(NodeFlag.FAIL)));
        sibling.resume();
        simulation.run(6 * NODE_TIMEOUT_MS);
        successor.resume();

        assertThatTheClusterSettles();
    }

    @Test
    void theSiblingFollowsASuccessorThatNoVoterHasHeardOf() {
        cutOffFromAllButTheSibling(successor);
        simulation.run(50);
        sibling.resume();
        simulation.run(6 * NODE_TIMEOUT_MS);
        assertThat(knowsOwner(source, OF_TARGET, successor)).isFalse();

        assertThatTheClusterSettles();
    }

    private void assertThatTheClusterSettles() {
        simulation.network().heal();
        target.start();
        simulation.run(10_000);
        long epoch = source.view().currentEpoch();
        simulation.run(3000);
        assertThat(source.view().currentEpoch()).as("the current epoch, long after the faults").isEqualTo(epoch);
        assertThat(simulation.disagreement()).isNull();
        assertThat(source.view().nodes()).filteredOn(NodeView::isPrimary).hasSize(SHARDS);
        for (int slot : promise.slots()) {
            assertThat(simulation.nodes()).filteredOn(node -> clients.isWritable(node, slot) && node.holdsLease())
                    .singleElement().satisfies(owner -> assertThat(promise.lacks(owner, slot)).isEmpty());
        }
    }

    private void cutOffFromAllButTheSibling(SimulatedNode sender) {
        others(sender).forEach(node -> simulation.network().cut(sender, node));
    }

    /** All nodes but this one, the target and the sibling. */
    private Stream<SimulatedNode> others(SimulatedNode one) {
        return simulation.nodes().stream().filter(node -> node != one && node != target && node != sibling);
    }

    private static boolean knowsOwner(SimulatedNode node, int slot, SimulatedNode owner) {
        return node.sees(owner).equals(node.view().owner(slot));
    }

    private void await(BooleanSupplier condition) {
        assertThat(simulation.runUntil(condition, 10_000)).as("reached within ten seconds").isTrue();
    }
}
