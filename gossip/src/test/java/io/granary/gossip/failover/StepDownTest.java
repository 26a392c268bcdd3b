package io.granary.gossip.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import io.granary.gossip.Fixtures;
import io.granary.gossip.Input;
import io.granary.gossip.MessageType;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.Output;
import io.granary.gossip.PingExtension;
import io.granary.gossip.ReplicationStatus;
import io.granary.gossip.machine.Neighbourhood;
import io.granary.gossip.machine.Neighbourhood.Machine;
import io.granary.gossip.machine.Peer;
import io.granary.gossip.nodesfile.NodesFile;
import io.granary.slots.SlotSet;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A primary that has restarted with incomplete data, and the messages that it sends to its peers. */
final class StepDownTest {

    private final Peer.Subject primary = Peer.Subject.fresh();

    private List<Output.Send> sentOver(long link) {
        return primary.outputs.stream()
                .filter(Output.Send.class::isInstance).map(Output.Send.class::cast)
                .filter(sent -> sent.link() == link).toList();
    }

    /**
     * A Redis or Valkey node has one open ping at a time. It gets no PONG while the primary lacks data, because it would
     * treat the primary as healthy.
     */
    @Test
    void aPingToAPrimaryThatLacksDataIsAnsweredLater() {
        primary.ask(new OperatorRequest.AddSlots(new int[] {5}));
        Peer redis = new Peer(primary, '1');
        Peer replica = new Peer(primary, '2');
        replica.primary = primary.gossip.myself();
        replica.stamp = Fixtures.stamp(7, 1, 0, 0, false, false, false);
        replica.ping();
        primary.give(new Input.StartedBehind());
        assertTrue(primary.gossip.diagnostics().behind());
        primary.outputs.clear();
        redis.ping();
        assertEquals(List.of(), sentOver(redis.link));
        replica.stamp = Fixtures.stamp(7, 2, 0, 0, false, false, false);
        replica.ping();
        primary.pass(100);
        assertFalse(primary.gossip.diagnostics().behind());
        assertEquals(MessageType.PONG, sentOver(redis.link).getFirst().message().type());
    }

    /** The directory may predate the promise of the cluster, and Redis does not report that promise. */
    @Test
    void aMessageOfRedisDoesNotProveThatTheClusterHasNoPromise() {
        primary.ask(new OperatorRequest.AddSlots(new int[] {5}));
        NodeId redisId = new Peer(primary, '1').id;
        NodeId granaryId = new Peer(primary, '2').id;
        primary.ask(new OperatorRequest.SaveConfig());
        NodesFile.Load stored = NodesFile.load(primary.lastSave().text().getBytes(StandardCharsets.UTF_8), null);
        Peer.Subject restarted = Peer.Subject.restored(((NodesFile.Loaded) stored).file(), null);
        restarted.give(new Input.StartedWhole());

        new Peer(restarted, redisId).ping();
        restarted.pass(100);
        Peer granary = new Peer(restarted, granaryId);
        granary.stamp = Fixtures.stamp(7, 1);
        granary.messageFlags = BusHeader.HAS_PROMISE;
        granary.ping();

        assertTrue(restarted.gossip.diagnostics().behind());
        assertTrue(restarted.sent(BusMessage.Heartbeat.class).getLast().header().has(BusHeader.RECOVERING));
    }

    /** The replica last hears that its primary is back after a crash, with as much data as the replica has. */
    @Test
    @Tag("system")
    void aPrimaryThatFallsSilentWhileItIsBehindIsReplaced() {
        Neighbourhood hood = new Neighbourhood();
        Machine crashed = hood.cluster(3).getFirst();
        Machine replica = hood.machine();
        hood.meet(replica, crashed);
        hood.pass(2000);
        assertEquals("OK", replica.ask(new OperatorRequest.Replicate(crashed.id().hex(), false)));
        Input.Replicated same = new Input.Replicated(new ReplicationStatus(100, 0, true, true));
        replica.give(same);
        hood.pass(2000);
        crashed.give(same);
        crashed.give(new Input.StartedBehind());
        crashed.give(new Input.EventInterest("x"));
        crashed.ask(new OperatorRequest.SaveConfig());
        assertTrue(crashed.logged("This master has started without all of its data"));
        crashed.stop();
        hood.pass(5000);
        assertTrue(replica.view.myself().isPrimary(), replica.log::toString);
    }

