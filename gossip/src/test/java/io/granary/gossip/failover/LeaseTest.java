package io.granary.gossip.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import io.granary.gossip.Fixtures;
import io.granary.gossip.GossipEntry;
import io.granary.gossip.Input;
import io.granary.gossip.MessageType;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.Output;
import io.granary.gossip.PingExtension;
import io.granary.gossip.machine.Peer;
import io.granary.gossip.machine.Peer.Subject;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How long a pledge is valid, to the millisecond, and which nodes get none. The subject is one of three primaries. */
final class LeaseTest {

    private static final int PLEDGE_MS = 250;

    private final Subject subject = Subject.fresh();
    private final Peer one = new Peer(subject, 'a');
    private final Peer two = new Peer(subject, 'b');
    private final Peer replica = new Peer(subject, 'c');
    private long sequence;

    @BeforeEach
    void form() {
        subject.ask(new OperatorRequest.AddSlots(new int[] {5}));
        subject.pass(100);
        speaks(one, 4, SlotSet.of(1, 2));
        speaks(two, 5, SlotSet.of(3));
        replica.primary = one.id;
        speaks(replica, 4, one.slots);
    }

    private void speaks(Peer peer, long epoch, SlotSet slots) {
        peer.configEpoch = epoch;
        peer.currentEpoch = 5;
        peer.slots = slots;
        ping(peer);
    }

    private void stamp(Peer peer, long answered, int pledgeMs) {
        peer.stamp = Fixtures.stamp(peer.busPort, ++sequence, answered, pledgeMs, false, false, false);
    }

    /** A peer asks the subject for a pledge. Returns the length of the pledge in milliseconds. */
    private int ping(Peer peer) {
        subject.outputs.clear();
        stamp(peer, 0, 0);
        peer.ping();
        return pledged(peer);
    }

    /** The length of the pledge in the answer to the last ping of a peer. */
    private int pledged(Peer peer) {
        return subject.sent(BusMessage.Heartbeat.class).stream()
                .filter(sent -> sent.header().stamp().replyTo() == peer.stamp.sequence())
                .mapToInt(sent -> sent.header().stamp().pledgeMs())
                .max().orElseThrow();
    }

    private void answer(Peer peer, long asked) {
        stamp(peer, asked, PLEDGE_MS);
        peer.pong();
    }

    /** Waits until the subject pings its peers again. Returns the sequence number of its ping to this peer. */
    private long asks(Peer peer) {
        for (int i = 0; i < 50; i++) {
            subject.outputs.clear();
            subject.pass(100);
            long asked = asked(peer);
            if (asked > 0) {
                return asked;
            }
        }
        throw new AssertionError("the subject has not pinged this peer");
    }

    /** The sequence number of the last ping to this peer; 0 for none. */
    private long asked(Peer peer) {
        return pingsTo(peer).stream().max(Long::compare).orElse(0L);
    }

    private List<Long> pingsTo(Peer peer) {
        return subject.outputs.stream()
                .filter(output -> output instanceof Output.Send(long link, BusMessage.Heartbeat ping)
                        && link == peer.ourLink && ping.type() == MessageType.PING)
                .map(output -> ((Output.Send) output).message().header().stamp().sequence())
                .toList();
    }

    private List<Long> ends() {
        return subject.outputs.stream()
                .filter(Output.Lease.class::isInstance)
                .map(output -> ((Output.Lease) output).untilMs())
                .toList();
    }

    @Test
    void aPledgeIsCountedFromThePingAndLessWhatClocksMayDiffer() {
        long asked = asks(one);
        long askedMs = subject.nowMs;
        subject.nowMs += 40;
        subject.outputs.clear();
        answer(one, asked);
        assertEquals(List.of(askedMs + PLEDGE_MS - PLEDGE_MS / 16 - 2), ends());
    }

