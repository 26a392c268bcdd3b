package io.granary.gossip.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.Fixtures;
import io.granary.gossip.OperatorRequest;
import io.granary.slots.Slot;
import io.granary.slots.tier.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Slots move between nodes while random faults happen. No client gets a false acknowledgement ({@link HandOverKeepsWrites}). After the
 * faults, each slot has one owner with all its data, and no move is stuck.
 */
@Tag("seeded")
@Tag("system")
final class HandOverSimulationTest {

    private static final int SEEDS_OF_A_BUILD = 6;
    private static final int SEEDS_IN_SOAK = 360;

    static LongStream seeds() {
        return Seeds.ofSimulation(SEEDS_OF_A_BUILD, SEEDS_IN_SOAK);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void slotsMoveWholeOrNotAtAll(long seed) {
        Simulation simulation = new Simulation(seed);
        RandomGenerator random = simulation.random();
        int sources = 3 + random.nextInt(3);
        int primaries = simulation.playsManyPrimaries() ? Simulation.MANY_PRIMARIES : sources;
        int replicas = simulation.playsManyPrimaries() ? 1 : 1 + random.nextInt(2);
        boolean durable = random.nextBoolean();
        // spare replicas go to primaries that have none
        boolean migrates = seed % 5 == 0;
        long nodeTimeoutMs = 500L << random.nextInt(2);
        simulation.start(primaries * (1 + replicas), nodeTimeoutMs);
        for (SimulatedNode node : simulation.nodes()) {
            node.clockRate(0.99 + random.nextDouble(0.02));
            node.replication().durable(durable);
            node.reconfigure(Fixtures.withReplicas(node.settings(), Fixtures.replicas(10, false, 1, migrates, 10_000)));
        }
        simulation.formShards(primaries);
        Voting.begin(simulation);
        List<Integer> slots = new ArrayList<>();
        for (int i = 0; i < sources; i++) {
            slots.add(Slot.COUNT * i / primaries);
            slots.add(Slot.COUNT * i / primaries + 1);
        }
        SlotWrites writes = new SlotWrites();
        HandOverKeepsWrites promise = new HandOverKeepsWrites(simulation, durable, slots);
        simulation.add(promise);
        SlotMoves moves = new SlotMoves(simulation, writes);
        SlotClients clients = new SlotClients(simulation, writes, promise, moves);
        clients.start();
        moves.sweep();
        FailoverChaos chaos = new FailoverChaos(simulation, nodeTimeoutMs);
        moves.onStep(node -> {
            if (random.nextInt(40) == 0) {
                chaos.befallSoon(node);
            } else if (durable && random.nextInt(60) == 0) {
                chaos.blackOutSoon(node);
            }
        });
        int steps = 10 + random.nextInt(30);
        for (int i = 0; i < steps; i++) {
            for (int moved = random.nextInt(4); moved > 0; moved--) {
                move(simulation, moves, slots);
            }
            if (random.nextBoolean()) {
                chaos.step();
            } else {
                simulation.run(random.nextLong(500));
            }
        }
        moves.onStep(_ -> { });
        chaos.mend();
        boolean quiet = simulation.runUntil(() -> simulation.nodes().stream().noneMatch(moves::isBusy), 120_000);
        assertThat(quiet).as("seed " + seed + ": no move is stuck").isTrue();
        if (!durable && !simulation.runUntilAgreed(30_000)) {
            adopt(simulation, slots);
        }
        simulation.awaitAgreement(90_000 + 10 * nodeTimeoutMs);
        clients.stop();
        boolean served = simulation.runUntil(() -> allServed(simulation, slots, clients), 10_000);
        assertThat(served).as("seed " + seed + ": every slot is served again").isTrue();
        for (int slot : slots) {
            SimulatedNode owner = simulation.nodes().stream()
                    .filter(node -> clients.isWritable(node, slot)).findFirst().orElseThrow();
            assertThat(promise.lacks(owner, slot))
                    .as("seed " + seed + ": what " + owner + " lacks of slot " + slot).isEmpty();
        }
    }

    /** Adds slots without an owner, as {@code fix} does: the source gave them away, and all nodes with their data died. */
    private static void adopt(Simulation simulation, List<Integer> slots) {
        for (int slot : slots) {
            simulation.nodes().stream()
                    .filter(node -> node.view().myself().isPrimary() && node.view().owner(slot) == null).findFirst()
                    .ifPresent(node -> simulation.ask(node, new OperatorRequest.AddSlots(new int[] {slot})));
        }
    }

    private static void move(Simulation simulation, SlotMoves moves, List<Integer> slots) {
        RandomGenerator random = simulation.random();
        int slot = slots.get(random.nextInt(slots.size()));
        List<Integer> both = slots.contains(slot + 1) && random.nextBoolean() ? List.of(slot, slot + 1) : List.of(slot);
        List<SimulatedNode> primaries = simulation.nodes().stream()
                .filter(node -> node.fate() == SimulatedNode.Fate.RUNNING && node.view().myself().isPrimary()).toList();
        if (!primaries.isEmpty()) {
            SimulatedNode target = primaries.get(random.nextInt(primaries.size()));
            primaries.stream().filter(node -> node.view().isMine(slot)).forEach(source -> moves.begin(source, target, both));
        }
    }

    private static boolean allServed(Simulation simulation, List<Integer> slots, SlotClients clients) {
        return slots.stream().allMatch(slot -> simulation.nodes().stream()
                .filter(node -> clients.isWritable(node, slot) && node.holdsLease()).count() == 1);
    }
}
