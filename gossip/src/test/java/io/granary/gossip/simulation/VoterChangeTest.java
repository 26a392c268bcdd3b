package io.granary.gossip.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.SlotGrant;
import io.granary.gossip.VoterList;
import io.granary.gossip.VoterMessage;
import io.granary.gossip.VoterMessage.Kind;
import io.granary.gossip.nodesfile.NodesFile;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The list of voters changes while clients write. The new voters defend what the old ones have decided. */
@Tag("system")
final class VoterChangeTest extends OnQuorumCluster {

    private void lose(Kind kind) {
        simulation.network().lose(message -> is(message, kind));
    }

    private static boolean is(BusMessage message, Kind kind) {
        VoterMessage step = message instanceof BusMessage.Heartbeat heartbeat ? heartbeat.extension(VoterMessage.class) : null;
        return step != null && step.kind() == kind;
    }

    private void loseNothing() {
        simulation.network().lose(_ -> false);
    }

    private static void propose(SimulatedNode proposer, List<SimulatedNode> voters) {
        proposer.ask(Voting.request(voters, false), _ -> { });
    }

    private static boolean has(SimulatedNode node, List<SimulatedNode> voters) {
        return !list(node).isChanging() && list(node).voters().equals(voters.stream().map(SimulatedNode::id).toList());
    }

    /** n1 and n2 have the data, and n3 to n5 vote. */
    private void startFiveNodes() {
        start(1);
        simulation.nameVoters(List.of(join(), join(), join()));
    }

    /** Only the first write after the endless lease of an only voter waits, for one round trip. */
    @Test
    void aChangeRefusesAndDelaysNoWrite() {
        startFiveNodes();
        for (List<SimulatedNode> next : List.of(nodes(1, 2), nodes(5, 5), List.<SimulatedNode>of(), nodes(1, 3))) {
            boolean endless = !list(primary).isNamed();
            propose(replica, next);
            await(() -> {
                assertThat(simulation.nodes()).allMatch(node -> node.view().ok());
                assertThat(primary.holdsLease() || endless).isTrue();
                return simulation.nodes().stream().allMatch(node -> has(node, next));
            });
        }
    }

    @Test
    void anUnfitListIsRefusedAtOnce() {
        startFiveNodes();
        assertThat(refusal(List.of(replica, replica), false)).endsWith("is named twice");
        assertThat(refusal(Collections.nCopies(VoterList.MAX_VOTERS + 1, replica), false)).endsWith("at most 9 voters");
        assertThat(refusal(nodes(1, 2), true)).contains("A majority of the voters answers");
        node(5).kill(false);
        simulation.run(100);
        assertThat(refusal(nodes(4, 5), false)).contains(node(5).id() + " does not answer");
        assertThat(refusal(List.of(), false)).contains(node(5).id() + " does not answer");
        node(4).kill(false);
        simulation.run(100);
        assertThat(refusal(nodes(1, 3), false)).contains("No majority of the voters answers");
    }

    private @Nullable String refusal(List<SimulatedNode> voters, boolean force) {
        return simulation.ask(primary, Voting.request(voters, force)).error();
    }

    /** The primary counts as failed for as long as it waits for the lost node. */
    @Test
    void aLostVoterCanLeaveTheListWhileThePrimaryWaitsForIt() {
        start(1, 2);
        simulation.nameVoters(nodes(1, 3));
        primary.replication().syncs(false);
        primary.replication().save();
        List.of(primary, node(3)).forEach(node -> node.kill(false));
        simulation.run(2 * NODE_TIMEOUT_MS);
        primary.start();
        simulation.run(3 * NODE_TIMEOUT_MS);
        assertThat(replica.view().reaches(primary.id())).isFalse();
        assertThat(refusal(nodes(1, 2), false)).isNull();
        nodes(1, 2).forEach(node -> simulation.ask(node, new OperatorRequest.Forget(node(3).id().hex())));
        awaitWrite();
    }

    @Test
    void aVoterWithAFullDiskCanBeReplaced() {
        startFiveNodes();
        node(5).disk().full(true);
        assertThat(refusal(nodes(2, 4), false)).isNull();
    }

    @Test
    void aSecondProposerContinuesWithTheListThatTheVotersHaveAccepted() {
        startFiveNodes();
        lose(Kind.ACCEPTED);
        propose(replica, nodes(3, 4));
        simulation.run(200);
        replica.kill(false);
        loseNothing();
        assertThat(refusal(nodes(5, 5), false)).contains("Another change of the voters came first");
        await(() -> has(primary, nodes(3, 4)));
    }

