package io.granary.gossip.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import io.granary.gossip.Fixtures;
import io.granary.gossip.GossipEntry;
import io.granary.gossip.Input;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.Output;
import io.granary.gossip.machine.Peer;
import io.granary.gossip.machine.Peer.Subject;
import io.granary.gossip.nodesfile.NodesFile;
import io.granary.slots.SlotSet;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The voter's rules in a mixed cluster: a Redis replica asks a Granary node for its vote. */
final class VotesTest {

    private final Subject subject = Subject.fresh();
    private final Peer failed = new Peer(subject, 'a');
    private final Peer replica = new Peer(subject, 'b');
    private final Peer witness = new Peer(subject, 'c');

    private void prepare() {
        becomesVoter(subject);
        failed.configEpoch = 1;
        failed.currentEpoch = 1;
        failed.slots = SlotSet.of(1, 2);
        failed.ping();
        witness.configEpoch = 2;
        witness.currentEpoch = 2;
        witness.slots = SlotSet.of(3);
        witness.ping();
        replica.primary = failed.id;
        replica.configEpoch = 1;
        replica.slots = failed.slots;
        replica.ping();
        witness.send(witness.link, new BusMessage.Fail(witness.header(), failed.id));
        subject.outputs.clear();
    }

    /** Makes the subject a voter. A new voter delays its votes, because its predecessor may have made pledges. */
    private static void becomesVoter(Subject subject) {
        subject.ask(new OperatorRequest.AddSlots(new int[] {5}));
        subject.pass(600);
    }

    private void request(long epoch) {
        subject.outputs.clear();
        replica.currentEpoch = epoch;
        replica.send(replica.link, new BusMessage.FailoverAuthRequest(replica.header()));
    }

    private int votes() {
        return subject.sent(BusMessage.FailoverAuthAck.class).size();
    }

    private void refused(String reason) {
        refused(replica, reason);
    }

    private void refused(Peer candidate, String reason) {
        assertEquals(0, votes());
        assertTrue(
                subject.outputs.stream().anyMatch(output -> output instanceof Output.Log log
                        && log.text().equals("Failover auth denied to " + candidate.id + ": " + reason)),
                subject.outputs::toString);
    }

    @Test
    void aVoteIsOnDiskBeforeItIsSent() {
        prepare();
        subject.savesAtOnce = false;
        request(9);
        assertEquals(0, votes());
        Output.Save save = subject.lastSave();
        assertTrue(save.text().contains("lastVoteEpoch 9"));
        subject.give(new Input.Saved(save.generation()));
        assertEquals(1, votes());
    }

    /** The voter has already stored that the primary is contested in this epoch. So only the vote itself needs the disk. */
    @Test
    void aVoteIsSyncedAlthoughItChangesNothingElse() {
        prepare();
        witness.currentEpoch = 9;
        witness.stamp = Fixtures.stamp(1, 1);
        witness.ping(new GossipEntry(failed.id, 0, 0, "10.0.0.9", 7000 + 'a', 0, failed.busPort, 1, 9));
        subject.savesAtOnce = false;

        request(9);

        assertEquals(0, votes());
        Output.Save save = subject.lastSave();
        assertTrue(save.synced() && save.text().contains("lastVoteEpoch 9"));
        subject.give(new Input.Saved(save.generation()));
        assertEquals(1, votes());
    }

    @Test
    void aVoteIsRememberedAfterARestart() {
        prepare();
        request(9);
        NodesFile.Load stored = NodesFile.load(subject.lastSave().text().getBytes(StandardCharsets.UTF_8), null);
        Subject restarted = Subject.restored(((NodesFile.Loaded) stored).file(), null);
        // the failed primary cannot say how long its pledges last
        restarted.pass(1100);
        Peer rival = new Peer(restarted, 'd');
        rival.primary = failed.id;
        rival.slots = failed.slots;
        rival.configEpoch = 1;
        rival.messageFlags = BusHeader.FORCE_ACK;
        rival.ping();

        for (long epoch : new long[] {9, 10}) {
            rival.currentEpoch = epoch;
            rival.send(rival.link, new BusMessage.FailoverAuthRequest(rival.header()));
            assertEquals(epoch - 9, restarted.sent(BusMessage.FailoverAuthAck.class).size());
        }
    }

