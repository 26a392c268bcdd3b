package io.granary.gossip.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import io.granary.gossip.Fixtures;
import io.granary.gossip.GossipEntry;
import io.granary.gossip.GossipSettings;
import io.granary.gossip.Input;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.OperatorRequest.FailoverKind;
import io.granary.gossip.Output;
import io.granary.gossip.ReplicaPriority;
import io.granary.gossip.ReplicaSettings;
import io.granary.gossip.ReplicationStatus;
import io.granary.gossip.machine.Peer;
import io.granary.gossip.machine.Peer.Subject;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The machine under test is a replica that stands for election. Its peers are Redis nodes, and the test writes their messages. */
final class OwnElectionTest {

    private final Subject subject = Subject.fresh();
    private final Peer primary = new Peer(subject, 'a');
    private final Peer second = new Peer(subject, 'b');
    private final Peer third = new Peer(subject, 'c');
    private final Peer sibling = new Peer(subject, 'd');

    /** Three primaries. The subject and {@code sibling} are replicas of the first one. */
    @BeforeEach
    void form() {
        primary.slots = SlotSet.range(0, 5000);
        second.slots = SlotSet.range(5001, 10000);
        third.slots = SlotSet.range(10001, 16383);
        long epoch = 7;
        for (Peer peer : List.of(primary, second, third)) {
            peer.configEpoch = epoch++;
            peer.currentEpoch = 10;
            peer.ping();
        }
        assertEquals("OK", order(new OperatorRequest.Replicate(primary.id.hex(), false)));
        sibling.primary = primary.id;
        sibling.slots = primary.slots;
        sibling.configEpoch = primary.configEpoch;
        sibling.currentEpoch = 10;
        sibling.offset = 50;
        sibling.ping();
        replicated(100, 0);
    }

    private String order(OperatorRequest request) {
        return subject.ask(request);
    }

    private void replicated(long offset, long silenceMs) {
        subject.give(new Input.Replicated(new ReplicationStatus(offset, silenceMs, true, silenceMs < Long.MAX_VALUE)));
    }

    private void primaryFails() {
        subject.outputs.clear();
        second.send(second.link, new BusMessage.Fail(second.header(), primary.id));
    }

    private void vote(Peer voter, long epoch) {
        voter.currentEpoch = epoch;
        voter.send(voter.link, new BusMessage.FailoverAuthAck(voter.header()));
    }

    private List<BusMessage.FailoverAuthRequest> requests() {
        return subject.sent(BusMessage.FailoverAuthRequest.class);
    }

    private boolean leads() {
        return subject.view.myself().isPrimary() && subject.view.isMine(0) && subject.view.isMine(5000);
    }

    @Test
    void itAsksAsSoonAsItKnowsThatItIsFirst() {
        primaryFails();
        assertTrue(requests().isEmpty());
        sibling.pong();
        assertFalse(requests().isEmpty());
        BusHeader request = requests().getFirst().header();
        assertEquals(11, request.currentEpoch());
        assertEquals(7, request.configEpoch());
        assertEquals(100, request.offset());
        assertEquals(primary.id, request.primary());
        assertEquals(primary.slots, request.slots());
        assertFalse(request.has(BusHeader.FORCE_ACK));
    }

    @Test
    void itAsksAnewWhenItsPrimaryHasMoreSlotsThanItHasAskedFor() {
        primaryFails();
        sibling.pong();
        SlotSet more = primary.slots.plus(SlotSet.of(5001));

        third.send(third.link, new BusMessage.Update(third.header(), 10, primary.id, more));
        vote(second, 11);
        vote(third, 11);

        assertFalse(leads());
        sibling.pong();
        assertEquals(more, requests().getLast().header().slots());
    }

    /** Its primary has voted for it. With a second vote of this shard, a replica of another shard would win the same epoch. */
    @Test
    void theWinnerGivesNoVoteInItsEpoch() {
        Peer rival = replicaOfThird();
        winByForce(11, primary);

        assertFalse(getsVote(rival, 11));
        assertTrue(getsVote(rival, 12));
    }

    /** A voter repeats its last vote if the candidate asks again. */
    @Test
    void theWinnerRepeatsNoVoteOfAnEarlierEpoch() {
        Peer rival = replicaOfThird();
        winByForce(11, primary);
        assertTrue(getsVote(rival, 12));
        sibling.primary = null;
        sibling.configEpoch = 13;
        sibling.currentEpoch = 13;
        sibling.ping();
        replicated(100, 0);
        winByForce(14, sibling);

        assertFalse(getsVote(rival, 14));
    }

