package io.granary.node.cluster;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import io.granary.gossip.MessageType;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.ReplicationStatus;
import io.granary.gossip.wire.BusEncoder;
import io.granary.node.kit.TestNode;
import io.granary.node.system.VersionFloor;
import io.granary.slots.SlotSet;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A node refuses the bus messages of Granary releases before 0.7.0. */
class VersionFloorTest {

    private static final int BUS_PORT_OFFSET = 10_000;
    /** The offset of the stamp's version in a frame. It is 2 in release 0.6.0, and 3 in 0.7.0. */
    private static final int STAMP_VERSION_AT = 2244;
    private static final NodeId STRANGER = new NodeId("a".repeat(NodeId.LENGTH));
    private static final String PATH = "First upgrade one release at a time: 0.2.0, 0.3.0, 0.4.0, 0.5.0, 0.6.0, 0.7.0";

    @Test
    void aStrangerBelowTheFloorCannotJoin() throws IOException {
        try (TestNode node = TestNode.start("--cluster-enabled", "yes"); Connection admin = node.connect()) {
            assertThat(isAnswered(node, MessageType.MEET, STRANGER, 2)).isFalse();

            await().untilAsserted(() -> assertThat(node.log()).contains("Refused node " + STRANGER, PATH));
            assertThat(admin.ask("CLUSTER", "NODES").text()).hasLineCount(1);
            assertThat(admin.cli("PROBLEMS")).doesNotContain("release-too-old");
            assertThat(isAnswered(node, MessageType.PING, STRANGER, 3)).isTrue();
        }
    }

    @Test
    void aMemberBelowTheFloorIsReported() throws IOException {
        try (TestNode node = TestNode.start("--cluster-enabled", "yes"); TestNode member = TestNode.start("--cluster-enabled", "yes");
                Connection admin = node.connect(); Connection memberAdmin = member.connect()) {
            NodeId id = new NodeId(memberAdmin.ask("CLUSTER", "MYID").text());
            admin.ask("CLUSTER", "MEET", "127.0.0.1", Integer.toString(member.port()));
            await().until(() -> admin.ask("CLUSTER", "NODES").text().contains(id.hex()));

            await().untilAsserted(() -> {
                assertThat(isAnswered(node, MessageType.PING, id, 2)).isFalse();
                assertThat(admin.cli("PROBLEMS")).contains("release-too-old", "refuses 127.0.0.1:" + member.port(), PATH);
            });
        }
    }

    @Test
    void aVersionIsComparedByItsNumbers() {
        assertThat(VersionFloor.refusalOfVersion("0.5.0").orElseThrow()).startsWith("runs Granary 0.5.0").endsWith(": 0.6.0, 0.7.0");
        assertThat(List.of("0.7.0", "0.10.0", "1.0.0", "")).noneMatch(VersionFloor::excludes);
    }

    private static boolean isAnswered(TestNode node, MessageType type, NodeId sender, int stampVersion) throws IOException {
        BusHeader header = new BusHeader(sender, 0, 0, 0, SlotSet.EMPTY, null, "", 1, 0, 1 + BUS_PORT_OFFSET, NodeFlag.PRIMARY.bit(), false,
                0, new BusHeader.Stamp(1, 1, 0, 0, false, false, false, ReplicationStatus.NO_EPOCH));
        byte[] frame = BusEncoder.encode(new BusMessage.Heartbeat(type, header, List.of(), List.of()));
        frame[STAMP_VERSION_AT] = (byte) stampVersion;
        try (Socket link = new Socket(InetAddress.getLoopbackAddress(), node.port() + BUS_PORT_OFFSET)) {
            link.setSoTimeout(TIMEOUT_MS);
            link.getOutputStream().write(frame);
            return link.getInputStream().read() >= 0;
        }
    }
}