    /** Otherwise the winner would leave a slot to its failed primary. */
    @Test
    void aCandidateHearsOfAllSlotsOfItsPrimaryBeforeTheVote() {
        prepare();
        replica.slots = SlotSet.of(1);

        assertTrue(getsVote(replica, 9));

        List<BusMessage> sent = subject.sent(BusMessage.class);
        BusMessage.Update update = subject.sent(BusMessage.Update.class).getLast();
        assertEquals(failed.slots, update.slots());
        assertTrue(sent.indexOf(update) < sent.indexOf(subject.sent(BusMessage.FailoverAuthAck.class).getFirst()));
    }

    @Test
    void aNodeWithoutSlotsGivesNoVote() {
        prepare();
        subject.ask(new OperatorRequest.DelSlots(new int[] {5}));

        request(9);
        subject.pass(1000);

        assertEquals(0, votes());
    }

    @Test
    void aVoterThatMayHaveASuccessorGivesNoVote() {
        prepare();
        witness.currentEpoch = 8;
        witness.stamp = Fixtures.stamp(1, 1);
        witness.ping(new GossipEntry(subject.gossip.myself(), 0, 0, "10.0.0.5", 7000, 0, 17000, 1, 8));

        request(9);

        refused("I may have been replaced myself");
    }

    @Test
    void aVoteThatCannotBeStoredIsNotGivenAndItsEpochIsSpent() {
        prepare();
        subject.savesAtOnce = false;
        request(9);
        Output.Save save = subject.lastSave();
        subject.give(new Input.SaveFailed(save.generation(), "No space left on device"));
        assertEquals(0, votes());
        subject.savesAtOnce = true;
        request(9);
        refused("a vote could not be stored: No space left on device");
        subject.pass(2100);
        request(9);
        refused("already voted for epoch 9");
    }

    @Test
    void oneEpochOneVote() {
        prepare();
        Peer sibling = new Peer(subject, 'd');
        sibling.primary = failed.id;
        sibling.slots = failed.slots;
        sibling.ping();
        request(9);
        assertEquals(1, votes());
        request(9);
        refused("already voted for epoch 9");
        replica.stamp = Fixtures.stamp(1, 1);
        request(9);
        assertEquals(1, votes(), "the same vote again, for one who does not count it twice");
        subject.outputs.clear();
        sibling.currentEpoch = 9;
        sibling.send(sibling.link, new BusMessage.FailoverAuthRequest(sibling.header()));
        assertEquals(0, votes());
        request(8);
        refused("reqEpoch (8) < curEpoch(9)");
    }

    @Test
    void theSameShardIsNotVotedForAgainSoon() {
        prepare();
        request(9);
        request(10);
        refused("can't vote about this master before 2000 milliseconds");
        subject.nowMs += 2000;
        request(10);
        assertEquals(1, votes());
    }

    @Test
    void onlyAReplicaOfAFailedPrimaryGetsAVote() {
        prepare();
        replica.primary = null;
        replica.ping();
        request(9);
        refused("it is a master node");
    }

    @Test
    void aLivingPrimaryIsReplacedOnlyWhenAnOperatorWantsIt() {
        prepare();
        Subject other = Subject.fresh();
        Peer primary = new Peer(other, 'a');
        Peer candidate = new Peer(other, 'b');
        becomesVoter(other);
        primary.slots = SlotSet.of(1);
        primary.ping();
        candidate.primary = primary.id;
        candidate.slots = primary.slots;
        candidate.ping();
        other.outputs.clear();
        candidate.currentEpoch = 9;
        candidate.send(candidate.link, new BusMessage.FailoverAuthRequest(candidate.header()));
        assertEquals(0, other.sent(BusMessage.FailoverAuthAck.class).size());
        candidate.messageFlags = BusHeader.FORCE_ACK;
        candidate.send(candidate.link, new BusMessage.FailoverAuthRequest(candidate.header()));
        assertEquals(1, other.sent(BusMessage.FailoverAuthAck.class).size());
    }

    @Test
    void anEmptyReplicaDoesNotBeatOneWithData() {
        prepare();
        Peer sibling = new Peer(subject, 'd');
        sibling.primary = failed.id;
        sibling.slots = failed.slots;
        sibling.offset = 100;
        sibling.ping();
        request(9);
        refused("it has no data, and " + sibling.id + " has");
        replica.offset = 50;
        request(9);
        assertEquals(1, votes());
    }

    private Peer siblingAt(long offset) {
        Peer sibling = new Peer(subject, 'd');
        sibling.primary = failed.id;
        sibling.slots = failed.slots;
        sibling.configEpoch = 1;
        sibling.offset = offset;
        sibling.ping();
        return sibling;
    }