    private long pings() {
        return subject.outputs.stream().filter(output -> output instanceof Output.Send(_, BusMessage.Heartbeat ping)
                && ping.type() == MessageType.PING).count();
    }

    @Test
    void aLeaseIsRenewedOnlyWhileClientsWrite() {
        passAnswered(10_000);
        long busy = passAnswered(3000);
        subject.give(new Input.LeaseDemand(false));
        passAnswered(10_000);
        long calm = passAnswered(3000);
        assertTrue(2 * calm < busy, () -> calm + " pings without writes, " + busy + " with writes");
        subject.outputs.clear();
        subject.give(new Input.LeaseDemand(true));
        assertTrue(asked(one) > 0);
        assertTrue(asked(two) > 0);
    }

    /** Lets time pass while all peers answer. Returns the number of pings. */
    private long passAnswered(long ms) {
        long pings = 0;
        for (long passed = 0; passed < ms; passed += 100) {
            subject.outputs.clear();
            subject.pass(100);
            pings += pings();
            for (Peer peer : List.of(one, two, replica)) {
                long asked = asked(peer);
                if (asked > 0) {
                    answer(peer, asked);
                }
            }
        }
        return pings;
    }

    @Test
    void aLateAnswerCountsFromItsOwnPing() {
        long asked = asks(one);
        long askedMs = subject.nowMs;
        asks(one);
        stamp(one, asked, 800);
        one.pong();
        assertEquals(List.of(askedMs + 800 - 800 / 16 - 2), ends());
    }

    @Test
    void anAnswerToNoPendingPingIsWorthNothing() {
        long asked = asks(one);
        subject.outputs.clear();
        answer(one, asked - 1);
        assertEquals(List.of(), ends());
        answer(one, asked);
        subject.outputs.clear();
        answer(one, asked);
        assertEquals(List.of(), ends());
    }

    /** A redis-server can start with Granary's nodes file, but it makes no pledges. */
    @Test
    void aVoterInWhosePlaceRedisRunsIsCountedAsOneOfItsKind() {
        for (Peer each : List.of(one, two)) {
            each.startAgain();
            each.stamp = null;
            each.ping();
        }
        subject.outputs.clear();
        for (int i = 0; i < 30; i++) {
            subject.pass(100);
            one.pong();
            two.pong();
        }
        assertTrue(ends().getLast() > subject.nowMs);
    }

    @Test
    void thePledgeOfAContestedVoterIsWorthNothing() {
        long asked = asks(one);
        stamp(two, 0, 0);
        two.currentEpoch = 9;
        two.ping(new GossipEntry(one.id, 0, 0, "10.0.0.9", 7000 + 'a', 0, one.busPort, 1, 9));
        subject.outputs.clear();
        answer(one, asked);
        assertEquals(List.of(), ends());
        asked = asks(two);
        subject.outputs.clear();
        answer(two, asked);
        assertEquals(1, ends().size());
    }

    private void requestInEpoch(long epoch) {
        request(replica, epoch, false);
    }

    /** An operator starts a failover to a replica. If {@code agreed}, the replica takes over only after its primary has paused writes. */
    private void request(Peer candidate, long epoch, boolean agreed) {
        subject.outputs.clear();
        candidate.currentEpoch = epoch;
        stamp(candidate, 0, 0);
        candidate.stamp = agreed ? candidate.stamp.asConfirmation() : candidate.stamp;
        candidate.messageFlags |= BusHeader.FORCE_ACK;
        candidate.send(candidate.link, new BusMessage.FailoverAuthRequest(candidate.header()));
    }

    private int votes() {
        return subject.sent(BusMessage.FailoverAuthAck.class).size();
    }

    @Test
    void aNewVoterDoesNotVoteForTheLengthOfTwoPledges() {
        // an earlier process of this node may have made pledges, which end later than those of this process
        long sinceMs = subject.nowMs - 100;
        answer(one, asks(one));
        requestInEpoch(9);
        subject.pass(sinceMs + 2 * PLEDGE_MS - subject.nowMs);
        assertEquals(0, votes());
        subject.pass(100);
        assertEquals(1, votes());
    }

