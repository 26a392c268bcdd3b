package io.granary.gossip.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import io.granary.gossip.Fixtures;
import io.granary.gossip.Input;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.OperatorRequest.FailoverKind;
import io.granary.gossip.Output;
import io.granary.gossip.ReplicationStatus;
import io.granary.gossip.machine.Peer;
import io.granary.gossip.machine.Peer.Subject;
import io.granary.gossip.nodesfile.NodesFile;
import io.granary.slots.SlotSet;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A manual failover to the machine under test, which is a replica. Its peers are Granary nodes, and the test writes their messages. */
final class ManualFailoverTest {

    private final Subject subject = Subject.fresh();
    private final Peer primary = new Peer(subject, 'a');
    private final Peer second = new Peer(subject, 'b');
    private final Peer third = new Peer(subject, 'c');
    private long sequence;

    @BeforeEach
    void form() {
        primary.slots = SlotSet.range(0, 5000);
        second.slots = SlotSet.range(5001, 10000);
        third.slots = SlotSet.range(10001, 16383);
        long epoch = 7;
        for (Peer peer : List.of(primary, second, third)) {
            peer.configEpoch = epoch++;
            peer.currentEpoch = 10;
            pings(peer);
        }
        assertEquals("OK", subject.ask(new OperatorRequest.Replicate(primary.id.hex(), false)));
        replicated(100);
        assertEquals("OK", subject.ask(new OperatorRequest.Failover(FailoverKind.AGREED)));
    }

    private void replicated(long offset) {
        subject.give(new Input.Replicated(new ReplicationStatus(offset, 0, true, true)));
    }

    private static BusHeader.Stamp stamp(Peer peer, long number) {
        return Fixtures.stamp(peer.busPort, number);
    }

    private void pings(Peer peer) {
        peer.stamp = stamp(peer, ++sequence);
        peer.ping();
    }

    private void primaryPausesAt(long offset, long epoch) {
        primary.offset = offset;
        primary.currentEpoch = epoch;
        primary.messageFlags = BusHeader.PAUSED;
        pings(primary);
    }

    /** Both other primaries vote for the subject. */
    private void vote(long epoch) {
        for (Peer voter : List.of(second, third)) {
            voter.currentEpoch = epoch;
            voter.stamp = stamp(voter, ++sequence);
            voter.send(voter.link, new BusMessage.FailoverAuthAck(voter.header()));
        }
    }

    private BusHeader request() {
        return subject.sent(BusMessage.FailoverAuthRequest.class).getLast().header();
    }

    private int pauses() {
        return subject.sent(BusMessage.MfStart.class).size();
    }

    private boolean leads() {
        return subject.view.myself().isPrimary() && subject.view.isMine(0) && subject.view.isMine(5000);
    }

    @Test
    void itHasItsVotesBeforeThePrimaryPausesAndWaitsForAllThatItHad() {
        assertTrue(request().has(BusHeader.FORCE_ACK));
        assertTrue(request().awaitsPauseOf(primary.id));
        subject.pass(100);
        assertEquals(0, pauses());
        vote(11);
        subject.pass(200);
        assertEquals(1, pauses());
        assertFalse(leads());
        primaryPausesAt(120, 11);
        assertTrue(subject.outputs.contains(new Output.AwaitOffset(120)));
        replicated(119);
        assertFalse(leads());
        replicated(120);
        assertTrue(leads());
    }

    @Test
    void afterPopsThePrimaryPausesBeforeTheVotesAndReportsItAgainAfterThem() {
        subject.give(new Input.Replicated(new ReplicationStatus(100, 0, 0, true, true, new ReplicationStatus.Log(0, -1, false), true)));
        assertEquals("OK", subject.ask(new OperatorRequest.Failover(FailoverKind.AGREED)));
        assertEquals(1, pauses());
        int requests = subject.sent(BusMessage.FailoverAuthRequest.class).size();
        subject.pass(1000);
        assertEquals(requests, subject.sent(BusMessage.FailoverAuthRequest.class).size());
        primaryPausesAt(100, 11);
        assertEquals(12, request().currentEpoch());
        vote(12);
        assertFalse(leads());
        primaryPausesAt(100, 12);
        assertTrue(leads());
        assertEquals(1, pauses());
    }

