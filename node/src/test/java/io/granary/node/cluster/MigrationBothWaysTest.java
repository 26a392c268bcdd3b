package io.granary.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.kit.ClusterConnection;
import io.granary.node.kit.RedisCli;
import io.granary.node.kit.Writer;
import io.granary.slots.kit.Connection;
import io.granary.slots.kit.FreePorts;
import io.granary.slots.kit.NewerServer;
import io.granary.slots.kit.RedisServer;
import io.granary.slots.tier.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Granary nodes with strong consistency replace the nodes of a real Redis or Valkey cluster, and are replaced by them again. */
@Tag("system")
final class MigrationBothWaysTest {

    private static final int SHARDS = 3;
    private static final String NODE_TIMEOUT_MS = "3000";
    private static final long PACE_NANOS = 1_000_000;

    /** One key of each shard, in the order of the slots. */
    private static final List<String> KEYS = List.of("b", "c", "a");

    enum Other {
        REDIS_6, REDIS_8, VALKEY_9;

        String path() {
            return switch (this) {
                case REDIS_6 -> Programs.installed("redis-6/bin/redis-server").toString();
                case REDIS_8 -> NewerServer.REDIS.path();
                case VALKEY_9 -> NewerServer.VALKEY.path();
            };
        }
    }

    @TempDir
    Path directory;

    private final List<RedisServer> started = new ArrayList<>();

    /** The ports of the members. */
    private final List<Integer> members = new CopyOnWriteArrayList<>();
    private EmbeddedCluster ours;

    @AfterEach
    void end() {
        started.forEach(RedisServer::close);
        if (ours != null) {
            ours.close();
        }
    }

