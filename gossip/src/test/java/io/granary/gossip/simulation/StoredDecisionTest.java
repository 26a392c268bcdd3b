package io.granary.gossip.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.OperatorRequest;
import io.granary.gossip.Output;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A disk stores nothing more between a decision and its save. No client and no other node may rely on that decision. */
final class StoredDecisionTest extends OnQuorumCluster {

    private static final OperatorRequest FAILOVER = new OperatorRequest.Failover(OperatorRequest.FailoverKind.AGREED);

    /** After their first restart the voters wait for the successor, which might be their own replica. */
    @Test
    @Tag("system")
    void votersThatForgetTheSuccessorLoseNoWrite() {
        start(3);
        List<SimulatedNode> voters = nodes(2, 3);
        cutOff(List.of(primary));
        await(() -> leads(replica));
        voters.forEach(voter -> voter.disk().full(true));
        simulation.run(NODE_TIMEOUT_MS);
        replica.kill(true);
        for (int restart = 0; restart < 2; restart++) {
            voters.forEach(voter -> voter.kill(true));
            voters.forEach(voter -> voter.disk().full(false));
            simulation.network().heal();
            voters.forEach(SimulatedNode::start);
            simulation.run(5 * NODE_TIMEOUT_MS);
        }

        awaitWrite();
        replica.start();
        simulation.awaitAgreement(20_000);
    }

    @Test
    @Tag("system")
    void votersWithFullDisksGoOnPledgingToAPrimaryThatTheyHaveStored() {
        start(3);
        for (SimulatedNode voter : nodes(2, 3)) {
            voter.disk().full(true);
            assertThat(simulation.ask(voter, new OperatorRequest.SaveConfig()).error()).isNotNull();
        }

        assertThat(simulation.runUntil(() -> !primary.holdsLease(), 3 * NODE_TIMEOUT_MS)).isFalse();
    }

    @Test
    void aKilledPrimaryIsReplacedWithinHalfASecond() {
        start(3);
        primary.kill(false);
        long before = promise.acknowledged();

        assertThat(simulation.runUntil(() -> promise.acknowledged() > before, 500)).isTrue();
    }

    /** It needs no pledge, but would be a replica again after a crash. */
    @Test
    void theOnlyVoterHasNoLeaseBeforeItHasStoredItsElection() {
        start(1);
        replica.ask(FAILOVER, _ -> { });
        await(() -> leads(replica));
        replica.disk().full(true);

        assertThat(simulation.runUntil(replica::holdsLease, NODE_TIMEOUT_MS / 2)).isFalse();
        replica.disk().full(false);
        await(replica::holdsLease);
    }

    /** After a crash it would vote and pledge again, beside its successor. */
    @Test
    @Tag("system")
    void aReplacedPrimaryStaysContestedUntilItHasStoredItsNewRole() {
        start(3);
        replica.ask(FAILOVER, _ -> { });
        await(() -> leads(replica));
        primary.disk().full(true);
        simulation.run(2 * NODE_TIMEOUT_MS);

        assertThat(leads(primary)).isFalse();
        assertThat(node(2).disk().file().contested()).containsKey(primary.id());
        primary.disk().full(false);
        simulation.run(2 * NODE_TIMEOUT_MS);
        assertThat(node(2).disk().file().contested()).isEmpty();
    }

    @Test
    @Tag("system")
    void aGrantThatCannotBeStoredIsNotMade() {
        start(3);
        int slot = slotsOf(node(2)).getLast();
        moves.begin(node(2), node(3), List.of(slot));
        await(() -> node(2).view().handOvers().frozen().contains(slot));
        node(2).disk().full(true);

        assertThat(simulation.runUntil(() -> node(3).view().isMine(slot), NODE_TIMEOUT_MS)).isFalse();
        assertThat(HandOverKeepsWrites.serves(node(2), slot)).isTrue();
    }

    @Test
    @Tag("system")
    void aClaimThatCannotBeStoredIsNotTold() {
        start(3);
        int slot = slotsOf(node(2)).getLast();
        moves.begin(node(2), node(3), List.of(slot));
        await(() -> node(3).view().isMine(slot));
        node(3).disk().full(true);

        assertThat(simulation.runUntil(() -> !node(2).view().isMine(slot), NODE_TIMEOUT_MS)).isFalse();
        assertThat(node(3).view().isMine(slot)).isFalse();
        node(3).disk().full(false);
        await(() -> !moves.isBusy(node(2)));
        simulation.awaitAgreement(20_000);
    }

    @Test
    void anEpochThatCannotBeStoredIsNotReported() {
        start(3);
        node(2).disk().full(true);
        node(2).disk().latency(1);

        assertThat(simulation.ask(node(2), new OperatorRequest.BumpEpoch()).error()).contains("No space left");
    }

    @Test
    void aRepeatedRequestWaitsForTheSaveOfTheFirst() {
        start(3);
        OperatorRequest request = new OperatorRequest.SetSlotImporting(0, primary.id().hex());
        List<Output.Answer> answers = new ArrayList<>();
        node(2).ask(request, answers::add);
        node(2).ask(request, answers::add);

        await(() -> !answers.isEmpty());
        assertThat(node(2).disk().file().importing()).containsKey(0);
    }
}