    private boolean getsVote(Peer candidate, long epoch) {
        subject.outputs.clear();
        candidate.currentEpoch = epoch;
        candidate.stamp = Fixtures.stamp(epoch, 1);
        candidate.send(candidate.link, new BusMessage.FailoverAuthRequest(candidate.header()));
        return votes() > 0;
    }

    /** The first candidate may have won the election, but was paused before it received the votes. */
    @Test
    void whoHasLessDataDoesNotOvertakeWhoHasHadVotes() {
        prepare();
        Peer sibling = siblingAt(50);
        replica.offset = 100;
        replica.ping();
        assertTrue(getsVote(replica, 9));
        subject.nowMs += 600;
        assertFalse(getsVote(sibling, 10));
        refused(sibling, "I have voted for " + replica.id + " recently, which has more data");
        subject.nowMs += 600;
        assertTrue(getsVote(replica, 11), "it may ask again, and keeps others away no longer by that");
        subject.nowMs += 900;
        assertTrue(getsVote(sibling, 12));
    }

    @Test
    void whoHasMoreDataNeedNotWaitLong() {
        prepare();
        Peer sibling = siblingAt(200);
        replica.offset = 100;
        replica.ping();
        assertTrue(getsVote(replica, 9));
        subject.nowMs += 600;
        assertTrue(getsVote(sibling, 10));
    }

    @Test
    void aPrimaryThatIsBackWithAnOldSnapshotIsReplacedOnlyByWhoHasMore() {
        prepare();
        failed.stamp = Fixtures.stamp(1, 10, 0, 0, false, true, false);
        failed.offset = 50;
        failed.ping();
        replica.offset = 50;
        request(9);
        refused("its master is back, and has no less data");
        replica.offset = 51;
        request(9);
        assertEquals(1, votes());
    }

    /** Only the candidate has heard that its primary got slot 4. */
    @Test
    void aShardGetsNoSecondPrimaryAlthoughTheFirstHasFailed() {
        prepare();
        Peer successor = new Peer(subject, 'd');
        successor.primary = failed.id;
        successor.ping();
        successor.primary = null;
        successor.configEpoch = 8;
        successor.currentEpoch = 8;
        successor.slots = failed.slots;
        successor.ping();
        witness.send(witness.link, new BusMessage.Fail(witness.header(), successor.id));
        replica.slots = SlotSet.of(4);
        request(9);
        refused("its master has a successor");
    }

    @Test
    void aClaimOlderThanTheOwnersIsRefused() {
        prepare();
        replica.slots = SlotSet.of(1, 3);
        request(9);
        refused("slot 3 epoch (2) > reqEpoch (1)");
    }

    @Test
    void whoMayHaveForgottenAVoteWaitsUntilNoElectionOfItCanBeOpen() {
        NodesFile file = Fixtures.nodesFile(
                List.of(
                        entry(subject.gossip.myself(), SlotSet.of(5), NodeFlag.MYSELF, NodeFlag.PRIMARY),
                        entry(failed.id, SlotSet.of(1, 2), NodeFlag.PRIMARY, NodeFlag.FAIL),
                        entry(witness.id, SlotSet.of(3), NodeFlag.PRIMARY)),
                Map.of(), Map.of(), 8, 7);
        Subject restored = Subject.restored(file, "cut off");
        Peer late = new Peer(restored, 'b');
        late.primary = failed.id;
        late.ping();
        restored.outputs.clear();
        late.currentEpoch = 9;
        late.send(late.link, new BusMessage.FailoverAuthRequest(late.header()));
        restored.pass(5000);
        late.currentEpoch = 10;
        late.send(late.link, new BusMessage.FailoverAuthRequest(late.header()));
        assertEquals(0, restored.sent(BusMessage.FailoverAuthAck.class).size());
        for (NodeId id : List.of(witness.id, failed.id)) {
            Peer heard = new Peer(restored, id);
            heard.slots = id.equals(witness.id) ? SlotSet.of(3) : SlotSet.of(1, 2);
            heard.ping();
        }
        restored.pass(200);
        late.send(late.link, new BusMessage.FailoverAuthRequest(late.header()));
        assertEquals(0, restored.sent(BusMessage.FailoverAuthAck.class).size());
        late.currentEpoch = 11;
        late.send(late.link, new BusMessage.FailoverAuthRequest(late.header()));
        assertEquals(1, restored.sent(BusMessage.FailoverAuthAck.class).size());
    }

    private static NodesFile.Entry entry(NodeId id, SlotSet slots, NodeFlag... flags) {
        return new NodesFile.Entry(
                id, "10.0.0.9", 1, 0, 2, "", "", "", id.hex(), Set.of(flags), null, 0, 0, 1, true, slots);
    }
}