    @Test
    void aProposerThatStartsAgainTakesAnotherBallot() {
        startFiveNodes();
        lose(Kind.PROMISED);
        for (int ballot = 1; ballot <= 2; ballot++) {
            propose(replica, nodes(3, 2 + ballot));
            simulation.run(200);
            assertThat(node(3).disk().file().voters().promised().counter()).isEqualTo(ballot);
            replica.kill(true);
            replica.start();
            simulation.awaitAgreement(20_000);
        }
    }

    @Test
    void aProposalOfAnEarlierVersionIsNotAccepted() {
        startFiveNodes();
        lose(Kind.ACCEPT);
        propose(replica, nodes(5, 5));
        simulation.run(200);
        cutOff(List.of(replica));
        loseNothing();
        assertThat(refusal(nodes(3, 4), false)).isNull();
        simulation.network().heal();
        simulation.awaitAgreement(20_000);
        assertNever(() -> !has(replica, nodes(3, 4)));
    }

    @Test
    void aLeaseNeedsBothListsDuringAChange() {
        start(1);
        simulation.nameVoters(List.of(join()));
        beginChange(List.of(join()));
        for (SimulatedNode voter : nodes(3, 4)) {
            voter.pause();
            await(() -> !primary.holdsLease());
            voter.resume();
            awaitWrite();
        }
    }

    @Test
    void theEndlessLeaseOfAnOnlyVoterEnds() {
        start(1);
        beginChange(List.of(join()));
        cutOff(List.of(primary));
        await(() -> !primary.holdsLease());
    }

    /** Returns when all nodes have both lists. No node learns before {@link #loseNothing}. */
    private void beginChange(List<SimulatedNode> voters) {
        lose(Kind.LEARN);
        propose(primary, voters);
        await(() -> simulation.nodes().stream().allMatch(node -> list(node).isChanging()));
    }

    @Test
    void aPledgeOfALaterVersionCompletesNoMajorityOfAnEarlierOne() {
        startFiveNodes();
        simulation.nameVoters(List.of(primary, node(3), node(4)));
        replica.kill(true);
        cutOff(List.of(primary));
        propose(node(3), nodes(3, 5));
        await(() -> has(node(3), nodes(3, 5)));
        simulation.network().heal();
        separate(List.of(primary), nodes(4, 5));
        assertThat(simulation.runUntil(primary::holdsLease, 8 * NODE_TIMEOUT_MS)).isFalse();
        assertThat(has(primary, nodes(3, 5))).isTrue();
    }

    @Test
    void aChangeEndsOnlyWhenMostNewVotersAreReady() {
        startFiveNodes();
        beginChange(nodes(1, 3));
        assertThatTheChangeWaitsFor(nodes(2, 3));
    }

    @Test
    void theFirstNamedVotersLearnFromAllMembers() {
        start(3);
        beginChange(nodes(1, 3));
        assertThatTheChangeWaitsFor(List.of(replica));
    }

    @Test
    void theOwnersVoteAgainOnlyWhenAllMembersAreReady() {
        startFiveNodes();
        beginChange(List.of());
        assertThatTheChangeWaitsFor(List.of(replica));
    }

    private void assertThatTheChangeWaitsFor(List<SimulatedNode> needed) {
        needed.forEach(SimulatedNode::pause);
        loseNothing();
        assertNever(() -> !list(primary).isChanging());
        needed.forEach(SimulatedNode::resume);
        await(() -> !list(primary).isChanging());
    }

    @Test
    void aTargetThatHasClaimedItsFirstSlotAbstainsWhenTheOwnersBeginToVote() {
        start(3);
        SimulatedNode target = join();
        simulation.nameVoters(nodes(1, 3));
        moves.begin(node(2), target, List.of(slotsOf(node(2)).getLast()));
        await(() -> !target.view().ownedBy(target.view().myself()).isEmpty());
        List<Boolean> abstains = new ArrayList<>();
        simulation.network().lose(message -> {
            if (message instanceof BusMessage.Heartbeat told && told.header().sender().equals(target.id()) && told.voters().countsOwners()
                    && told.voters().version() > 0) {
                abstains.add(told.header().has(BusHeader.ABSTAINS));
            }
            return message.header().requireStamp().confirmation();
        });
        assertThat(refusal(List.of(), false)).isNull();
        assertThat(abstains).containsOnly(true);
    }

    @Test
    void aNewVoterElectsNoReplicaThatTheOldOneHasExcluded() {
        changeAfter(this::excludeTheReplica);
        List.of(primary, node(2), node(4)).forEach(node -> node.kill(true));
        simulation.network().heal();
        assertThatTheReplicaIsNotElected();
    }

