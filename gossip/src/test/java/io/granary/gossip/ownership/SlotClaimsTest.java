package io.granary.gossip.ownership;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import io.granary.gossip.Fixtures;
import io.granary.gossip.Input;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.Output;
import io.granary.gossip.machine.Peer;
import io.granary.gossip.machine.Peer.Subject;
import io.granary.gossip.nodesfile.NodesFile;
import io.granary.slots.SlotSet;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class SlotClaimsTest {

    private final Subject subject = Subject.fresh();
    private final Peer a = new Peer(subject, 'a');
    private final Peer b = new Peer(subject, 'b');

    private void claims(Peer peer, long epoch, SlotSet slots) {
        peer.currentEpoch = Math.max(peer.currentEpoch, epoch);
        peer.configEpoch = epoch;
        peer.slots = slots;
        peer.ping();
    }

    private NodeId owner(int slot) {
        NodeView owner = subject.view.owner(slot);
        return owner == null ? null : owner.id();
    }

    @Test
    void anUnassignedSlotGoesToTheNodeThatClaimsIt() {
        claims(a, 0, SlotSet.range(0, 9));
        assertEquals(a.id, owner(0));
        assertEquals(a.id, owner(9));
        assertNull(owner(10));
    }

    @Test
    void theGreaterEpochTakesASlotAndAnEqualOneDoesNot() {
        claims(a, 3, SlotSet.range(0, 9));
        claims(b, 3, SlotSet.range(5, 19));
        assertEquals(a.id, owner(5));
        assertEquals(b.id, owner(10));
        claims(b, 4, SlotSet.range(5, 19));
        assertEquals(b.id, owner(5));
        assertEquals(a.id, owner(4));
    }

    @Test
    void claimsHeardInAnyOrderGiveTheSameOwners() {
        claims(b, 4, SlotSet.range(5, 19));
        claims(a, 3, SlotSet.range(0, 9));
        assertEquals(b.id, owner(5));
        assertEquals(a.id, owner(4));
    }

    /** The heartbeat was delayed by a partition. Had it withdrawn the claim, this node would forget the slot. */
    @Test
    void aHeartbeatFromBeforeTheReportedClaimOfATargetWithdrawsNothing() {
        subject.ask(new OperatorRequest.AddSlots(new int[] {100, 101}));
        claims(a, 3, SlotSet.range(0, 9));
        assertEquals("OK", subject.ask(new OperatorRequest.SetSlotMigrating(100, a.id.hex())));
        b.send(b.link, new BusMessage.Update(b.header(), 3, a.id, SlotSet.of(100)));
        assertEquals(a.id, owner(100));

        a.ping();
        subject.ask(new OperatorRequest.SaveConfig());
        assertTrue(subject.lastSave().text().contains(" arrivals " + a.id + ":100"), subject.lastSave()::text);
    }

    /** A former replica of Redis 7.0 has no shard ID of its own, so it seems to be a primary of the same shard. */
    @Test
    void aFormerReplicaWithOtherSlotsDoesNotBlockAFailover() {
        Peer c = new Peer(subject, 'c');
        claims(a, 3, SlotSet.range(0, 9));
        for (Peer replica : List.of(b, c)) {
            replica.primary = a.id;
            claims(replica, 3, SlotSet.range(0, 9));
            replica.primary = null;
        }
        claims(c, 11, SlotSet.of(100));

        claims(b, 10, SlotSet.range(0, 9));
        assertEquals(b.id, owner(0));
    }

    /** The successor's first message is from the time when it was a replica, and its primary had not given slot 9 away yet. */
    @Test
    void anOldMessageDoesNotRenewTheClaimOfAnAbandonedSlot() {
        claims(a, 3, SlotSet.range(0, 9));
        b.primary = a.id;
        claims(b, 3, SlotSet.range(0, 9));
        a.primary = b.id;
        claims(a, 20, SlotSet.range(0, 8));
        assertEquals(b.id, owner(9));

        b.ping();
        assertThatOwnerOfNineIsNotCorrected();
    }

    @Test
    void aSlotThatWasClaimedInAnEarlierEpochIsNotToldInTheLaterOne() {
        claims(a, 3, SlotSet.of(100));
        a.send(a.link, new BusMessage.Update(a.header(), 20, b.id, SlotSet.range(0, 8)));

        claims(b, 4, SlotSet.range(0, 9));
        assertThatOwnerOfNineIsNotCorrected();
    }

    /** An UPDATE would make the true owner delete its keys. */
    private void assertThatOwnerOfNineIsNotCorrected() {
        Peer target = new Peer(subject, 'c');
        subject.outputs.clear();
        claims(target, 10, SlotSet.of(9));
        assertEquals(List.of(), subject.sent(BusMessage.Update.class));
        assertEquals(target.id, owner(9));
    }

    /** The code for a claim of many slots differs from the code for a few slots. Both must have the same result. */
    @Test
    void oneClaimOfManySlotsTakesWhatItsPartsWouldTake() {
        subject.ask(new OperatorRequest.AddSlots(IntStream.range(0, 300).toArray()));
        claims(a, 9, SlotSet.range(300, 999));
        claims(a, 9, SlotSet.range(300, 799));
        subject.outputs.clear();
        claims(b, 5, SlotSet.range(100, 1199));
        assertEquals(List.of("0-99", "300-799", "100-299 800-1199"),
                List.of(subject.view.myself(), subject.view.node(a.id), subject.view.node(b.id)).stream()
                        .map(node -> subject.view.ownedBy(node).toString()).toList());
        assertTrue(subject.outputs.stream().anyMatch(output -> output instanceof Output.DropKeys keys
                && Arrays.equals(keys.slots(), IntStream.range(100, 300).toArray())), subject.outputs::toString);
        claims(b, 10, SlotSet.range(100, 1199));
        assertEquals("100-1199", subject.view.ownedBy(subject.view.node(b.id)).toString());
        claims(a, 10, SlotSet.range(300, 999));
        assertEquals(b.id, owner(300));
    }

    @Test
    void anOldMessageOfANodeClaimsInItsOldEpoch() {
        claims(a, 7, SlotSet.of(1));
        claims(b, 5, SlotSet.of(2));
        claims(a, 4, SlotSet.of(1, 2));
        assertEquals(b.id, owner(2));
    }

    @Test
    void slotsLostToAnotherNodeAreEmptiedBehindTheViewThatSaysSo() {
        subject.ask(new OperatorRequest.AddSlots(new int[] {1, 2, 3}));
        subject.outputs.clear();
        claims(a, 9, SlotSet.of(2, 3, 4));
        int view = -1;
        int drop = -1;
        for (int i = 0; i < subject.outputs.size(); i++) {
            if (subject.outputs.get(i) instanceof Output.Publish publish
                    && publish.view().owner(2) == publish.view().node(a.id)) {
                view = view < 0 ? i : view;
            } else if (subject.outputs.get(i) instanceof Output.DropKeys keys) {
                assertArrayEquals(new int[] {2, 3}, keys.slots());
                drop = i;
            }
        }
        assertTrue(view >= 0 && view < drop, subject.outputs::toString);
        assertTrue(subject.view.isMine(1));
    }

    @Test
    void aSlotThatIsBeingImportedWaitsForTheOperator() {
        claims(a, 3, SlotSet.of(7));
        subject.ask(new OperatorRequest.SetSlotImporting(7, a.id.hex()));
        claims(b, 9, SlotSet.of(7));
        assertEquals(a.id, owner(7));
        claims(b, 9, SlotSet.range(0, 4999));
        assertEquals(a.id, owner(7), "nor among many");
        assertEquals(b.id, owner(8));
        subject.ask(new OperatorRequest.SetSlotStable(7));
        claims(b, 9, SlotSet.of(7));
        assertEquals(b.id, owner(7));
    }

    @Test
    void aSlotThatIsReopenedBetweenDelslotsAndAddslotsStillIgnoresItsFormerOwner() {
        claims(a, 3, SlotSet.of(7, 8));
        subject.ask(new OperatorRequest.DelSlots(new int[] {7}));
        assertEquals("OK", subject.ask(new OperatorRequest.Reopen(7, a.id.hex())));
        a.ping();
        assertEquals("OK", subject.ask(new OperatorRequest.AddSlots(new int[] {7})));
        a.ping();
        assertTrue(subject.view.isMine(7));
        assertEquals(a.id, subject.view.migratingTo(7).id());
    }

    @Test
    void aSlotThatItsOwnerGivesUpStaysUntilAnotherNodeClaimsIt() {
        claims(a, 9, SlotSet.of(1, 2));
        claims(a, 9, SlotSet.of(1));
        assertEquals(a.id, owner(2));
        claims(b, 1, SlotSet.of(2));
        assertEquals(b.id, owner(2));
    }

    @Test
    void aSlotThatWasGivenUpIsNotToldAsAFact() {
        claims(a, 9, SlotSet.of(1, 2));
        claims(a, 9, SlotSet.of(1));
        subject.outputs.clear();
        claims(b, 3, SlotSet.of(1));
        BusMessage.Update update = subject.sent(BusMessage.Update.class).getFirst();
        assertEquals("1", update.slots().toString());
    }

    @Test
    void aClaimFromThePastIsCorrectedBeforeItIsAnswered() {
        claims(a, 9, SlotSet.of(1, 2));
        subject.ask(new OperatorRequest.AddSlots(new int[] {3}));
        subject.ask(new OperatorRequest.BumpEpoch());
        subject.outputs.clear();
        claims(b, 3, SlotSet.of(2, 3, 4));
        List<BusMessage.Update> updates = subject.sent(BusMessage.Update.class);
        List<NodeId> told = updates.stream().map(BusMessage.Update::node).toList();
        assertEquals(Set.of(a.id, subject.gossip.myself()), Set.copyOf(told));
        List<Output> sends = subject.outputs.stream().filter(Output.Send.class::isInstance).toList();
        assertTrue(((Output.Send) sends.getLast()).message() instanceof BusMessage.Heartbeat);
        assertTrue(sends.stream().allMatch(send -> ((Output.Send) send).link() == b.link));
        assertEquals(b.id, owner(4));
    }

    @Test
    void anUpdateTellsOfANewOwner() {
        claims(a, 3, SlotSet.of(1));
        claims(b, 1, SlotSet.of(2));
        a.send(a.link, new BusMessage.Update(a.header(), 8, b.id, SlotSet.of(1, 2)));
        assertEquals(b.id, owner(1));
        assertEquals(8, b.seen().configEpoch());
        a.send(a.link, new BusMessage.Update(a.header(), 8, b.id, SlotSet.of(1, 2, 3)));
        assertEquals(b.id, owner(3));
        a.send(a.link, new BusMessage.Update(a.header(), 7, b.id, SlotSet.of(1, 2, 4)));
        assertNull(owner(4));
    }

    @Test
    void anUpdateDoesNotChangeWhatThisNodeOwns() {
        subject.ask(new OperatorRequest.AddSlots(new int[] {1}));
        a.send(a.link, new BusMessage.Update(a.header(), 99, subject.gossip.myself(), SlotSet.EMPTY));
        assertTrue(subject.view.isMine(1));
    }

    @Test
    void aStrangersClaimIsNotHeard() {
        Peer stranger = new Peer(subject, new NodeId("f".repeat(40)));
        claims(stranger, 9, SlotSet.of(1));
        assertNull(owner(1));
        assertNull(stranger.seen());
    }

    @Test
    void aPrimaryThatBecameAReplicaInItsShardHandsItsSlotsOver() {
        claims(a, 3, SlotSet.range(0, 99));
        b.primary = a.id;
        claims(b, 3, SlotSet.range(0, 99));
        assertEquals("slave", NodeFlag.words(b.seen().flags()));
        assertEquals(a.seen().shard(), b.seen().shard());
        b.primary = null;
        claims(b, 4, SlotSet.range(0, 99));
        assertEquals(b.id, owner(50));
        a.primary = b.id;
        claims(a, 4, SlotSet.range(0, 99));
        assertEquals(b.id, a.seen().primary());
        assertEquals(b.id, owner(0));
    }

    /** The successor has won a slot of a hand-over, and has not been heard since. */
    @Test
    void aReplacedPrimaryTellsTheSlotsThatItsSuccessorHasWon() {
        claims(new Peer(subject, 'c'), 2, SlotSet.of(20, 21));
        claims(a, 3, SlotSet.of(1));
        b.primary = a.id;
        claims(b, 3, SlotSet.of(1));

        a.primary = b.id;
        a.stamp = Fixtures.stamp(1, 1);
        claims(a, 4, SlotSet.of(1, 20));
        assertEquals(b.id, owner(20));
    }

    @Test
    void aReplicasClaimIsItsPrimarysAndMovesNothing() {
        claims(a, 3, SlotSet.of(1));
        b.primary = a.id;
        claims(b, 9, SlotSet.of(1, 2));
        assertEquals(a.id, owner(1));
        assertNull(owner(2));
    }

    @Test
    void wordsFromBeforeAPauseChangeNothing() {
        a.stamp = Fixtures.stamp(1, 10);
        claims(a, 3, SlotSet.of(1));
        a.reconnect();
        a.stamp = Fixtures.stamp(1, 12);
        claims(a, 5, SlotSet.of(2));
        a.stamp = Fixtures.stamp(1, 11);
        a.slots = SlotSet.of(3);
        a.ping();
        assertNull(owner(3));
        // A new process of the same node is believed only on a newer connection.
        a.stamp = Fixtures.stamp(2, 1);
        a.reconnect();
        claims(a, 6, SlotSet.of(4));
        assertEquals(a.id, owner(4));
        a.stamp = Fixtures.stamp(1, 99);
        a.link = a.ourLink;
        claims(a, 7, SlotSet.of(5));
        assertNull(owner(5));
    }

    @Test
    void aSlotThatWasGivenUpIsRememberedAsSuch() {
        claims(a, 3, SlotSet.range(0, 9));
        claims(a, 7, SlotSet.range(0, 4));
        subject.pass(200);
        String saved = subject.lastSave().text();
        NodesFile.Loaded loaded =
                (NodesFile.Loaded) NodesFile.load(saved.getBytes(StandardCharsets.ISO_8859_1), null);
        Subject restored = Subject.restored(loaded.file(), null);
        Peer taker = new Peer(restored, b.id);
        taker.currentEpoch = 7;
        restored.outputs.clear();
        claims(taker, 5, SlotSet.range(5, 9));
        assertEquals(b.id, restored.view.owner(7).id());
        assertEquals(List.of(), restored.sent(BusMessage.Update.class));
    }

    @Test
    void aReplicaDoesNotClaimWhatItsPrimaryHasGivenUp() {
        claims(a, 3, SlotSet.range(0, 9));
        assertEquals("OK", subject.ask(new OperatorRequest.Replicate(a.id.hex(), false)));
        claims(a, 7, SlotSet.range(0, 4));
        subject.outputs.clear();
        b.ping();
        BusHeader told = subject.sent(BusMessage.Heartbeat.class).getLast().header();
        assertEquals(7, told.configEpoch());
        assertEquals(SlotSet.range(0, 4), told.slots());
    }

    @Test
    void aPrimaryWhoseLastSlotItsSuccessorHasGivenOnFollowsTheSuccessor() {
        subject.give(new Input.Reconfigured(Fixtures.onPort(7000, 1000,
                Fixtures.replicas(10, false, 1, false, 10_000))));
        subject.ask(new OperatorRequest.AddSlots(new int[] {0, 1, 2, 3}));
        b.primary = subject.gossip.myself();
        claims(b, 0, SlotSet.range(0, 3));
        b.primary = null;
        claims(b, 5, SlotSet.EMPTY);
        claims(b, 5, SlotSet.range(0, 2));
        assertTrue(subject.view.myself().isPrimary());
        claims(a, 6, SlotSet.of(3, 20));
        assertEquals(b.id, subject.view.myself().primary());
    }

    @Test
    void aPrimaryFollowsTheReplicaThatHasReplacedItWithFewerSlots() {
        leadWithReplicaB();
        b.primary = null;
        claims(b, 5, SlotSet.range(0, 2));
        assertEquals(b.id, subject.view.myself().primary());
        assertNull(owner(3));
        assertTrue(subject.outputs.stream().noneMatch(Output.DropKeys.class::isInstance), subject.outputs::toString);
    }

    @Test
    void anUpdateTellsAPrimaryThatItsReplicaHasReplacedItWithFewerSlots() {
        leadWithReplicaB();
        a.send(a.link, new BusMessage.Update(a.header(), 5, b.id, SlotSet.range(0, 2)));
        assertEquals(b.id, subject.view.myself().primary());
    }

    /** While this replica was away, its sibling may have been reset, and may have got these slots by a move. */
    @Test
    void aReplicaFollowsASiblingWithSomeSlotsOnlyWhenItsPrimaryDoes() {
        claims(a, 3, SlotSet.range(0, 3));
        subject.ask(new OperatorRequest.Replicate(a.id.hex(), false));
        b.primary = a.id;
        claims(b, 3, SlotSet.range(0, 3));
        b.primary = null;
        claims(b, 5, SlotSet.range(0, 2));
        assertEquals(a.id, subject.view.myself().primary());
        assertEquals(a.id, owner(3));

        a.primary = b.id;
        claims(a, 5, SlotSet.range(0, 2));
        assertEquals(b.id, subject.view.myself().primary());
    }

    /** The node has left its primary without a new shard ID, and an operator gives it one slot. */
    @Test
    void aPrimaryKeepsItsOtherSlotsIfAFormerReplicaGetsOneLater() {
        leadWithReplicaB();
        b.primary = null;
        claims(b, 0, SlotSet.EMPTY);
        claims(b, 5, SlotSet.of(0));
        assertEquals(b.seen().shard(), subject.view.myself().shard());
        assertEquals("1-3", subject.view.ownedBy(subject.view.myself()).toString());
    }

    private void leadWithReplicaB() {
        subject.ask(new OperatorRequest.AddSlots(new int[] {0, 1, 2, 3}));
        b.primary = subject.gossip.myself();
        claims(b, 0, SlotSet.range(0, 3));
    }
}
