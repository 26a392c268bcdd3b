package io.granary.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.kit.RedisCli;
import io.granary.slots.kit.Connection;
import io.granary.slots.kit.FreePorts;
import io.granary.slots.kit.RedisServer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A cluster of three Granary nodes and three real redis-servers. The real redis-cli creates and checks it. */
@Tag("system")
final class MixedClusterTest {

    private static final long NODE_TIMEOUT_MS = 2000;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    private final List<RedisServer> peers = new ArrayList<>();
    private EmbeddedCluster ours;

    @BeforeEach
    void form() throws IOException {
        for (int i = 0; i < 3; i++) {
            peers.add(RedisServer.inCluster(directory, FreePorts.next(), "--cluster-node-timeout", Long.toString(NODE_TIMEOUT_MS)));
        }
        ours = EmbeddedCluster.unformed(3, "--cluster-node-timeout", Long.toString(NODE_TIMEOUT_MS));
        peers.forEach(peer -> peer.ask("PING"));
        String created = RedisCli.run(Stream.of(
                        Stream.of("--cluster", "create"),
                        ours.nodes().stream().map(EmbeddedNode::address),
                        peers.stream().map(RedisServer::address),
                        Stream.of("--cluster-yes"))
                .flatMap(words -> words)
                .toArray(String[]::new));
        assertThat(created).contains("[OK] All nodes agree about slots configuration.", "[OK] All 16384 slots covered.");
        await().atMost(TIMEOUT).until(() -> ours.nodes().stream().allMatch(node -> node.view().ok()));
        peers.forEach(MixedClusterTest::awaitOk);
    }

    @AfterEach
    void end() {
        peers.forEach(RedisServer::close);
        if (ours != null) {
            ours.close();
        }
    }

    @Test
    void itIsOneClusterToItsToolsAndClients() {
        for (String address : List.of(ours.node(0).address(), peers.getFirst().address())) {
            assertThat(RedisCli.run("--cluster", "check", address))
                    .contains("[OK] All nodes agree about slots configuration.", "[OK] All 16384 slots covered.")
                    .doesNotContain("[ERR]", "[WARNING]");
        }
        String ourPort = Integer.toString(ours.node(1).port());
        for (int i = 0; i < 30; i++) {
            assertThat(RedisCli.run("-c", "-p", ourPort, "SET", "key:" + i, "value:" + i)).startsWith("OK");
            assertThat(RedisCli.run("-c", "-p", Integer.toString(peers.getFirst().port()), "GET", "key:" + i)).startsWith("value:" + i);
        }
        assertThat(RedisCli.run(
                        "--cluster", "reshard", peers.getFirst().address(), "--cluster-yes", "--cluster-slots", "5",
                        "--cluster-from", ours.node(0).id().hex(), "--cluster-to", ours.node(2).id().hex()))
                .contains("Moving slot 4 from");
        await().atMost(TIMEOUT).until(() -> RedisCli.run("--cluster", "check", peers.getLast().address())
                .contains("[OK] All nodes agree about slots configuration."));
        assertThat(ours.node(2).view().isMine(4)).isTrue();
    }

    @Test
    void messagesReachTheSubscribersOfAllNodes() {
        List<Integer> ports = Stream.concat(
                ours.nodes().stream().map(EmbeddedNode::port), peers.stream().map(RedisServer::port)).toList();
        List<Connection> subscribers = ports.stream().map(Connection::raw).toList();
        subscribers.forEach(each -> each.cli("SUBSCRIBE", "news"));
        for (int port : ports) {
            for (int length : new int[] {1, 3_000_000}) {
                try (Connection publisher = Connection.raw(port)) {
                    assertThat(publisher.cli("PUBLISH", "news", port + "x".repeat(length))).isEqualTo("(integer) 1");
                }
                subscribers.forEach(each -> assertThat(each.frame().items().get(2).text()).isEqualTo(port + "x".repeat(length)));
            }
        }
        subscribers.forEach(Connection::close);
    }

    @Test
    void aRedisThatIsKilledHasFailedForAll() {
        NodeId victim = new NodeId(peers.getLast().ask("CLUSTER", "MYID").text());
        peers.getLast().kill();
        for (EmbeddedNode node : ours.nodes()) {
            await().atMost(TIMEOUT).until(() -> node.view().node(victim).is(NodeFlag.FAIL));
        }
        peers.subList(0, 2).forEach(peer -> await().atMost(TIMEOUT).until(() -> hasFailed(peer, victim)));
    }

    @Test
    void oneOfOursThatDiesHasFailedForAll() {
        NodeId victim = ours.node(1).id();
        ours.node(1).stop();
        for (EmbeddedNode node : List.of(ours.node(0), ours.node(2))) {
            await().atMost(TIMEOUT).until(() -> node.view().node(victim).is(NodeFlag.FAIL));
        }
        peers.forEach(peer -> await().atMost(TIMEOUT).until(() -> hasFailed(peer, victim)));
        ours.node(1).start();
        peers.forEach(MixedClusterTest::awaitOk);
    }

    private static void awaitOk(RedisServer peer) {
        await().atMost(TIMEOUT).until(() -> peer.ask("CLUSTER", "INFO").text().contains("cluster_state:ok"));
    }

    private static boolean hasFailed(RedisServer peer, NodeId victim) {
        return peer.ask("CLUSTER", "NODES").text().lines()
                .anyMatch(line -> line.startsWith(victim.hex()) && line.split(" ")[2].equals("master,fail"));
    }
}
