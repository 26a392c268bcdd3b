package io.granary.node.network;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A node without a password and without TLS refuses replicas and cluster nodes from the internet. In this test, 127.0.9.9 stands for
 * an address on the internet. Only Linux has this address.
 */
class PeerProtectionTest {

    private static final String STRANGER = "127.0.9.9";
    private static final int BUS_PORT_DISTANCE = 10_000;

    private static boolean isStranger(InetAddress address) {
        return address.getHostAddress().equals(STRANGER);
    }

    private static TestNode open(String... directives) {
        List<String> all = new ArrayList<>(List.of(directives));
        all.addAll(List.of("--repl-diskless-sync-delay", "0"));
        return TestNode.startAmongStrangers(PeerProtectionTest::isStranger, all.toArray(String[]::new));
    }

    private static Socket connect(String from, int port) throws IOException {
        Socket socket = new Socket();
        socket.bind(new InetSocketAddress(from, 0));
        socket.connect(new InetSocketAddress("127.0.0.1", port));
        socket.setSoTimeout(TIMEOUT_MS);
        return socket;
    }

    /** The first line of the reply to a request for a full sync. */
    private static String sync(String from, int port) throws IOException {
        try (Socket socket = connect(from, port)) {
            socket.getOutputStream().write("PSYNC ? -1\r\n".getBytes(StandardCharsets.US_ASCII));
            StringBuilder line = new StringBuilder();
            int next = socket.getInputStream().read();
            while (next >= 0 && (next != '\n' || line.toString().isBlank())) {
                // the server sends empty lines only to keep the connection alive
                line.append((char) next);
                next = socket.getInputStream().read();
            }
            return line.toString().strip();
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void aReplicaFromTheInternetIsToldWhatToDo() throws IOException {
        try (TestNode node = open(); Connection operator = Connection.raw(node)) {
            assertThat(sync("127.0.0.1", node.port())).startsWith("+FULLRESYNC");
            assertThat(sync(STRANGER, node.port())).startsWith("-DENIED This node has neither a password nor TLS")
                    .contains("requirepass", "tls-replication", "protected-peers");
            assertThat(node.log()).contains("Replica " + STRANGER + ":").contains("refused: DENIED");
            operator.cli("CONFIG", "SET", "protected-peers", "no");
            assertThat(sync(STRANGER, node.port())).startsWith("+FULLRESYNC");
            operator.cli("CONFIG", "SET", "protected-peers", "yes", "requirepass", "secret");
            assertThat(sync(STRANGER, node.port())).startsWith("-NOAUTH");
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void aNodeFromTheInternetDoesNotJoinTheCluster() {
        try (TestNode node = open("--cluster-enabled", "yes");
                TestNode friend = open("--cluster-enabled", "yes", "--bind-source-addr", "127.0.0.1");
                TestNode stranger = open("--cluster-enabled", "yes", "--bind-source-addr", STRANGER, "--cluster-announce-ip", "127.0.0.1");
                Connection toNode = Connection.raw(node); Connection toFriend = Connection.raw(friend);
                Connection toStranger = Connection.raw(stranger)) {
            String port = Integer.toString(node.port());
            toStranger.cli("CLUSTER", "MEET", "127.0.0.1", port);
            await().until(() -> node.log().contains("refused: DENIED This node has no password, bus secret or TLS"));
            await().until(() -> stranger.log().contains("it says: -DENIED This node has no password, bus secret or TLS"));
            toFriend.cli("CLUSTER", "MEET", "127.0.0.1", port);
            await().until(() -> toNode.cli("CLUSTER", "INFO").contains("cluster_known_nodes:2"));
            assertThat(toNode.cli("CLUSTER", "NODES")).doesNotContain(toStranger.cli("CLUSTER", "MYID"));

            toNode.cli("CONFIG", "SET", "protected-peers", "no");
            toStranger.cli("CONFIG", "SET", "cluster-node-timeout", "1000");
            await().until(() -> {
                // the first handshake may still be running, and then a second CLUSTER MEET has no effect
                toStranger.cli("CLUSTER", "MEET", "127.0.0.1", port);
                return toNode.cli("CLUSTER", "INFO").contains("cluster_known_nodes:3");
            });
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    @Tag("system")
    void whoIsRefusedReadsWhyOnTheBusToo() throws IOException {
        try (TestNode node = open("--cluster-enabled", "yes"); Socket socket = connect(STRANGER, node.port() + BUS_PORT_DISTANCE)) {
            assertThat(new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII))
                    .startsWith("-DENIED ").contains("tls-cluster", "a password or cluster-bus-secret").endsWith("\r\n");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "127.0.0.1, false", "10.1.2.3, false", "172.16.0.1, false", "172.31.255.1, false", "172.32.0.1, true",
        "192.168.7.7, false", "100.64.0.1, false", "100.128.0.1, true", "169.254.1.1, false", "198.18.0.1, false",
        "8.8.8.8, true", "224.0.0.1, false", "::1, false", "fd12::1, false", "fe80::1, false", "2001:4860::1, true",
        "::ffff:10.0.0.1, false"
    })
    void privateNetworksAreKnown(String address, boolean isPublic) throws IOException {
        assertThat(PeerProtection.isPublic(InetAddress.getByName(address))).isEqualTo(isPublic);
    }
}