    @Test
    void aNewVoterWaitsAsLongAsThePrimaryHasRequestedPledges() {
        stamp(one, asks(one), 0);
        one.heartbeat(one.ourLink, MessageType.PONG, List.of(), List.of(new PingExtension.RemainingPledges(450)));
        requestInEpoch(9);
        subject.pass(400);
        assertEquals(0, votes());
        subject.pass(100);
        assertEquals(1, votes());
    }

    @Test
    void aNewVoterWaitsForANodeTimeoutIfThePrimaryDoesNotReply() {
        requestInEpoch(9);
        subject.pass(800);
        assertEquals(0, votes());
        subject.pass(100);
        assertEquals(1, votes());
    }

    /** The peers run release 0.7.0 unless a test calls this. */
    private void upgrade(Peer... peers) {
        for (Peer peer : peers) {
            peer.messageFlags = BusHeader.EXTENDS_PLEDGES;
            ping(peer);
        }
    }

    /** As {@link #ping}, with a request for a longer pledge. */
    private int ping(Peer peer, int requestedMs) {
        subject.outputs.clear();
        stamp(peer, 0, requestedMs);
        peer.ping();
        return pledged(peer);
    }

    @Test
    void aVoterGrantsTheRequestedDurationUpToTheNodeTimeoutAndKeepsIt() {
        upgrade(one, two, replica);
        subject.pass(1000);
        assertEquals(1000, ping(two, 5000));
        assertEquals(700, ping(one, 700));
        assertEquals(PLEDGE_MS, ping(one));
        requestInEpoch(9);
        subject.pass(700);
        assertEquals(0, votes());
        subject.pass(100);
        assertEquals(1, votes());
    }

    /** Lets a voter reply to the next ping after a delay. Returns the duration that this ping has requested. */
    private int answerLate(Peer voter, long delayMs) {
        long asked = asks(voter);
        int requestedMs = subject.sent(BusMessage.Heartbeat.class).stream().map(sent -> sent.header().stamp())
                .filter(stamp -> stamp.sequence() == asked).findFirst().orElseThrow().pledgeMs();
        subject.nowMs += delayMs;
        answer(voter, asked);
        return requestedMs;
    }

    @Test
    void aPrimaryRequestsALongerPledgeAfterTwoSlowPongsButNotAfterOne() {
        upgrade(one, two, replica);
        assertEquals(List.of(0, 0, 0, 0, 0, 700), Stream.of(200, 0, 0, 200, 200, 200).map(delayMs -> answerLate(one, delayMs)).toList());
    }

    /** As a new voter, that node would wait only for pledges of the default duration. */
    @Test
    void noPledgeIsExtendedWhileAMemberRunsThePreviousRelease() {
        upgrade(one, two);
        assertEquals(PLEDGE_MS, ping(one, 700));
        assertEquals(List.of(0, 0, 0), Stream.of(200, 200, 200).map(delayMs -> answerLate(one, delayMs)).toList());
        upgrade(replica);
        assertEquals(700, ping(one, 700));
        assertEquals(700, answerLate(one, 200));
    }

    @Test
    void aVoteWaitsForTheEndOfThePledgeAndMeanwhileNothingMoreIsPledged() {
        subject.pass(1000);
        assertEquals(PLEDGE_MS, ping(one));
        requestInEpoch(9);
        subject.pass(PLEDGE_MS / 2);
        assertEquals(0, votes());
        assertEquals(0, ping(one));
        assertEquals(PLEDGE_MS, ping(two));
        subject.pass(PLEDGE_MS / 2 + 100);
        assertEquals(1, votes());
    }

