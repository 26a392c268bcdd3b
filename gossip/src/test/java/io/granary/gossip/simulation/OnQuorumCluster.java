package io.granary.gossip.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.Fixtures;
import io.granary.gossip.VoterList;
import io.granary.slots.Slot;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A simulated cluster with a write quorum and the exclusion. Only its first shard has a replica and clients. */
abstract class OnQuorumCluster {
    static final long NODE_TIMEOUT_MS = 1000;

    final Simulation simulation = new Simulation(1);
    SimulatedNode primary;
    SimulatedNode replica;
    NoAcknowledgedWriteLost promise;
    SlotMoves moves;

    void start(int shards) {
        start(shards, 1);
    }

    /** More than one replica is only for a single shard. */
    void start(int shards, int replicas) {
        simulation.network().carryUnencoded();
        startNodes(shards + replicas);
        simulation.formShards(shards);
        primary = node(1);
        replica = node(shards + 1);
        moves = new SlotMoves(simulation, new SlotWrites());
        promise =
                new NoAcknowledgedWriteLost(Stream.concat(Stream.of(primary), nodes(shards + 1, shards + replicas).stream()).toList(), 1);
        promise.always();
        simulation.add(promise);
        new Clients(simulation, promise).start();
        await(() -> replica.replication().counts());
        awaitWrite();
    }

    private void startNodes(int count) {
        simulation.start(count, NODE_TIMEOUT_MS);
        for (SimulatedNode node : simulation.nodes().reversed().subList(0, count)) {
            node.reconfigure(Fixtures.withReplicas(node.settings(), Fixtures.replicas(0, false, 1, false, 10_000, true, "")));
            node.replication().durable(true);
            node.replication().waitsForReplicas(new SimulatedQuorum(node, simulation).excludingAfter(NODE_TIMEOUT_MS * 3 / 4));
        }
    }

    SimulatedNode joinWitness() {
        SimulatedNode joined = join();
        joined.reconfigure(Fixtures.asWitness(joined.settings()));
        await(() -> simulation.nodes().stream().allMatch(node -> node.view().voters().witnesses().contains(joined.id())));
        return joined;
    }

    SimulatedNode join() {
        startNodes(1);
        simulation.meet(primary, simulation.nodes().getLast());
        simulation.awaitAgreement(20_000);
        return simulation.nodes().getLast();
    }

    static VoterList list(SimulatedNode node) {
        return node.view().voters().list();
    }

    void assertNever(BooleanSupplier condition) {
        assertThat(simulation.runUntil(condition, 3 * NODE_TIMEOUT_MS)).as("reached").isFalse();
    }

    /** Starts a primary without slots, which the first primary cannot reach. */
    SimulatedNode joinUnheard() {
        startNodes(1);
        SimulatedNode joined = simulation.nodes().getLast();
        separate(List.of(primary), List.of(joined));
        simulation.meet(node(2), joined);
        await(() -> joined.view().nodes().size() == simulation.nodes().size());
        simulation.run(NODE_TIMEOUT_MS);
        return joined;
    }

    SimulatedNode node(int number) {
        return simulation.node(number);
    }

    List<SimulatedNode> nodes(int first, int last) {
        return List.copyOf(simulation.nodes().subList(first - 1, last));
    }

    void separate(List<SimulatedNode> here, List<SimulatedNode> there) {
        simulation.network().partition(here, there);
    }

    void cutOff(List<SimulatedNode> island) {
        separate(island, simulation.nodes().stream().filter(node -> !island.contains(node)).toList());
    }

    static List<Integer> slotsOf(SimulatedNode owner) {
        return IntStream.range(0, Slot.COUNT).filter(owner.view()::isMine).boxed().toList();
    }

    /** Moves the last slot of the source, and returns it. */
    int moveOne(SimulatedNode source, SimulatedNode target) {
        int slot = slotsOf(source).getLast();
        move(source, target, List.of(slot));
        return slot;
    }

    void move(SimulatedNode source, SimulatedNode target, List<Integer> slots) {
        moves.begin(source, target, slots);
        await(() -> HandOverKeepsWrites.serves(target, slots.getFirst()) && !moves.isBusy(source));
    }

    void excludeTheReplica() {
        cutOff(List.of(replica));
        simulation.run(NODE_TIMEOUT_MS);
        awaitWrite();
    }

    void assertThatTheReplicaIsNotElected() {
        assertThat(simulation.runUntil(() -> leads(replica), 8 * NODE_TIMEOUT_MS)).as("the replica leads").isFalse();
    }

    static boolean leads(SimulatedNode node) {
        return node.view().myself().isPrimary();
    }

    void awaitWrite() {
        long before = promise.acknowledged();
        await(() -> promise.acknowledged() > before);
    }

    void await(BooleanSupplier condition) {
        assertThat(simulation.runUntil(condition, 20_000)).as("reached within twenty seconds").isTrue();
    }
}
