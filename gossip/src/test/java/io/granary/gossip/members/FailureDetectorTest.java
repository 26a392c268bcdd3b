package io.granary.gossip.members;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.granary.gossip.BusMessage;
import io.granary.gossip.Fixtures;
import io.granary.gossip.Input;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.ReplicationStatus;
import io.granary.gossip.machine.Neighbourhood;
import io.granary.gossip.machine.Neighbourhood.Machine;
import io.granary.gossip.machine.Peer;
import io.granary.gossip.machine.Peer.Subject;
import io.granary.slots.SlotSet;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class FailureDetectorTest {

    private final Neighbourhood neighbourhood = new Neighbourhood();

    @Test
    void aMajorityThatSuspectsANodeAgreesThatItFailed() {
        List<Machine> members = neighbourhood.cluster(3);
        members.get(2).stop();
        neighbourhood.pass(900);
        assertFalse(members.get(0).sees(members.get(2)).is(NodeFlag.PFAIL));
        neighbourhood.pass(1500);
        for (Machine member : members.subList(0, 2)) {
            assertTrue(member.sees(members.get(2)).is(NodeFlag.FAIL));
            assertFalse(member.sees(members.get(2)).is(NodeFlag.PFAIL));
            assertFalse(member.view.ok());
        }
        assertTrue(members.stream().anyMatch(m -> m.sent.stream().anyMatch(BusMessage.Fail.class::isInstance)));
    }

    @Test
    void aMinorityOnlySuspects() {
        List<Machine> members = neighbourhood.cluster(3);
        neighbourhood.isolate(members.get(0));
        neighbourhood.pass(5000);
        Machine alone = members.get(0);
        for (Machine other : members.subList(1, 3)) {
            assertTrue(alone.sees(other).is(NodeFlag.PFAIL));
            assertFalse(alone.sees(other).is(NodeFlag.FAIL));
            assertTrue(other.sees(alone).is(NodeFlag.FAIL));
        }
        assertFalse(alone.view.ok());
    }

    @Test
    void reportsOfNodesWithoutSlotsDoNotCount() {
        List<Machine> members = neighbourhood.cluster(3);
        Machine slotless = neighbourhood.machine();
        neighbourhood.meet(slotless, members.get(0));
        neighbourhood.pass(2000);
        neighbourhood.isolate(members.get(0), slotless);
        neighbourhood.pass(4000);
        assertTrue(members.get(0).sees(members.get(1)).is(NodeFlag.PFAIL));
        assertFalse(members.get(0).sees(members.get(1)).is(NodeFlag.FAIL));
    }

    @ParameterizedTest
    @CsvSource({"1800, true", "2200, false"})
    void theReportOfAPrimaryAgainstItselfCountsForTwoTimeouts(int ageMs, boolean counts) {
        Subject replica = Subject.fresh();
        List<Peer> primaries = List.of(new Peer(replica, 'a'), new Peer(replica, 'b'), new Peer(replica, 'c'));
        Peer behind = primaries.getLast();
        behind.stamp = Fixtures.stamp(7, 1, 0, 0, false, true, false);
        for (Peer primary : primaries) {
            primary.slots = SlotSet.of(primaries.indexOf(primary));
            primary.ping();
        }
        assertEquals("OK", replica.ask(new OperatorRequest.Replicate(behind.id.hex(), false)));
        replica.give(new Input.Replicated(new ReplicationStatus(200, ReplicationStatus.NO_EPOCH, 0, true, true)));
        replica.pass(ageMs);
        assertTrue(behind.seen().is(NodeFlag.PFAIL));

        primaries.getFirst().reconnect();
        primaries.getFirst().ping(Fixtures.entry(behind.id, 0, 0, "10.0.0.9", 0, 0, behind.busPort, NodeFlag.PFAIL.bit()));

        assertEquals(counts, behind.seen().is(NodeFlag.FAIL));
    }

    @Test
    void aFailedPrimaryThatAnswersIsClearedAfterTwoTimeouts() {
        List<Machine> members = neighbourhood.cluster(3);
        Machine back = members.get(2);
        back.stop();
        neighbourhood.pass(2400);
        assertTrue(members.get(0).sees(back).is(NodeFlag.FAIL));
        back.start();
        neighbourhood.pass(500);
        assertTrue(members.get(0).sees(back).is(NodeFlag.FAIL));
        neighbourhood.pass(4000);
        assertFalse(members.get(0).sees(back).is(NodeFlag.FAIL));
        for (Machine member : members) {
            assertTrue(member.view.ok());
        }
    }

    @Test
    void aFailedNodeWithoutSlotsIsClearedAtOnce() {
        List<Machine> members = neighbourhood.cluster(3);
        Machine slotless = neighbourhood.machine();
        neighbourhood.meet(slotless, members.get(0));
        neighbourhood.pass(2000);
        slotless.stop();
        neighbourhood.pass(2400);
        assertTrue(members.get(0).sees(slotless).is(NodeFlag.FAIL));
        slotless.start();
        neighbourhood.pass(400);
        assertFalse(members.get(0).sees(slotless).is(NodeFlag.FAIL));
    }

    @Test
    void aNodeThatStartsSuspectsAPeerWhoseConnectionNeverOpens() {
        List<Machine> members = neighbourhood.cluster(2);
        Machine restarted = members.get(0);
        // the file must not tell of an open ping
        restarted.ask(new OperatorRequest.SaveConfig());
        restarted.stop();
        neighbourhood.isolate(restarted);
        restarted.start();
        neighbourhood.pass(Neighbourhood.NODE_TIMEOUT_MS + 200);
        assertTrue(restarted.sees(members.get(1)).is(NodeFlag.PFAIL));
    }

    @Test
    void aResumedNodeDoesNotSuspectItsPeers() {
        List<Machine> members = neighbourhood.cluster(3);
        Machine paused = members.get(0);
        paused.paused = true;
        neighbourhood.pass(800);
        paused.paused = false;
        paused.give(new Input.Tick());
        assertFalse(paused.sees(members.get(1)).is(NodeFlag.PFAIL));
        assertFalse(paused.sees(members.get(2)).is(NodeFlag.PFAIL));
    }

    @Test
    @Tag("system")
    void reportsAreCountedForOperators() {
        List<Machine> members = neighbourhood.cluster(5);
        Machine gone = members.get(4);
        gone.stop();
        neighbourhood.pass(3000);
        assertEquals("3", members.get(0).ask(new OperatorRequest.CountFailureReports(gone.id().hex())));
        assertEquals("0", members.get(0).ask(new OperatorRequest.CountFailureReports(members.get(1).id().hex())));
        assertEquals("ERR Unknown node x", members.get(0).ask(new OperatorRequest.CountFailureReports("x")));
    }
}