    @Test
    void aNewVoterLearnsTheGrantsAndVotesOnlyInLaterEpochs() {
        long epoch = 1000;
        NodesFile learned = changeAfter(
                () -> simulation.ask(primary, new OperatorRequest.GrantSlots(primary.id().hex(), SlotSet.of(1), node(2).id(), epoch)));
        assertThat(learned.grants()).extracting(SlotGrant::epoch).containsExactly(epoch);
        assertThat(learned.currentEpoch()).isGreaterThan(epoch + 2);
    }

    @Test
    void aNewVoterLearnsWhichNodesAreContested() {
        NodesFile learned = changeAfter(() -> {
            replica.ask(new OperatorRequest.Failover(OperatorRequest.FailoverKind.FORCE), _ -> { });
            await(() -> leads(replica));
        });
        assertThat(learned.contested()).containsKey(primary.id());
    }

    /** The winner may return, and its epoch would beat that of the primary. */
    @Test
    void aNewVoterKeepsTheContestOfAWinnerThatItHasNeverHeard() {
        start(1);
        simulation.nameVoters(List.of(join()));
        cutOff(List.of(primary));
        await(() -> leads(replica));
        replica.kill(true);
        simulation.start(1, NODE_TIMEOUT_MS);
        separate(List.of(primary), nodes(4, 4));
        simulation.meet(node(3), node(4));
        simulation.run(3 * NODE_TIMEOUT_MS);
        propose(node(3), nodes(4, 4));
        await(() -> has(node(4), nodes(4, 4)));
        assertNever(() -> !node(4).disk().file().contested().containsKey(primary.id()));
    }

    @Test
    void aChosenListDoesNotBeginWhileItsVotersAreAway() {
        start(1);
        SimulatedNode lost = join();
        lose(Kind.ACCEPT);
        propose(primary, List.of(lost));
        simulation.run(200);
        lost.kill(false);
        loseNothing();
        simulation.ask(primary, new OperatorRequest.Forget(lost.id().hex()));
        assertThat(simulation.runUntil(() -> !primary.holdsLease(), 11_000)).isFalse();
        assertThat(refusal(nodes(1, 2), true)).isNull();
        awaitWrite();
    }

    @Test
    void aNewVoterOutwaitsTheLeaseOfTheOldOne() {
        changeAfter(() -> simulation.run(150));
        assertThat(primary.holdsLease()).isFalse();
    }

    /** The only voter n4 makes a decision, and is then replaced by n5, which hears no other node. Returns the file of n5. */
    private NodesFile changeAfter(Runnable decision) {
        start(2);
        simulation.nameVoters(List.of(join()));
        SimulatedNode next = join();
        lose(Kind.ACCEPT);
        propose(next, List.of(next));
        await(() -> next.disk().file().voters().accepted() != null);
        cutOff(List.of(next));
        decision.run();
        simulation.network().heal();
        nodes(1, 3).forEach(node -> cutOff(List.of(node)));
        loseNothing();
        await(() -> has(next, List.of(next)));
        return next.disk().file();
    }

    @Test
    void aNodeWithAnOlderFileDoesNotBringTheNamedVotersBack() {
        start(1, 2);
        simulation.nameVoters(nodes(1, 3));
        String file = replica.disk().file().text();
        simulation.nameVoters(List.of());
        simulation.run(100);
        simulation.nodes().forEach(node -> node.kill(true));
        replica.disk().content(file);
        simulation.nodes().forEach(SimulatedNode::start);
        simulation.awaitAgreement(20_000);
        assertThat(list(replica).isNamed()).isFalse();
    }

    @Test
    void aReplicaIsElectedAfterAForcedChange() {
        startFiveNodes();
        List.of(primary, node(3), node(4), node(5)).forEach(node -> node.kill(true));
        node(5).start();
        assertNever(() -> leads(replica));
        assertThat(simulation.ask(node(5), Voting.request(List.of(replica, node(5)), true)).error()).isNull();
        awaitWrite();
    }

    /** Only n5, which no longer votes, knows of the exclusion. */
    @Test
    void aForcedListKnowsWhatAnySurvivorKnows() {
        startFiveNodes();
        excludeTheReplica();
        List.of(primary, node(3), node(4)).forEach(node -> node.kill(true));
        simulation.network().heal();
        await(() -> replica.view().reaches(node(5).id())
                && Stream.of(primary, node(3), node(4)).noneMatch(node -> replica.view().reaches(node.id())));
        assertThat(simulation.ask(replica, Voting.request(List.of(replica), true)).error()).isNull();
        assertThatTheReplicaIsNotElected();
    }
}
