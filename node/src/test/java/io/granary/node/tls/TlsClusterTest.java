package io.granary.node.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.gossip.NodeFlag;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.embedded.NodePorts;
import io.granary.node.kit.RedisCli;
import io.granary.slots.Slot;
import io.granary.slots.kit.RedisServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clusters without a port for plain text. Clients, replicas and the bus use only TLS. */
@Tag("system")
final class TlsClusterTest {

    /** This is also the timeout of handshakes between nodes. The first TLS handshakes of a JVM are slow on a busy machine. */
    private static final String NODE_TIMEOUT_MS = "10000";

    @TempDir
    Path folder;

    private TestCertificates certificates;

    @BeforeEach
    void prepare() {
        certificates = TestCertificates.in(folder);
    }

    private List<String> directives() {
        List<String> directives = new ArrayList<>(certificates.directives());
        directives.addAll(List.of(
                "--tls-cluster", "yes", "--tls-replication", "yes", "--cluster-node-timeout", NODE_TIMEOUT_MS));
        return directives;
    }

    private String cli(String... words) {
        return RedisCli.run(Stream.concat(certificates.cliArguments().stream(), Stream.of(words)).toArray(String[]::new)).strip();
    }

    private String ask(EmbeddedNode node, String... words) {
        return cli(Stream.concat(Stream.of("-c", "-p", Integer.toString(node.port())), Stream.of(words)).toArray(String[]::new));
    }