    @Test
    void aVoteDoesNotWaitForAPrimaryThatHandsOver() {
        subject.pass(1000);
        assertEquals(PLEDGE_MS, ping(one));
        request(replica, 9, true);
        assertEquals(1, votes());
        assertEquals(0, ping(one));
    }

    @Test
    void aVoteWaitsForThePledgeToAPrimaryThatDoesNotHandOver() {
        subject.pass(1000);
        assertEquals(PLEDGE_MS, ping(one));
        // the subject does not know yet that the candidate now follows another primary
        replica.primary = two.id;
        request(replica, 9, true);
        assertEquals(0, votes());
        subject.pass(PLEDGE_MS + 100);
        assertEquals(1, votes());
    }

    /** A replica of the subject. The subject has pledges and may vote. */
    private Peer successor(char digit) {
        Peer successor = new Peer(subject, digit);
        successor.primary = subject.gossip.myself();
        speaks(successor, 1, SlotSet.of(5));
        for (int i = 0; i < 8; i++) {
            answer(one, asks(one));
        }
        return successor;
    }

    @Test
    void aPrimaryThatHandsOverGoesOnByThePledgesThatItHas() {
        request(successor('d'), 9, true);
        assertEquals(1, votes());
        assertEquals(List.of(), ends());
    }

    @Test
    void aPrimaryThatMayHaveASuccessorAgreesToNoOtherWhateverItHearsMeanwhile() {
        Peer other = successor('e');
        request(successor('d'), 9, true);
        assertEquals(1, votes());
        two.currentEpoch = 10;
        stamp(two, 0, 0);
        two.ping(new GossipEntry(subject.gossip.myself(), 0, 0, "10.0.0.5", 7000, 0, 17000, 1, 10));
        subject.pass(600);
        request(other, 10, true);
        assertEquals(0, votes());
    }

    @Test
    void aPrimaryThatMayLackDataHasNoLease() {
        successor('d');
        subject.outputs.clear();

        subject.give(new Input.StartedBehind());

        assertEquals(List.of(Long.MIN_VALUE), ends());
    }

    @Test
    void aPrimaryThatIsReplacedByForceAcknowledgesNothingMore() {
        request(successor('d'), 9, false);
        assertEquals(1, votes());
        assertEquals(List.of(0L), ends());
    }

    /**
     * The others may have voted for its successor in a planned failover before it does. The replies to its last writes then wait, and are
     * not refused for good.
     */
    @Test
    void theLeaseOfAPrimaryEndsForTheTimeOfAnElectionInItsShard() {
        successor('d');
        subject.outputs.clear();
        two.currentEpoch = 9;
        stamp(two, 0, 0);
        two.ping(new GossipEntry(subject.gossip.myself(), 0, 0, "10.0.0.5", 7000, 0, 17000, 1, 9));
        assertEquals(List.of(0L), ends());
    }

    @Test
    void whomItHasVotedAgainstItPledgesNothing() {
        subject.pass(1000);
        requestInEpoch(9);
        assertEquals(1, votes());
        assertEquals(0, ping(one));
        assertEquals(PLEDGE_MS, ping(two));
        one.configEpoch = 10;
        one.currentEpoch = 10;
        ping(one);
        assertEquals(PLEDGE_MS, ping(one));
    }

    @Test
    void itsOwnVoteDoesNotCountWhereAPrimaryStandsAnew() {
        Peer own = new Peer(subject, 'd');
        own.primary = subject.gossip.myself();
        speaks(own, 0, SlotSet.of(5));
        ping(one);
        two.currentEpoch = 9;
        stamp(two, 0, 0);
        two.ping(new GossipEntry(subject.gossip.myself(), 0, 0, "10.0.0.5", 7000, 0, 17000, 1, 9));
        subject.pass(800);
        long asked = subject.sent(BusMessage.FailoverAuthRequest.class).getLast().header().currentEpoch();
        assertTrue(subject.lastSave().text().contains("lastVoteEpoch " + asked), "it gives no other vote in this epoch");
        votes(one, asked);
        assertTrue(subject.view.myself().configEpoch() < asked);
        votes(two, asked);
        assertEquals(asked, subject.view.myself().configEpoch());
        assertTrue(subject.outputs.contains(new Output.Reelected(asked)));
    }