    private Peer replicaOfThird() {
        Peer replica = new Peer(subject, 'e');
        replica.primary = third.id;
        replica.slots = third.slots;
        replica.configEpoch = third.configEpoch;
        replica.stamp = Fixtures.stamp(1, 1);
        replica.ping();
        return replica;
    }

    /** Returns when the winner may vote: its predecessor may have made pledges. */
    private void winByForce(long epoch, Peer predecessor) {
        assertEquals("OK", order(new OperatorRequest.Failover(OperatorRequest.FailoverKind.FORCE)));
        vote(predecessor, epoch);
        vote(second, epoch);
        assertTrue(leads());
        subject.pass(600);
    }

    private boolean getsVote(Peer candidate, long epoch) {
        subject.outputs.clear();
        candidate.currentEpoch = epoch;
        candidate.messageFlags = BusHeader.FORCE_ACK;
        candidate.send(candidate.link, new BusMessage.FailoverAuthRequest(candidate.header()));
        return !subject.sent(BusMessage.FailoverAuthAck.class).isEmpty();
    }

    @Test
    void theVoteOfAReplacedPrimaryDoesNotCountAlthoughItSeemsToOwnASlot() {
        Peer successor = new Peer(subject, 'e');
        successor.primary = second.id;
        successor.ping();
        successor.primary = null;
        successor.slots = second.slots.minus(SlotSet.of(5001));
        successor.configEpoch = 10;
        successor.ping();
        primaryFails();
        sibling.pong();

        second.stamp = Fixtures.stamp(1, 1);
        List.of(second, third, successor).forEach(voter -> vote(voter, 11));
        assertFalse(leads());
        vote(primary, 11);
        assertTrue(leads());
    }

    @Test
    void aSiblingThatIsSilentIsWaitedForOnlyBriefly() {
        primaryFails();
        subject.pass(100);
        assertFalse(requests().isEmpty());
    }

    @Test
    void itLetsABetterSiblingGoFirst() {
        sibling.offset = 101;
        sibling.ping();
        primaryFails();
        sibling.pong();
        subject.pass(ElectionRank.FOREIGN_RANK_MS - 100);
        assertTrue(requests().isEmpty());
        subject.pass(100);
        assertFalse(requests().isEmpty());
    }

    @Test
    void afterTheRequestOfAnotherShardItWaitsForEachBetterSibling() {
        Peer best = replicaOf(primary, 'e');
        Peer rival = replicaOf(second, 'f');
        best.offset = 102;
        sibling.offset = 101;
        List<Peer> living = List.of(second, third, sibling, best, rival);
        living.forEach(Peer::ping);
        primaryFails();
        passAnswered(2 * ElectionRank.FOREIGN_RANK_MS - 100, living);
        asksInTheNextEpoch(rival);
        passAnswered(2 * ElectionRank.RANK_MS - 100, living);
        assertTrue(requests().isEmpty());
        passAnswered(100, living);
        assertFalse(requests().isEmpty());
    }

    @Test
    void theBestReplicaDoesNotWaitForItsTurnUntilASiblingOfRedisAsks() {
        replicaOf(third, 'e');
        Peer rival = replicaOf(second, 'f');
        second.send(second.link, new BusMessage.Fail(second.header(), third.id));
        asksInTheNextEpoch(rival);
        primaryFails();
        sibling.pong();
        // each request gives the turn to the third shard again
        for (long waitedMs = 0; waitedMs < ElectionRank.RANK_MS / 2; waitedMs += ElectionSchedule.TURN_MS / 2) {
            assertTrue(requests().isEmpty());
            asksInTheNextEpoch(rival);
            subject.nowMs += ElectionSchedule.TURN_MS / 2;
        }
        sibling.ping();
        assertFalse(requests().isEmpty());
    }

    private Peer replicaOf(Peer itsPrimary, char digit) {
        Peer replica = new Peer(subject, digit);
        replica.primary = itsPrimary.id;
        replica.slots = itsPrimary.slots;
        replica.configEpoch = itsPrimary.configEpoch;
        replica.currentEpoch = itsPrimary.currentEpoch;
        replica.ping();
        return replica;
    }

    private static void asksInTheNextEpoch(Peer candidate) {
        candidate.currentEpoch++;
        candidate.send(candidate.link, new BusMessage.FailoverAuthRequest(candidate.header()));
    }

    private void passAnswered(long ms, List<Peer> peers) {
        for (long passed = 0; passed < ms; passed += 100) {
            peers.forEach(Peer::pong);
            subject.pass(100);
        }
    }

    @Test
    void aSiblingThatCatchesUpMeanwhileGoesFirst() {
        sibling.offset = 101;
        primaryFails();
        sibling.pong();
        subject.pass(200);
        assertTrue(requests().isEmpty());
    }

