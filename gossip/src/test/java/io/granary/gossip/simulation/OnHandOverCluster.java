package io.granary.gossip.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.NodeView;
import io.granary.gossip.OperatorRequest;
import io.granary.slots.Slot;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;

/**
 * A simulated cluster with clients, whose source and target have two replicas each. It has the steps that histories of a hand-over share.
 */
abstract class OnHandOverCluster {

    /** With fewer shards, a second election would need the vote of the first winner. */
    static final int SHARDS = 6;

    static final long NODE_TIMEOUT_MS = 500;
    static final int MOVED = 0;
    static final int OF_SOURCE = 1;
    static final int OF_TARGET = Slot.COUNT / SHARDS;
    static final int OF_THIRD = 2 * Slot.COUNT / SHARDS;

    final Simulation simulation = new Simulation(1);
    SimulatedNode source;
    SimulatedNode target;
    SimulatedNode successor;
    SimulatedNode sibling;
    HandOverKeepsWrites promise;
    SlotMoves moves;
    SlotClients clients;

    @BeforeEach
    void startTheClusterAndItsClients() {
        // only the source and the target get a second replica
        simulation.start(2 * SHARDS + 2, NODE_TIMEOUT_MS);
        simulation.nodes().forEach(node -> node.replication().durable(true));
        simulation.formShards(SHARDS);
        source = simulation.node(1);
        target = simulation.node(2);
        SlotWrites writes = new SlotWrites();
        promise = new HandOverKeepsWrites(simulation, true, List.of(MOVED, OF_TARGET));
        simulation.add(promise);
        moves = new SlotMoves(simulation, writes);
        clients = new SlotClients(simulation, writes, promise, moves);
        clients.start();
        simulation.run(300);
    }

    /** The nodes that give a vote from now on. */
    Set<SimulatedNode> watchVoters() {
        Set<SimulatedNode> voters = new HashSet<>();
        simulation.onLog((node, text) -> {
            if (text.startsWith("Failover auth granted")) {
                voters.add(node);
            }
        });
        return voters;
    }

    void killUnheardAfterItHasWonTheSlot(SimulatedNode winner) {
        await(() -> winner.view().isMine(MOVED));
        isolate(winner);
        simulation.run(50);
        winner.kill(false);
        simulation.network().heal();
    }

    void assertThatTheOwnerOutlastsTheReturnOf(SimulatedNode winner, SimulatedNode owner) {
        awaitWrites(owner);
        simulation.run(NODE_TIMEOUT_MS);
        simulation.network().partition(List.of(winner), simulation.nodes().stream().filter(node -> node != owner).toList());
        winner.start();
        simulation.run(NODE_TIMEOUT_MS);
        simulation.network().heal();
        await(() -> sibling.id().equals(winner.view().myself().primary()));
        simulation.run(NODE_TIMEOUT_MS);
        assertThat(promise.lacks(owner, MOVED)).as("the lost writes").isEmpty();
        awaitWrites(owner);
    }

    /** The replica becomes a primary, and gets one slot of the target. */
    void beginNewShard(SimulatedNode replica, int slot) {
        simulation.ask(replica, new OperatorRequest.ReplicateNoOne());
        move(target, replica, List.of(slot));
    }

    void move(SimulatedNode from, SimulatedNode to, List<Integer> slots) {
        moves.begin(from, to, slots);
        await(() -> clients.isWritable(to, slots.getFirst()) && !moves.isBusy(from));
    }

    void pauseUnheardAfterItsElection(SimulatedNode ofSource) {
        await(() -> ofSource.view().isMine(OF_SOURCE));
        isolate(ofSource);
        simulation.run(50);
        ofSource.pause();
    }

    void moveUntilTheTargetClaims() {
        moves.begin(source, target, List.of(MOVED));
        await(() -> target.view().isMine(MOVED));
    }

    void beHeardOnlyBy(SimulatedNode sender, SimulatedNode hearer) {
        simulation.nodes().stream().filter(node -> node != hearer).forEach(node -> simulation.network().cut(sender, node));
    }

    void isolate(SimulatedNode one) {
        simulation.network().partition(List.of(one), simulation.nodes().stream().filter(node -> node != one).toList());
    }

    /** The replicas of the target stay paused. */
    void killTheTargetWhenOnlyOneNodeKnowsItsClaim(SimulatedNode hearer) {
        moveUntilTheTargetClaims();
        beHeardOnlyBy(target, hearer);
        replicasOf(target).forEach(SimulatedNode::pause);
        await(() -> knowsOwner(hearer, MOVED, target));
        target.kill(false);
    }

    /** The sibling stays paused. */
    void killTheTargetWhenOnlyItsSuccessorKnowsItsClaim() {
        successor = replicasOf(target).getFirst();
        sibling = replicasOf(target).getLast();
        moveUntilTheTargetClaims();
        beHeardOnlyBy(target, successor);
        simulation.network().partition(List.of(successor), promise.shardOf(source));
        simulation.network().partition(List.of(successor), List.of(sibling));
        sibling.pause();
        await(() -> knowsOwner(successor, MOVED, target));
        target.kill(false);
    }

    void killTheTargetWhenOnlyTheSiblingKnowsItsClaim() {
        successor = replicasOf(target).getFirst();
        sibling = replicasOf(target).getLast();
        moveUntilTheTargetClaims();
        cutOffFromAllButTheSibling(target);
        await(() -> knowsOwner(sibling, MOVED, target));
        target.kill(false);
        sibling.pause();
        await(() -> successor.view().isMine(OF_TARGET));
        assertThat(successor.view().isMine(MOVED)).isFalse();
    }

    void killBothSidesWhenOnlyTheSuccessorKnowsTheClaim() {
        successor = replicasOf(source).getFirst();
        sibling = replicasOf(source).getLast();
        killTheTargetWhenOnlyOneNodeKnowsItsClaim(successor);
        sibling.pause();
        source.kill(false);
        await(() -> knowsOwner(simulation.node(SHARDS), OF_SOURCE, successor));
        assertThat(successor.view().isMine(MOVED)).isFalse();
    }

    /** Waits until the node acknowledges writes to the moved slot. It must have all earlier ones. */
    void awaitWrites(SimulatedNode owner) {
        await(() -> clients.isWritable(owner, MOVED) && owner.holdsLease());
        assertThat(promise.lacks(owner, MOVED)).isEmpty();
    }

    void assertThatTheClusterSettles() {
        simulation.network().heal();
        simulation.nodes().stream().filter(node -> !node.isAlive()).forEach(SimulatedNode::start);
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

    void cutOffFromAllButTheSibling(SimulatedNode sender) {
        others(sender).forEach(node -> simulation.network().cut(sender, node));
    }

    /** All nodes but this one, the target and the sibling. */
    Stream<SimulatedNode> others(SimulatedNode one) {
        return simulation.nodes().stream().filter(node -> node != one && node != target && node != sibling);
    }

    /** The replicas with which the primary was formed. */
    List<SimulatedNode> replicasOf(SimulatedNode primary) {
        return List.of(simulation.node(primary.number() + SHARDS), simulation.node(primary.number() + 2 * SHARDS));
    }

    static boolean knowsOwner(SimulatedNode node, int slot, SimulatedNode owner) {
        return node.sees(owner).equals(node.view().owner(slot));
    }

    void await(BooleanSupplier condition) {
        assertThat(simulation.runUntil(condition, 10_000)).as("reached within ten seconds").isTrue();
    }
}
