package io.granary.node.cluster;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import io.granary.gossip.MessageType;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.wire.BusEncoder;
import io.granary.gossip.wire.MessageFrame;
import io.granary.node.kit.TestNode;
import io.granary.resp.Frame;
import io.granary.slots.SlotSet;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node learns of a peer by gossip or by CLUSTER MEET, after the peer has opened its link and has sent a ping. */
class NewPeerTest {

    private static final int BUS_PORT_OFFSET = 10_000;

    @ParameterizedTest
    @ValueSource(ints = {10, 2 * BusLink.UNKNOWN_PAYLOAD_BYTES_MAX})
    void itsPublishedMessagesArriveBeforeItsNextPing(int length) throws IOException {
        // the link of the test stands for that of the peer, whose own one leads to a silent port
        try (ServerSocket silent = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
                TestNode node = TestNode.start(
                        "--cluster-enabled", "yes", "--cluster-announce-bus-port", Integer.toString(silent.getLocalPort()));
                TestNode peer = TestNode.start("--cluster-enabled", "yes");
                Connection admin = node.connect(); Connection peerAdmin = peer.connect(); Connection subscriber = Connection.raw(node);
                Socket link = new Socket(InetAddress.getLoopbackAddress(), node.port() + BUS_PORT_OFFSET)) {
            String id = peerAdmin.ask("CLUSTER", "MYID").text();
            subscriber.cli("SUBSCRIBE", "news");
            link.setSoTimeout(TIMEOUT_MS);
            link.getOutputStream().write(ping(new NodeId(id), peer.port()));
            assertThat(link.getInputStream().read()).as("the first byte of the pong").isEqualTo('R');
            admin.ask("CLUSTER", "MEET", "127.0.0.1", Integer.toString(peer.port()));
            await().until(() -> admin.ask("CLUSTER", "NODES").text().contains(id));

            String text = "t".repeat(length);
            link.getOutputStream().write(MessageFrame.shortHead(MessageType.PUBLISH, "news".length(), length));
            link.getOutputStream().write(("news" + text).getBytes(StandardCharsets.US_ASCII));

            assertThat(subscriber.frame().items()).map(Frame::text).containsExactly("message", "news", text);
        }
    }

    /** The peer has replaced its link, on which it had sent no ping as a member. Messages on that link would come too late. */
    @Test
    void itsNewLinkEndsTheOldOne() throws IOException {
        try (TestNode node = TestNode.start("--cluster-enabled", "yes"); TestNode peer = TestNode.start("--cluster-enabled", "yes");
                Connection admin = node.connect(); Connection peerAdmin = peer.connect();
                Socket old = new Socket(InetAddress.getLoopbackAddress(), node.port() + BUS_PORT_OFFSET)) {
            String id = peerAdmin.ask("CLUSTER", "MYID").text();
            old.setSoTimeout(TIMEOUT_MS);
            old.getOutputStream().write(ping(new NodeId(id), peer.port()));
            assertThat(old.getInputStream().read()).as("the first byte of the pong").isEqualTo('R');
            admin.ask("CLUSTER", "MEET", "127.0.0.1", Integer.toString(peer.port()));

            assertThat(old.getInputStream().readAllBytes()).as("the rest of the pong, and the end").isNotEmpty();
        }
    }

    private static byte[] ping(NodeId sender, int port) {
        BusHeader header = new BusHeader(
                sender, 0, 0, 0, SlotSet.EMPTY, null, "", port, 0, port + BUS_PORT_OFFSET, NodeFlag.PRIMARY.bit(), false, 0, null);
        return BusEncoder.encode(new BusMessage.Heartbeat(MessageType.PING, header, List.of(), List.of()));
    }
}