    @Test
    void votesOfAMajorityAreEnoughAndNoVoteCountsTwice() {
        primaryFails();
        sibling.pong();
        vote(second, 11);
        vote(second, 11);
        assertFalse(leads());
        vote(third, 11);
        assertTrue(leads());
        assertEquals(11, subject.view.myself().configEpoch());
        assertTrue(subject.outputs.contains(new Output.Promote(subject.view.myself().configEpoch())));
        assertEquals(0, subject.view.ownedBy(subject.view.node(primary.id)).size());
    }

    @Test
    void replicasAndPrimariesWithoutSlotsHaveNoVote() {
        primaryFails();
        sibling.pong();
        Peer empty = new Peer(subject, 'e');
        vote(empty, 11);
        vote(sibling, 11);
        vote(second, 11);
        assertFalse(leads());
    }

    @Test
    void theVoteOfAVoterThatMayHaveBeenSucceededDoesNotCount() {
        primaryFails();
        sibling.pong();
        third.ping(new GossipEntry(second.id, 0, 0, "10.0.0.9", 7000 + 'b', 0, second.busPort, 1, 9));
        vote(second, 11);
        vote(third, 11);
        assertFalse(leads());
        second.configEpoch = 10;
        vote(second, 11);
        assertTrue(leads());
    }

    @Test
    void votesThatAreCountedWhenTheElectionIsOverDoNotCount() {
        primaryFails();
        sibling.pong();
        vote(second, 11);
        // this process was paused, and the vote has waited in its socket
        subject.nowMs += 2001;
        vote(third, 11);
        assertFalse(leads());
    }

    @Test
    void aVoteOfAnElectionBeforeThisOneDoesNotCount() {
        primaryFails();
        sibling.pong();
        vote(second, 11);
        rivalAsks();
        subject.pass(500);
        assertEquals(12, requests().getLast().header().currentEpoch());
        vote(third, 11);
        vote(second, 12);
        assertFalse(leads());
        vote(third, 12);
        assertTrue(leads());
        assertEquals(12, subject.view.myself().configEpoch());
    }

    @Test
    void whoHasNotVotedIsAskedAgainInTheSameEpoch() {
        primaryFails();
        sibling.pong();
        vote(second, 11);
        subject.outputs.clear();
        subject.pass(300);
        assertEquals(1, requests().stream().map(request -> request.header().currentEpoch()).distinct().count());
        assertEquals(11, requests().getFirst().header().currentEpoch());
        // no request goes to the primary that has voted, or to replicas; the failed primary is unreachable only for other nodes
        assertTrue(subject.outputs.stream().noneMatch(output -> output instanceof Output.Send(long link, var message)
                && message instanceof BusMessage.FailoverAuthRequest
                && (link == second.ourLink || link == sibling.ourLink)));
    }

    @Test
    void anotherCandidateInTheSameEpochMakesItAskInTheNextOne() {
        primaryFails();
        sibling.pong();
        rivalAsks();
        subject.pass(500);
        assertEquals(12, requests().getLast().header().currentEpoch());
    }

    private void rivalAsks() {
        Peer rival = new Peer(subject, 'e');
        rival.currentEpoch = 11;
        rival.primary = third.id;
        rival.slots = third.slots;
        rival.send(rival.link, new BusMessage.FailoverAuthRequest(rival.header()));
    }

    @Test
    void nothingIsAskedOrToldThatIsNotOnDisk() {
        subject.savesAtOnce = false;
        primaryFails();
        sibling.pong();
        assertTrue(requests().isEmpty());
        subject.give(new Input.Saved(subject.lastSave().generation()));
        assertFalse(requests().isEmpty());
        vote(second, 11);
        vote(third, 11);
        assertTrue(leads());
        long generation = subject.lastSave().generation();
        subject.outputs.clear();
        second.ping();
        BusHeader before = subject.sent(BusMessage.Heartbeat.class).getLast().header();
        assertEquals(primary.id, before.primary());
        assertEquals(7, before.configEpoch());
        assertTrue(before.is(NodeFlag.REPLICA) && !before.is(NodeFlag.PRIMARY));
        subject.give(new Input.Saved(generation));
        BusHeader after = subject.sent(BusMessage.Heartbeat.class).getLast().header();
        assertTrue(after.isPrimary() && after.is(NodeFlag.PRIMARY));
        assertEquals(11, after.configEpoch());
        assertEquals(primary.slots, after.slots());
    }

