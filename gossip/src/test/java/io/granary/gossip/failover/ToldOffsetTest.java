package io.granary.gossip.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import io.granary.gossip.Fixtures;
import io.granary.gossip.Input;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.ReplicationStatus;
import io.granary.gossip.machine.Neighbourhood;
import io.granary.gossip.machine.Neighbourhood.Machine;
import io.granary.gossip.machine.Peer;
import io.granary.gossip.machine.Peer.Subject;
import io.granary.gossip.nodesfile.NodesFile;
import io.granary.slots.SlotSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * The offset that a replica tells the other nodes. If its primary has lost data, the two compare their offsets, and the one with less
 * follows the other.
 */
final class ToldOffsetTest {

    private static final NodeId PRIMARY = new NodeId("a".repeat(40));
    private static final long HISTORY_EPOCH = 4;

    private long sequence;

    private void stamp(Peer peer, boolean behind) {
        peer.stamp = Fixtures.stamp(7, ++sequence, 0, 0, false, behind, false);
    }

    /** A replica has this offset in its replication log. Returns the offset that it tells its primary. */
    private static long told(Subject replica, Peer primary, long offset, boolean linked) {
        replica.give(new Input.Replicated(new ReplicationStatus(offset, HISTORY_EPOCH, linked ? 0 : Long.MAX_VALUE, true, linked)));
        replica.outputs.clear();
        primary.ping();
        return replica.sent(BusMessage.Heartbeat.class).getLast().header().offset();
    }

    @Test
    void aReplicaThatWasInStepHasAllItsDataWhenItsPrimaryHasAnotherAddress() {
        Subject replica = Subject.fresh();
        Peer primary = new Peer(replica, 'a');
        primary.slots = SlotSet.of(5);
        primary.offset = 50;
        stamp(primary, false);
        primary.ping();
        assertEquals("OK", replica.ask(new OperatorRequest.Replicate(primary.id.hex(), false)));
        assertEquals(200, told(replica, primary, 200, true));
        assertEquals(200, told(replica, primary, 200, false));
    }

    @Test
    void anOldPrimaryHasMoreThanASuccessorThatCameBackWithLess() {
        Subject old = Subject.fresh();
        old.ask(new OperatorRequest.AddSlots(new int[] {5}));
        Peer successor = new Peer(old, 'a');
        successor.primary = old.gossip.myself();
        stamp(successor, false);
        successor.ping();
        successor.primary = null;
        successor.slots = SlotSet.of(5);
        successor.configEpoch = 9;
        successor.currentEpoch = 9;
        successor.offset = 50;
        stamp(successor, true);
        successor.ping();
        assertEquals(successor.id, old.view.myself().primary());
        assertEquals(100, told(old, successor, 100, false));
    }

    /** The files of the replica are from before its last full sync, and end with changes that its primary has never had. */
    @Test
    void aReplicaThatStartsAgainHasNoMoreThanItsPrimary() {
        NodeId me = new NodeId("5".repeat(40));
        Subject replica = Subject.restored(Fixtures.nodesFile(
                List.of(entry(me, PRIMARY, SlotSet.EMPTY, NodeFlag.MYSELF, NodeFlag.REPLICA),
                        entry(PRIMARY, null, SlotSet.of(5), NodeFlag.PRIMARY)),
                Map.of(), Map.of(), 8, 7), null);
        Peer primary = new Peer(replica, PRIMARY);
        primary.slots = SlotSet.of(5);
        primary.offset = 70;
        stamp(primary, false);
        primary.ping();
        assertEquals(70, told(replica, primary, 100, false));
        primary.offset = 60;
        stamp(primary, true);
        primary.ping();
        assertEquals(70, told(replica, primary, 100, false));
    }

    /** The primary has lost all data, so only the sibling knows the later history. */
    @Test
    void aReplicaHasLessThanASiblingWithALaterHistory() {
        Subject replica = Subject.fresh();
        Peer primary = new Peer(replica, 'a');
        primary.slots = SlotSet.of(5);
        stamp(primary, true);
        primary.ping();
        assertEquals("OK", replica.ask(new OperatorRequest.Replicate(primary.id.hex(), false)));
        assertEquals(200, told(replica, primary, 200, true));
        Peer sibling = new Peer(replica, 'b');
        sibling.primary = primary.id;
        sibling.offset = 150;
        for (long epoch : new long[] {ReplicationStatus.NO_EPOCH, HISTORY_EPOCH - 1, HISTORY_EPOCH, HISTORY_EPOCH + 1}) {
            sibling.stamp = new BusHeader.Stamp(8, ++sequence, 0, 0, false, false, false, epoch);
            sibling.ping();
            assertEquals(epoch > HISTORY_EPOCH ? 149 : 200, told(replica, primary, 200, false));
        }
        assertEquals(200, told(replica, primary, 200, true), "a replica that is in step has the history of its primary");
    }

    /** The header has no room for the epoch of the primary's history. */
    @Test
    void aHistoryOfAnyAgeIsCompared() {
        Neighbourhood hood = new Neighbourhood();
        Machine primary = hood.machine();
        assertEquals("OK", primary.ask(new OperatorRequest.SetConfigEpoch(10_000)));
        assertEquals("OK", primary.ask(new OperatorRequest.AddSlots(SlotSet.ALL.toArray())));
        Machine replica = hood.machine();
        hood.meet(replica, primary);
        hood.pass(2000);
        assertEquals("OK", replica.ask(new OperatorRequest.Replicate(primary.id().hex(), false)));
        replica.give(new Input.Replicated(new ReplicationStatus(200, HISTORY_EPOCH, 0, true, true)));
        replica.give(new Input.Replicated(new ReplicationStatus(200, HISTORY_EPOCH, Long.MAX_VALUE, true, false)));
        primary.give(new Input.Replicated(new ReplicationStatus(100, HISTORY_EPOCH + 1, 0, true, true)));
        hood.pass(2000);

        primary.give(new Input.StartedBehind());
        hood.pass(5000);

        assertTrue(primary.view.myself().isPrimary() && primary.view.ok(), primary.log::toString);
    }

    private static NodesFile.Entry entry(NodeId id, NodeId primary, SlotSet slots, NodeFlag... flags) {
        return new NodesFile.Entry(
                id, "10.0.0.1", 7000, 0, 17000, "", "", "", PRIMARY.hex(), Set.of(flags), primary, 0, 0, 1, false, slots);
    }
}
