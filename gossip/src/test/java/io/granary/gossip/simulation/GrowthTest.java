package io.granary.gossip.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.HandOvers;
import io.granary.gossip.OperatorRequest;
import io.granary.slots.SlotSet;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A cluster grows from 50 to 100 shards at once, on slow disks. No step gets a refusal after which the slots would be copied again. */
@Tag("soak")
final class GrowthTest {

    private static final int SHARDS = 50;
    private static final long SAVE_MS_MAX = 1000;
    /** The default of {@code repl-timeout}, after which a real node gives up. */
    private static final long LIMIT_MS = 60_000;

    private final Simulation simulation = new Simulation(1);
    private int moved;
    private int repeated;

    @Test
    void eachMoveSucceedsWithItsFirstCopy() {
        simulation.network().carryUnencoded();
        simulation.start(2 * SHARDS, 15_000);
        // the sources have the greater epochs, so all targets need another one at the same time
        simulation.nodes().forEach(node -> simulation.ask(node, new OperatorRequest.SetConfigEpoch(2L * SHARDS + 1 - node.number())));
        simulation.giveSlots(SHARDS);
        simulation.meetAll();
        simulation.awaitAgreement(LIMIT_MS);
        simulation.nodes().forEach(node -> node.disk().latency(SAVE_MS_MAX));

        long beganMs = simulation.elapsedMs();
        for (int i = 1; i <= SHARDS; i++) {
            new Move(simulation.node(i), simulation.node(SHARDS + i)).begin();
        }
        simulation.runUntil(() -> moved == SHARDS, LIMIT_MS);

        System.out.printf("%d moves in %d ms, with %d repeated steps%n", moved, simulation.elapsedMs() - beganMs, repeated);
        assertThat(moved).isEqualTo(SHARDS);
        assertThat(repeated).as("the steps with a late majority").isPositive();
        assertThat(simulation.nodes()).allMatch(node -> !node.view().ownedBy(node.view().myself()).isEmpty());
    }

    /** The steps of real nodes for half of the source's slots, without the data. */
    private final class Move {

        private final SimulatedNode source;
        private final SimulatedNode target;
        private final String job;
        private final SlotSet slots;

        Move(SimulatedNode source, SimulatedNode target) {
            this.source = source;
            this.target = target;
            job = source.id().hex();
            SlotSet owned = source.view().ownedBy(source.view().myself());
            slots = owned.filter(slot -> slot < owned.next(0) + owned.size() / 2);
        }

        void begin() {
            prepare(announced -> ask(source, new OperatorRequest.AnnounceGrant(announced), _ -> prepare(this::grant)));
        }

        private void prepare(Consumer<OperatorRequest.GrantSlots> next) {
            ask(target, new OperatorRequest.PrepareClaim(job, slots, source.id()),
                    epoch -> next.accept(new OperatorRequest.GrantSlots(job, slots, target.id(), Long.parseLong(epoch))));
        }

        private void grant(OperatorRequest.GrantSlots grant) {
            OperatorRequest claim = new OperatorRequest.ClaimSlots(job, slots, source.id(), source.view().myself().configEpoch(),
                    grant.epoch());
            ask(source, grant, _ -> ask(target, claim, _ -> ask(source, new OperatorRequest.EndGrant(job), _ -> moved++)));
        }
    }

    private void ask(SimulatedNode node, OperatorRequest step, Consumer<String> next) {
        simulation.timeline().in(20, () -> node.ask(step, answer -> {
            if (answer.error() == null) {
                next.accept(answer.text());
            } else {
                assertThat(answer.error()).as("%s", step).endsWith(HandOvers.NO_MAJORITY);
                repeated++;
                ask(node, step, next);
            }
        }));
    }
}
