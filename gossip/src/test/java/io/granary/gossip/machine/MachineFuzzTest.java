package io.granary.gossip.machine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.granary.gossip.BusMessage;
import io.granary.gossip.ClusterView;
import io.granary.gossip.Fixtures;
import io.granary.gossip.GossipEntry;
import io.granary.gossip.Input;
import io.granary.gossip.MessageType;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.Output;
import io.granary.gossip.PingExtension;
import io.granary.gossip.VoterList;
import io.granary.gossip.VoterMessage;
import io.granary.gossip.machine.Peer.Subject;
import io.granary.gossip.nodesfile.NodesFile;
import io.granary.slots.SlotSet;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Peers send well-formed messages with random content. The state of the machine stays valid. */
@Tag("seeded")
@Tag("system")
final class MachineFuzzTest {

    private static final int STEPS = 3000;

    private final Random random = new Random();
    private final Subject subject = Subject.fresh();
    private final List<NodeId> ids = new ArrayList<>();
    private final List<Peer> peers = new ArrayList<>();
    private int step;

    @Test
    void nothingThatPeersSayBringsTheMachineOutOfOrder() {
        long seed = Long.getLong("granary.seed", 1);
        random.setSeed(seed);
        ids.add(subject.gossip.myself());
        for (char name : "abcd3".toCharArray()) {
            peers.add(new Peer(subject, name));
            ids.add(peers.getLast().id);
        }
        ids.add(NodeId.random(random));
        try {
            for (step = 0; step < STEPS; step++) {
                step(peers.get(random.nextInt(peers.size())));
                inOrder();
            }
        } catch (RuntimeException | AssertionError e) {
            throw new AssertionError("seed " + seed, e);
        }
    }

    private void step(Peer peer) {
        peer.currentEpoch = random.nextInt(50);
        peer.configEpoch = random.nextInt(50);
        peer.slots = slots();
        peer.primary = random.nextInt(3) == 0 ? id() : null;
        peer.messageFlags = random.nextInt(8);
        peer.stamp = random.nextInt(4) == 0 ? null : Fixtures.stamp(random.nextInt(2), random.nextInt(10_000));
        long link = random.nextBoolean() ? peer.link : peer.ourLink;
        switch (random.nextInt(12)) {
            case 0 -> peer.send(link, new BusMessage.Fail(peer.header(), id()));
            case 1 -> peer.send(link, new BusMessage.Update(peer.header(), random.nextInt(60), id(), slots()));
            case 2 -> peer.send(link, new BusMessage.FailoverAuthRequest(peer.header()));
            case 3 -> subject.give(new Input.LinkDown(link, random.nextBoolean()));
            case 4 -> peer.reconnect();
            case 5 -> subject.pass(100);
            case 6 -> subject.ask(new OperatorRequest.AddSlots(new int[] {random.nextInt(40)}));
            case 7 -> subject.ask(new OperatorRequest.SetSlotNode(random.nextInt(40), id().hex(), false));
            case 8 -> subject.ask(new OperatorRequest.SetSlotImporting(random.nextInt(40), id().hex()));
            default -> heartbeat(peer, link);
        }
    }

    private void heartbeat(Peer peer, long link) {
        List<GossipEntry> gossip = new ArrayList<>();
        for (int i = random.nextInt(3); i > 0; i--) {
            gossip.add(Fixtures.entry(
                    id(), 0, random.nextInt(), random.nextBoolean() ? "" : "10.0.0.8", random.nextInt(65536), 0,
                    random.nextInt(65536), random.nextInt(1024) & ~16));
        }
        List<PingExtension> extensions = new ArrayList<>();
        if (random.nextInt(20) == 0) {
            extensions.add(new PingExtension.ForgottenNode(id(), random.nextLong()));
        }
        if (random.nextInt(3) == 0) {
            extensions.add(new PingExtension.ShardId(id().hex()));
        }
        if (step > STEPS / 2 && random.nextInt(3) == 0) {
            long version = subject.view.voters().list().version() + (random.nextInt(8) == 0 ? 1 : 0);
            extensions.add(new PingExtension.KnownVoters(new VoterList(version, voters(), random.nextBoolean() ? null : voters(), false)));
            VoterMessage.Ballot ballot = new VoterMessage.Ballot(random.nextInt(4), id());
            extensions.add(new VoterMessage(VoterMessage.Kind.values()[random.nextInt(VoterMessage.Kind.values().length)], ballot,
                    random.nextBoolean() ? null : new VoterMessage.Proposal(ballot, voters())));
        }
        peer.heartbeat(link, MessageType.values()[random.nextInt(3)], gossip, extensions);
    }

    private void inOrder() {
        ClusterView view = subject.view;
        assertNotNull(view.node(subject.gossip.myself()));
        assertTrue(view.myself().is(NodeFlag.MYSELF));
        assertEquals(1, view.nodes().stream().filter(node -> node.is(NodeFlag.MYSELF)).count());
        for (NodeView node : view.nodes()) {
            assertTrue(!node.is(NodeFlag.PRIMARY) || !node.is(NodeFlag.REPLICA), node::toString);
            assertTrue(!node.is(NodeFlag.PFAIL) || !node.is(NodeFlag.FAIL), node::toString);
            assertTrue(node.primary() == null || view.node(node.primary()) != null, node::toString);
        }
        for (int slot = 0; slot < 60; slot++) {
            assertTrue(view.owner(slot) == null || view.node(view.owner(slot).id()) == view.owner(slot));
        }
        for (Output output : subject.outputs) {
            if (output instanceof Output.Save save) {
                NodesFile.Load load = NodesFile.load(save.text().getBytes(StandardCharsets.ISO_8859_1), null);
                assertTrue(load instanceof NodesFile.Loaded, load::toString);
            }
        }
        subject.outputs.clear();
    }

    private NodeId id() {
        return ids.get(random.nextInt(ids.size()));
    }

    private SlotSet slots() {
        return SlotSet.of(random.ints(random.nextInt(5), 0, 40).toArray());
    }

    private List<NodeId> voters() {
        return Stream.generate(this::id).limit(random.nextInt(4)).distinct().sorted().toList();
    }
}
