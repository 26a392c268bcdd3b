package io.granary.gossip.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.OperatorRequest;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A node that counts the answers of a majority knows the owners that this majority knows, in a cluster of any size. */
final class KnownOwnersTest extends OnQuorumCluster {
    private static final int MANY = Simulation.MANY_PRIMARIES;

    @Test
    @Tag("system")
    void theSuccessorOfOneOfManyVotersKnowsAMoveThatWasHiddenFromIt() {
        start(MANY);
        separate(List.of(replica), nodes(2, 3));
        int slot = moveOne(node(2), node(3));
        simulation.run(NODE_TIMEOUT_MS);
        primary.kill(false);

        await(() -> leads(replica));
        assertThat(replica.view().owner(slot).id()).isEqualTo(node(3).id());
    }

    @Test
    @Tag("soak")
    void oneOfManyPrimariesExcludesItsReplica() {
        start(MANY);
        excludeTheReplica();
        primary.kill(true);
        simulation.network().heal();

        assertThatTheReplicaIsNotElected();
    }

    @Test
    @Tag("system")
    void oneOfManyPrimariesHasNoLeaseFromAMajorityOfFormerVoters() {
        start(MANY);
        for (int i = 0; i < 3; i++) {
            moveOne(node(MANY), joinUnheard());
        }
        cutOff(nodes(1, MANY / 2 + 1));

        assertThatOnlyTheSuccessorHasALease();
    }

    /** Two of the four nodes that pledge do not know that they have no vote any more. The third one does. */
    @Test
    void aPrimaryHasNoLeaseFromVotersThatHaveGivenTheirLastSlotsAway() {
        start(7);
        separate(List.of(primary), List.of(node(7)));
        giveAllSlotsWithoutAnAnswer(node(2), node(7));
        giveAllSlotsWithoutAnAnswer(node(3), node(7));
        cutOff(nodes(1, 4));

        assertThatOnlyTheSuccessorHasALease();
    }

    @Test
    void anExclusionOutlastsTheVotersThatHaveConfirmedIt() {
        assertThatAnExclusionOutlasts(voter -> move(voter, node(4), slotsOf(voter)));
    }

    @Test
    void anExclusionOutlastsVotersWhoseLastSlotsMoveKeyByKey() {
        assertThatAnExclusionOutlasts(voter -> {
            List<Integer> slots = slotsOf(voter);
            move(voter, node(4), slots.subList(1, slots.size()));
            simulation.ask(node(4), new OperatorRequest.SetSlotImporting(slots.getFirst(), voter.id().hex()));
            simulation.ask(node(4), new OperatorRequest.SetSlotNode(slots.getFirst(), node(4).id().hex(), false));
        });
    }

    /** The three nodes that confirm are a majority of the five former voters. Two of them remain, which is no majority of four. */
    @Test
    void aVoterLeavesOnlyWhenMostRemainingVotersHaveStoredWhatItKnows() {
        start(5);
        SimulatedNode target = node(3);
        List<Integer> slots = slotsOf(node(2));
        moves.begin(node(2), target, slots);
        await(() -> target.view().isMine(slots.getFirst()));
        separate(List.of(target), nodes(4, 5));
        assertThat(simulation.runUntil(() -> HandOverKeepsWrites.serves(target, slots.getFirst()), NODE_TIMEOUT_MS)).isFalse();

        simulation.network().heal();
        await(() -> HandOverKeepsWrites.serves(target, slots.getFirst()));
    }

    private void assertThatAnExclusionOutlasts(Consumer<SimulatedNode> departure) {
        start(5);
        separate(List.of(primary), nodes(4, 5));
        excludeTheReplica();
        primary.kill(true);
        for (SimulatedNode voter : nodes(2, 3)) {
            departure.accept(voter);
            voter.kill(true);
        }
        simulation.network().heal();

        assertThat(node(5).sees(primary).configEpoch()).isEqualTo(primary.view().myself().configEpoch());
        assertThatTheReplicaIsNotElected();
    }

    private void giveAllSlotsWithoutAnAnswer(SimulatedNode source, SimulatedNode target) {
        List<Integer> slots = slotsOf(source);
        moves.begin(source, target, slots);
        await(() -> target.view().isMine(slots.getFirst()));
        separate(List.of(source), nodes(2, simulation.nodes().size()));
        await(() -> HandOverKeepsWrites.serves(target, slots.getFirst()));
    }

    private void assertThatOnlyTheSuccessorHasALease() {
        await(() -> leads(replica));
        assertThat(simulation.runUntil(primary::holdsLease, NODE_TIMEOUT_MS)).as("the replaced primary has a lease").isFalse();
    }
}