    @Test
    void slotsMoveAndReplicasTakeOver() {
        List<String> directives = directives();
        directives.addAll(List.of("--tls-expected-peer-name", "node", "--cluster-bus-secret", "the-secret-of-this-bus"));
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(3, 1, directives.toArray(String[]::new))) {
            EmbeddedNode one = cluster.node(0);
            EmbeddedNode two = cluster.node(1);
            EmbeddedNode replica = cluster.node(3);
            assertThat(ask(one, "CLUSTER", "NODES")).contains(two.address() + "@");
            String first = keyOf(one, "first");
            assertThat(ask(two, "SET", first, "1")).isEqualTo("OK");
            moveByKey(one, two, first);
            assertThat(ask(one, "GET", first)).isEqualTo("1");

            String second = keyOf(one, "second");
            int slot = slotOf(second);
            assertThat(ask(two, "SET", second, "2")).isEqualTo("OK");
            assertThat(ask(one, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", Integer.toString(slot), Integer.toString(slot), "NODE",
                    two.id().hex())).isEqualTo("OK");
            await().until(() -> two.view().isMine(slot));
            assertThat(ask(one, "GET", second)).isEqualTo("2");

            String kept = keyOf(one, "kept");
            assertThat(ask(one, "SET", kept, "3")).isEqualTo("OK");
            // WAIT would not wait for the write, because each call has a connection of its own
            await().until(() -> ask(replica, "DBSIZE").equals(ask(one, "DBSIZE")));
            one.stop();
            // the other primary redirects to the stopped node until it has heard of the successor
            await().until(() -> replica.view().myself().is(NodeFlag.PRIMARY) && two.view().ok()
                    && two.view().owner(slotOf(kept)).id().equals(replica.id()));
            assertThat(ask(two, "GET", kept)).isEqualTo("3");
            one.start();
            cluster.awaitOk();
            assertThat(ask(one, "INFO", "replication")).contains("role:slave", "master_port:" + replica.port(),
                    "master_link_status:up");
        }
    }

    /** The nodes have only a port for TLS, and {@code tls-replication} is off: it concerns the links of replicas. */
    @Test
    void everySearchCommandReachesTheKeysOfAllNodes() {
        List<String> directives = new ArrayList<>(certificates.directives());
        directives.addAll(List.of("--tls-cluster", "yes", "--cluster-node-timeout", NODE_TIMEOUT_MS));
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, directives.toArray(String[]::new))) {
            EmbeddedNode one = cluster.node(0);
            EmbeddedNode two = cluster.node(1);
            String first = keyOf(one, "first");
            String second = keyOf(two, "second");
            assertThat(ask(one, "FT.CREATE", "books", "SCHEMA", "title", "TEXT", "town", "TAG", "place", "VECTOR", "FLAT", "6", "TYPE",
                    "FLOAT32", "DIM", "1", "DISTANCE_METRIC", "L2")).isEqualTo("OK");
            assertThat(ask(one, "HSET", first, "title", "bridge", "town", "oslo", "place", "aaaa")).isEqualTo("3");
            assertThat(ask(one, "HSET", second, "title", "tower", "town", "rome", "place", "bbbb")).isEqualTo("3");
            assertThat(ask(one, "FT.SYNUPDATE", "books", "crossings", "bridge", "viaduct")).isEqualTo("OK");
            assertThat(ask(two, "FT.DICTADD", "names", "towers")).isEqualTo("1");
            assertThat(ask(two, "FT.ALIASADD", "shelf", "books")).isEqualTo("OK");
            assertThat(ask(two, "FT.ALTER", "books", "SCHEMA", "ADD", "price", "NUMERIC")).isEqualTo("OK");
            for (EmbeddedNode node : cluster.nodes()) {
                assertThat(ask(node, "FT._LIST")).isEqualTo("books");
                assertThat(ask(node, "FT.INFO", "books")).contains("price", "num_docs\n2\n");
                assertThat(ask(node, "FT.SEARCH", "shelf", "*", "SORTBY", "town", "NOCONTENT")).isEqualTo("2\n" + first + "\n" + second);
                assertThat(ask(node, "FT.SEARCH", "books", "viaduct", "NOCONTENT")).isEqualTo("1\n" + first);
                assertThat(ask(node, "FT.AGGREGATE", "books", "*", "GROUPBY", "1", "@town")).contains("oslo", "rome");
                assertThat(ask(node, "FT.HYBRID", "books", "SEARCH", "tower", "VSIM", "@place", "$v", "PARAMS", "2", "v", "aaaa"))
                        .contains(first, second);
                assertThat(ask(node, "FT.PROFILE", "books", "SEARCH", "QUERY", "*", "NOCONTENT")).contains(first, second);
                assertThat(ask(node, "FT.EXPLAIN", "books", "tower")).contains("tower");
                assertThat(ask(node, "FT.TAGVALS", "books", "town").lines()).containsExactlyInAnyOrder("oslo", "rome");
                assertThat(ask(node, "FT.SPELLCHECK", "books", "brigde towr", "DISTANCE", "2", "TERMS", "INCLUDE", "names"))
                        .contains("bridge", "tower", "towers");
                assertThat(ask(node, "FT.SYNDUMP", "books")).contains("viaduct");
                assertThat(ask(node, "FT.DICTDUMP", "names")).isEqualTo("towers");
            }
            for (String end : List.of("READ", "DEL")) {
                String cursor = ask(one, "FT.AGGREGATE", "books", "*", "WITHCURSOR", "COUNT", "1").lines().toList().getLast();
                assertThat(ask(two, "FT.CURSOR", end, "books", cursor)).doesNotContain("ursor");
            }
            assertThat(ask(two, "FT.DROPINDEX", "books", "DD")).isEqualTo("OK");
            assertThat(ask(one, "EXISTS", first) + ask(one, "EXISTS", second)).isEqualTo("00");
        }
    }

    private static int slotOf(String key) {
        return Slot.of(key.getBytes(StandardCharsets.UTF_8));
    }

    /** A key in one of this node's slots. */
    private static String keyOf(EmbeddedNode node, String prefix) {
        int number = 0;
        while (!node.view().isMine(slotOf(prefix + number))) {
            number++;
        }
        return prefix + number;
    }

    /** Moves a slot as redis-cli does, with SETSLOT on both nodes and MIGRATE. */
    private void moveByKey(EmbeddedNode owner, EmbeddedNode target, String key) {
        String slot = Integer.toString(slotOf(key));
        assertThat(ask(target, "CLUSTER", "SETSLOT", slot, "IMPORTING", owner.id().hex())).isEqualTo("OK");
        assertThat(ask(owner, "CLUSTER", "SETSLOT", slot, "MIGRATING", target.id().hex())).isEqualTo("OK");
        assertThat(ask(owner, "MIGRATE", "127.0.0.1", Integer.toString(target.port()), key, "0", "10000")).isEqualTo("OK");
        assertThat(ask(target, "CLUSTER", "SETSLOT", slot, "NODE", target.id().hex())).isEqualTo("OK");
        await().until(() -> target.view().isMine(slotOf(key)) && owner.view().migrating().isEmpty());
    }

    @Test
    @Tag("soak")
    void redisServersAreMembersToo() throws IOException {
        int port = NodePorts.next();
        List<String> theirs = directives();
        theirs.addAll(List.of("--port", "0", "--tls-port", Integer.toString(port)));
        try (EmbeddedCluster ours = EmbeddedCluster.unformed(3, directives().toArray(String[]::new));
                RedisServer redis = RedisServer.inCluster(folder, port, theirs.toArray(String[]::new))) {
            await().until(() -> cli("-p", Integer.toString(port), "PING").equals("PONG"));
            assertThat(cli("--cluster", "create", ours.node(0).address(), ours.node(1).address(), redis.address(),
                    ours.node(2).address(), "--cluster-yes")).contains("[OK] All 16384 slots covered.");
            await().until(() -> ours.nodes().stream().allMatch(node -> node.view().ok())
                    && cli("-p", Integer.toString(port), "CLUSTER", "INFO").contains("cluster_state:ok"));
            for (int i = 0; i < 20; i++) {
                assertThat(ask(ours.node(i % 3), "SET", "key:" + i, "value:" + i)).isEqualTo("OK");
                assertThat(cli("-c", "-p", Integer.toString(port), "GET", "key:" + i)).isEqualTo("value:" + i);
            }
            String moved = cli("--cluster", "reshard", redis.address(), "--cluster-yes", "--cluster-slots", "20", "--cluster-from",
                    cli("-p", Integer.toString(port), "CLUSTER", "MYID"), "--cluster-to", ours.node(0).id().hex());
            assertThat(moved).contains("Moving slot").doesNotContain("[ERR]");
            await().until(() -> cli("--cluster", "check", redis.address()).contains("[OK] All nodes agree about slots configuration."));
        }
    }
}