    @Test
    void itDoesNotStandWithOldDataOrWithoutASyncOrAgainstItsConfiguration() {
        replicated(100, 1000 * 10 + 10_000 + 1001);
        primaryFails();
        sibling.pong();
        subject.pass(200);
        assertTrue(requests().isEmpty());
        subject.give(new Input.Replicated(new ReplicationStatus(100, 0, false, true)));
        subject.pass(200);
        assertTrue(requests().isEmpty());
        replicated(100, 1000);
        subject.give(new Input.Reconfigured(settings(Fixtures.replicas(10, true, 1, true, 10_000))));
        subject.pass(200);
        assertTrue(requests().isEmpty());
        subject.give(new Input.Reconfigured(settings(Fixtures.REPLICAS)));
        subject.pass(200);
        assertFalse(requests().isEmpty());
    }

    @Test
    void ifEmptyKeepsAnUnsyncedReplicaFromStandingWithoutAValidityFactor() {
        subject.give(new Input.Reconfigured(
                settings(new ReplicaSettings(0, false, 1, true, 10_000, false, "", ReplicaPriority.DEFAULT, true, true))));
        subject.give(new Input.Replicated(new ReplicationStatus(100, 0, false, true)));
        sibling.offset = 0;
        primaryFails();
        sibling.pong();
        subject.pass(200);
        assertTrue(requests().isEmpty());
        subject.give(new Input.Reconfigured(settings(Fixtures.replicas(0, false, 1, true, 10_000))));
        subject.pass(200);
        assertFalse(requests().isEmpty());
    }

    private static GossipSettings settings(ReplicaSettings replicas) {
        return Fixtures.onPort(7000, 1000, replicas);
    }

    @Test
    void anUnsyncedReplicaTellsNoOffset() {
        subject.give(new Input.Replicated(new ReplicationStatus(100, 0, false, true)));
        subject.outputs.clear();
        second.ping();
        assertEquals(0, subject.sent(BusMessage.Heartbeat.class).getLast().header().offset());
    }

    @Test
    void anAgreedFailoverAmongNodesOfRedisWaitsForTheOffsetOfThePausedPrimary() {
        assertEquals("OK", order(new OperatorRequest.Failover(FailoverKind.AGREED)));
        assertEquals(1, subject.sent(BusMessage.MfStart.class).size());
        primary.offset = 120;
        primary.ping();
        subject.pass(200);
        assertTrue(requests().isEmpty());
        primary.messageFlags = BusHeader.PAUSED;
        primary.ping();
        assertTrue(subject.outputs.contains(new Output.AwaitOffset(120)));
        replicated(119, 0);
        assertTrue(requests().isEmpty());
        replicated(120, 0);
        assertTrue(requests().getFirst().header().has(BusHeader.FORCE_ACK));
        vote(second, 11);
        vote(third, 11);
        assertTrue(leads());
    }

    @Test
    void anAgreedFailoverIsGivenUpAfterFiveSeconds() {
        order(new OperatorRequest.Failover(FailoverKind.AGREED));
        subject.pass(5100);
        primary.offset = 100;
        primary.messageFlags = BusHeader.PAUSED;
        primary.ping();
        subject.pass(200);
        assertTrue(requests().isEmpty());
    }

    @Test
    void aPrimaryPausesForItsReplicaOnlyAndSpeaksOfThePauseOnceItStands() {
        Subject owner = Subject.fresh();
        owner.ask(new OperatorRequest.AddSlots(new int[] {1}));
        Peer stranger = new Peer(owner, 'a');
        Peer replica = new Peer(owner, 'b');
        replica.primary = owner.gossip.myself();
        replica.ping();
        owner.outputs.clear();
        stranger.send(stranger.link, new BusMessage.MfStart(stranger.header()));
        assertTrue(owner.outputs.stream().noneMatch(Output.PauseWrites.class::isInstance));
        replica.send(replica.link, new BusMessage.MfStart(replica.header()));
        assertTrue(owner.outputs.contains(new Output.PauseWrites(10_000)));
        assertTrue(owner.sent(BusMessage.Heartbeat.class).isEmpty());
        owner.outputs.clear();
        owner.give(new Input.WritesPaused(77));
        BusHeader told = owner.sent(BusMessage.Heartbeat.class).getLast().header();
        assertTrue(told.has(BusHeader.PAUSED));
        assertEquals(77, told.offset());
        owner.pass(5200);
        assertTrue(owner.outputs.contains(new Output.ResumeWrites()));
        owner.outputs.clear();
        replica.ping();
        assertFalse(owner.sent(BusMessage.Heartbeat.class).getLast().header().has(BusHeader.PAUSED));
    }