    /** A Redis or Valkey replica with more data. It has not connected to the subject since the subject restarted. */
    private Peer foreignReplicaWithMore() {
        primary.ask(new OperatorRequest.AddSlots(new int[] {5}));
        Peer replica = new Peer(primary, '2');
        replica.primary = primary.gossip.myself();
        replica.offset = 7;
        replica.pong();
        primary.give(new Input.StartedBehind());
        assertTrue(primary.gossip.diagnostics().behind());
        primary.outputs.clear();
        return replica;
    }

    /** With a quorum, a silent replica may have acknowledged writes in its memory. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSilentReplicaIsGivenUpOnlyWithoutAWriteQuorum(boolean quorum) {
        primary.give(new Input.Reconfigured(Fixtures.onPort(7000, 1000,
                Fixtures.replicas(10, false, 1, true, 10_000, quorum, ""))));
        foreignReplicaWithMore();

        primary.pass(50_000);
        assertTrue(primary.gossip.diagnostics().behind());

        primary.pass(20_000);
        assertEquals(quorum, primary.gossip.diagnostics().behind());
    }

    @Test
    void aReplicaOfAnotherKindWithMoreDataIsToldOnceThatItsPrimaryHasFailed() {
        Peer replica = foreignReplicaWithMore();
        replica.pong();
        replica.pong();
        BusMessage.Fail told = assertInstanceOf(BusMessage.Fail.class, sentOver(replica.ourLink).getFirst().message());
        assertEquals(primary.gossip.myself(), told.node());
        assertEquals(1, primary.sent(BusMessage.Fail.class).size());
    }

    @Test
    void aPeerIsPingedUntilItHasConnectedToTheAddressOfToday() {
        Peer replica = foreignReplicaWithMore();
        replica.pong();
        primary.pass(1000);
        assertTrue(sentOver(replica.ourLink).stream().anyMatch(sent -> sent.message().type() == MessageType.PING));
        replica.ping();
        primary.outputs.clear();
        replica.pong();
        primary.pass(1000);
        assertEquals(List.of(), primary.sent(BusMessage.Heartbeat.class));
    }

    /** A Redis or Valkey node forgets the names of a node that sends a message without names. */
    @Test
    void aNodeOfAnotherKindHearsNamesWithEverySuspicion() {
        primary.ask(new OperatorRequest.AddSlots(new int[] {5}));
        Peer suspect = new Peer(primary, '1');
        Peer listener = new Peer(primary, '2');
        for (Peer peer : List.of(suspect, listener)) {
            peer.messageFlags = BusHeader.EXTENSIONS;
            peer.slots = SlotSet.of(peer == suspect ? 6 : 7);
            peer.configEpoch = peer == suspect ? 1 : 2;
            peer.pong();
        }
        primary.outputs.clear();
        for (int i = 0; i < 30 && !suspect.seen().is(NodeFlag.PFAIL); i++) {
            primary.pass(100);
            listener.pong();
            listener.ping();
        }
        assertTrue(suspect.seen().is(NodeFlag.PFAIL));
        List<BusMessage.Heartbeat> told = primary.sent(BusMessage.Heartbeat.class);
        assertTrue(told.stream().anyMatch(heartbeat -> !heartbeat.gossip().isEmpty()));
        for (BusMessage.Heartbeat heartbeat : told) {
            assertTrue(heartbeat.extensions().stream().anyMatch(PingExtension.ShardId.class::isInstance));
        }
    }
}