    private void votes(Peer voter, long epoch) {
        voter.currentEpoch = epoch;
        stamp(voter, 0, 0);
        voter.send(voter.link, new BusMessage.FailoverAuthAck(voter.header()));
    }

    @Test
    void aVoteDoesNotWaitForANewOwnerOfOneOfTheSlots() {
        subject.pass(1000);
        ping(one);
        ping(two);
        requestInEpoch(9);
        speaks(two, 6, SlotSet.of(2, 3));
        for (int i = 0; i < 5; i++) {
            subject.pass(100);
            ping(two);
        }
        one.slots = SlotSet.of(1);
        ping(one);
        assertEquals(PLEDGE_MS, ping(one));
    }

    /** The subject is one of the majority. With half of an even number, the other half could elect a successor. */
    @ParameterizedTest
    @CsvSource({"3, 1", "4, 2", "5, 2", "6, 3"})
    void aLeaseNeedsThePledgesOfAMajority(int primaries, int needed) {
        List<Peer> voters = new ArrayList<>(List.of(one, two));
        for (int i = 3; i < primaries; i++) {
            Peer further = new Peer(subject, (char) ('a' + i));
            speaks(further, i - 2, SlotSet.of(10 + i));
            voters.add(further);
        }
        subject.nowMs += PLEDGE_MS;
        subject.outputs.clear();
        subject.pass(100);

        for (int pledges = 1; pledges <= needed; pledges++) {
            Peer voter = voters.get(pledges - 1);
            pingsTo(voter).forEach(asked -> answer(voter, asked));
            assertEquals(pledges == needed, ends().stream().anyMatch(untilMs -> untilMs > subject.nowMs), pledges + " pledges");
        }
    }

    @Test
    void thePledgeOfANodeThatHasBecomeAReplicaIsWorthNothing() {
        long asked = asks(two);
        two.primary = one.id;
        speaks(two, 4, one.slots);
        subject.outputs.clear();

        answer(two, asked);

        assertEquals(List.of(), ends());
    }

    @Test
    void aPledgeLastsAsLongAsTheVoterHasSaid() {
        subject.pass(1000);
        assertEquals(PLEDGE_MS, ping(one));
        subject.nowMs += PLEDGE_MS;

        requestInEpoch(9);
        assertEquals(0, votes());

        subject.nowMs++;
        subject.give(new Input.Tick());
        assertEquals(1, votes());
    }

    /** The new owner of the slot may be the successor of this primary. */
    @Test
    void aPrimaryThatClaimsASlotOfALaterOwnerGetsNoPledge() {
        speaks(two, 5, SlotSet.of(2, 3));
        assertEquals(0, ping(one));

        one.slots = SlotSet.of(1);
        assertEquals(PLEDGE_MS, ping(one));
    }

    @Test
    void aVoterThatMayHaveASuccessorPledgesNothing() {
        two.currentEpoch = 9;
        stamp(two, 0, 0);
        two.ping(new GossipEntry(subject.gossip.myself(), 0, 0, "10.0.0.5", 7000, 0, 17000, 1, 9));

        assertEquals(0, ping(one));
    }

    /** A vote against such a primary does not wait. So a pledge to it would not be kept. */
    @Test
    void aPrimaryThatHasPausedOrIsBehindGetsNoPledge() {
        one.messageFlags = BusHeader.PAUSED;
        assertEquals(0, ping(one));

        subject.outputs.clear();
        two.stamp = Fixtures.stamp(two.busPort, ++sequence, 0, 0, false, true, false);
        two.ping();
        assertEquals(0, pledged(two));
    }
}