    @Test
    void aPauseThatWasNotForThisTimeEndsNothing() {
        primaryPausesAt(100, 11);
        vote(11);
        assertFalse(leads());
        primaryPausesAt(100, 10);
        assertFalse(leads());
        primaryPausesAt(100, 11);
        assertTrue(leads());
    }

    /** Between two elections, the primary may restart, get a lease, and take writes again. */
    @Test
    void aPauseCountsOnlyInItsElection() {
        vote(11);
        primaryPausesAt(120, 11);
        second.currentEpoch = 12;
        pings(second);
        for (int i = 0; i < 10; i++) {
            subject.pass(100);
            primary.stamp = stamp(primary, ++sequence);
            primary.pong();
        }
        assertEquals(13, request().currentEpoch());
        replicated(120);

        subject.outputs.clear();
        vote(13);
        assertFalse(leads());
        assertEquals(0, pauses());
        primaryPausesAt(130, 13);
        assertFalse(leads());
        replicated(130);
        assertTrue(leads());
    }

    /** The replica knows such a voter only from its nodes file or from gossip. */
    @Test
    void aVoterThatWasNotHeardYetDoesNotPutThePauseBeforeTheVotes() {
        NodesFile.Load stored = NodesFile.load(subject.lastSave().text().getBytes(StandardCharsets.UTF_8), null);
        Subject restarted = Subject.restored(((NodesFile.Loaded) stored).file(), null);
        restarted.pass(100);
        Peer again = new Peer(restarted, primary.id);
        again.slots = primary.slots;
        again.configEpoch = primary.configEpoch;
        again.stamp = stamp(primary, ++sequence);
        again.ourLink = restarted.outputs.stream().filter(Output.Connect.class::isInstance).map(Output.Connect.class::cast)
                .filter(connect -> connect.busPort() == primary.busPort).findFirst().orElseThrow().link();
        restarted.give(new Input.LinkUp(again.ourLink, "10.0.0.5"));
        again.pong();
        restarted.give(new Input.Replicated(new ReplicationStatus(100, 0, true, true)));

        assertEquals("OK", restarted.ask(new OperatorRequest.Failover(FailoverKind.AGREED)));
        assertEquals(List.of(), restarted.sent(BusMessage.MfStart.class));
    }

    @Test
    void votesThatWereGivenInAgreementAreNoneForAFailoverByForce() {
        vote(11);
        subject.ask(new OperatorRequest.Failover(FailoverKind.FORCE));
        assertFalse(leads());
        assertEquals(12, request().currentEpoch());
        assertFalse(request().awaitsPauseOf(primary.id));
        vote(12);
        assertTrue(leads());
    }

    @Test
    void aPrimaryThatFailsBeforeItHasHandedOverIsReplacedAsAnyOther() {
        vote(11);
        second.stamp = stamp(second, ++sequence);
        second.send(second.link, new BusMessage.Fail(second.header(), primary.id));
        assertFalse(leads());
        assertEquals(12, request().currentEpoch());
        assertFalse(request().has(BusHeader.FORCE_ACK));
        vote(12);
        assertTrue(leads());
    }

    @Test
    void aPrimaryThatHasALaterEpochMeanwhileHasToBeAskedForAnew() {
        vote(11);
        primary.configEpoch = 11;
        primaryPausesAt(100, 11);
        assertFalse(leads());
        assertEquals(12, request().currentEpoch());
    }

    @Test
    void itIsGivenUpFiveSecondsAfterThePauseWasAskedForAlsoWhereNothingTickedSince() {
        vote(11);
        subject.nowMs += 5001;
        primaryPausesAt(100, 11);
        assertFalse(leads());
    }
}