    @Test
    void takeoverNeedsNoVotes() {
        assertEquals("OK", order(new OperatorRequest.Failover(FailoverKind.TAKEOVER)));
        assertTrue(requests().isEmpty());
        assertTrue(leads());
        assertEquals(11, subject.view.myself().configEpoch());
    }

    @Test
    void aReplicaOfNoOneLeadsAShardOfItsOwnAndIsNotElected() {
        String shard = subject.view.myself().shard();
        assertEquals("LEFT", order(new OperatorRequest.ReplicateNoOne()));
        assertTrue(subject.view.myself().isPrimary());
        assertTrue(subject.view.ownedBy(subject.view.myself()).isEmpty());
        assertNotEquals(shard, subject.view.myself().shard());
        assertEquals("OK", order(new OperatorRequest.ReplicateNoOne()));
        primaryFails();
        subject.pass(5000);
        assertTrue(requests().isEmpty());
    }

    /** The caller deletes the data of a node that has left its primary. This node has the only copy of its own. */
    @Test
    void aReplicaThatHasJustTakenOverKeepsItsSlots() {
        assertEquals("OK", order(new OperatorRequest.Failover(FailoverKind.TAKEOVER)));
        assertEquals("OK", order(new OperatorRequest.ReplicateNoOne()));
        assertTrue(leads());
    }

    @Test
    void ordersAreRefusedInRedissWords() {
        assertEquals("ERR Unknown node x", order(new OperatorRequest.Replicate("x", false)));
        assertEquals("ERR Can't replicate myself",
                order(new OperatorRequest.Replicate(subject.gossip.myself().hex(), false)));
        assertEquals("ERR I can only replicate a master, not a replica.",
                order(new OperatorRequest.Replicate(sibling.id.hex(), false)));
        primaryFails();
        assertEquals("ERR Master is down or failed, please use CLUSTER FAILOVER FORCE",
                order(new OperatorRequest.Failover(FailoverKind.AGREED)));
        assertEquals("OK", order(new OperatorRequest.Forget(sibling.id.hex())));
        assertEquals("ERR Can't forget my master!", order(new OperatorRequest.Forget(primary.id.hex())));
        Subject owner = Subject.fresh();
        Peer other = new Peer(owner, 'a');
        assertEquals("ERR You should send CLUSTER FAILOVER to a replica",
                owner.ask(new OperatorRequest.Failover(FailoverKind.FORCE)));
        String notEmpty = "ERR To set a master the node must be empty and without assigned slots.";
        assertEquals(notEmpty, owner.ask(new OperatorRequest.Replicate(other.id.hex(), true)));
        owner.ask(new OperatorRequest.AddSlots(new int[] {1}));
        assertEquals(notEmpty, owner.ask(new OperatorRequest.Replicate(other.id.hex(), false)));
    }

    @Test
    void itFollowsItsPrimaryToAnotherAddress() {
        Subject mover = Subject.fresh();
        Peer leader = new Peer(mover, 'a');
        mover.outputs.clear();
        mover.ask(new OperatorRequest.Replicate(leader.id.hex(), false));
        assertTrue(mover.outputs.contains(new Output.Follow(leader.id, "10.0.0.9", 7000 + 'a')));
        mover.outputs.clear();
        mover.pass(500);
        assertTrue(mover.outputs.stream().noneMatch(Output.Follow.class::isInstance));
        Peer moved = new Peer(mover, leader.id);
        moved.busPort = 18000;
        mover.outputs.clear();
        moved.ping();
        assertTrue(mover.outputs.stream().anyMatch(output -> output instanceof Output.Follow follow
                && follow.primary().equals(leader.id) && follow.port() == 8000));
    }

    @Test
    void itFollowsWhoHasTakenAllSlotsOfItsPrimary() {
        sibling.primary = null;
        sibling.currentEpoch = 11;
        sibling.configEpoch = 11;
        subject.outputs.clear();
        sibling.ping();
        assertEquals(sibling.id, subject.view.myself().primary());
        assertTrue(subject.outputs.stream().anyMatch(Output.Follow.class::isInstance));
    }

    @Test
    void aResetReplicaIsAnEmptyPrimaryOfAShardOfItsOwn() {
        String shard = subject.view.myself().shard();
        subject.outputs.clear();
        assertEquals("OK", order(new OperatorRequest.Reset(false)));
        assertTrue(subject.view.myself().isPrimary());
        assertFalse(subject.view.myself().shard().equals(shard));
        assertTrue(subject.outputs.contains(new Output.Promote(subject.view.myself().configEpoch())));
        assertTrue(subject.outputs.stream().anyMatch(output ->
                output instanceof Output.DropKeys drop && drop.slots().length == Slot.COUNT));
    }
}