    /** Without Redis 6, which stalls its clients for ten seconds after each manual failover. */
    @ParameterizedTest
    @EnumSource(names = {"REDIS_8", "VALKEY_9"})
    void noAcknowledgedWriteIsLostInEitherDirection(Other other) throws IOException {
        List<RedisServer> old = startCluster(other, 2 * SHARDS);
        List<RedisServer> returned = new ArrayList<>();
        Writer writer = new Writer(PACE_NANOS, number -> List.of("RPUSH", KEYS.get(number % SHARDS), number));
        try (writer) {
            writer.start(ClusterConnection.to(members, Connection::raw));
            for (int shard = 0; shard < SHARDS; shard++) {
                join(ours.node(shard).port(), old.get(shard).port());
                takeOver(ours.node(shard).port(), writer);
                join(ours.node(SHARDS + shard).port(), ours.node(shard).port());
            }
            await().until(() -> problems().contains("promise-short"));

            old.forEach(this::remove);
            await().until(() -> !problems().contains("promise-short"));
            for (EmbeddedNode replica : ours.nodes().subList(SHARDS, 2 * SHARDS)) {
                await().until(replica::isInSync);
                assertThat(ask(replica.port(), "INFO", "promise")).contains("promise:on");
            }

            for (int shard = 0; shard < SHARDS; shard++) {
                returned.add(start(other));
                join(returned.get(shard).port(), ours.node(shard).port());
            }
            ours.node(0).stop();
            members.remove(Integer.valueOf(ours.node(0).port()));
            awaitPrimary(ours.node(SHARDS).port());
            awaitLink(returned.getFirst().port(), ours.node(SHARDS).port());
            returned.forEach(server -> takeOver(server.port(), writer));
        }
        ours.nodes().forEach(EmbeddedNode::stop);
        List<Integer> stored = new ArrayList<>();
        for (int shard = 0; shard < SHARDS; shard++) {
            stored.addAll(Writer.numbers(returned.get(shard).ask("LRANGE", KEYS.get(shard), "0", "-1")));
        }
        assertThat(writer.history().checkExactlyOnce(stored)).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void theOnlyGranaryNodeIsElectedAndServesAfterItsRestart(Other other) throws IOException {
        RedisServer primary = startCluster(other, 1).getFirst();
        EmbeddedNode node = ours.node(0);
        String key = KEYS.getFirst();
        primary.ask("SET", key, "1");
        join(node.port(), primary.port());
        await().until(() -> ask(node.port(), "INFO", "promise").contains("promise:on"));

        primary.kill();
        members.remove(Integer.valueOf(primary.port()));
        awaitPrimary(node.port());
        assertThat(ask(node.port(), "INCR", key)).isEqualTo("2");

        RedisServer replica = start(other);
        join(replica.port(), node.port());
        assertThat(ask(node.port(), "INCR", key)).isEqualTo("3");

        node.stop();
        node.start();
        await().until(() -> ask(node.port(), "GET", key).equals("3"));
        assertThat(ask(node.port(), "INCR", key)).isEqualTo("4");
        replica.ask("READONLY");
        await().until(() -> replica.ask("GET", key).text().equals("4"));
    }

    /** Returns the primaries. The Granary nodes are no members yet. */
    private List<RedisServer> startCluster(Other other, int granaryNodes) throws IOException {
        ours = EmbeddedCluster.unformed(granaryNodes, "--cluster-node-timeout", NODE_TIMEOUT_MS, "--appendonly", "yes");
        List<RedisServer> primaries = List.of(start(other), start(other), start(other));
        assertThat(RedisCli.run("--cluster", "create", primaries.get(0).address(), primaries.get(1).address(), primaries.get(2).address(),
                "--cluster-yes")).contains("[OK] All 16384 slots covered.");
        primaries.forEach(server -> members.add(server.port()));
        primaries.forEach(server -> awaitPrimary(server.port()));
        return primaries;
    }

    private RedisServer start(Other other) throws IOException {
        int port = FreePorts.next();
        RedisServer server = RedisServer.launch(other.path(), Files.createDirectory(directory.resolve("server-" + port)), port, List.of(
                "--bind", "127.0.0.1", "--port", Integer.toString(port), "--save", "", "--repl-diskless-sync-delay", "0",
                "--cluster-enabled", "yes", "--cluster-node-timeout", NODE_TIMEOUT_MS));
        started.add(server);
        server.ask("PING");
        return server;
    }

    /** Returns when the new node has the data, and each member knows it as a replica. */
    private void join(int port, int primaryPort) {
        String id = ask(port, "CLUSTER", "MYID");
        String primaryId = ask(primaryPort, "CLUSTER", "MYID");
        ask(port, "CLUSTER", "MEET", "127.0.0.1", Integer.toString(primaryPort));
        await().until(() -> ask(port, "CLUSTER", "REPLICATE", primaryId).equals("OK"));
        awaitLink(port, primaryPort);
        for (int member : members) {
            String memberId = ask(member, "CLUSTER", "MYID");
            await().until(() -> line(member, id).contains("slave " + primaryId) && line(port, memberId).contains(" connected"));
        }
        members.add(port);
    }

    private void takeOver(int port, Writer writer) {
        await().until(writer.advancesBy(10 * SHARDS));
        assertThat(ask(port, "CLUSTER", "FAILOVER")).isEqualTo("OK");
        awaitPrimary(port);
        await().until(writer.advancesBy(10 * SHARDS));
    }

    private void remove(RedisServer server) {
        String id = server.ask("CLUSTER", "MYID").text();
        server.kill();
        members.remove(Integer.valueOf(server.port()));
        members.forEach(member -> ask(member, "CLUSTER", "FORGET", id));
    }

    /** Waits until each member knows the node as a primary. */
    private void awaitPrimary(int port) {
        String id = ask(port, "CLUSTER", "MYID");
        for (int member : members) {
            await().until(() -> line(member, id).contains("master -") && ask(member, "CLUSTER", "INFO").contains("cluster_state:ok"));
        }
    }

    private static void awaitLink(int port, int primaryPort) {
        await().untilAsserted(() -> assertThat(ask(port, "INFO", "replication"))
                .contains("master_port:" + primaryPort, "master_link_status:up"));
    }

    /** What a node says about another one in CLUSTER NODES; empty if it does not know it. */
    private static String line(int port, String id) {
        return ask(port, "CLUSTER", "NODES").lines().filter(line -> line.startsWith(id)).findAny().orElse("");
    }

    private String problems() {
        return ours.nodes().stream().map(node -> {
            try (Connection connection = Connection.raw(node.port())) {
                return connection.cli("PROBLEMS");
            }
        }).toList().toString();
    }

    private static String ask(int port, String... request) {
        try (Connection connection = Connection.raw(port)) {
            return connection.ask(request).text();
        }
    }
}
