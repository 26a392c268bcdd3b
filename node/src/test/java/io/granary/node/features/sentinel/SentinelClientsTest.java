package io.granary.node.features.sentinel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.embedded.NodePorts;
import io.granary.node.standalone.ClientProgram;
import io.granary.node.standalone.OwnerChanges;
import io.granary.node.standalone.StandalonePorts;
import io.granary.slots.kit.Connection;
import io.granary.slots.kit.NewerServer;
import io.granary.slots.kit.RedisServer;
import io.granary.slots.tier.Programs;
import io.lettuce.core.ReadFrom;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisConnectionException;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.masterreplica.MasterReplica;
import io.lettuce.core.masterreplica.StatefulRedisMasterReplicaConnection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisSentinelClient;

/** Real clients with their ordinary settings for Sentinel, and the replies of a real Sentinel. */
@Tag("system")
class SentinelClientsTest {

    private static final String PYTHON = "/usr/bin/python3";
    private static final int SIDEKIQ_DATABASE = 4;
    private static final String REQUESTS = """
            SENTINEL MASTERS;SENTINEL MASTER mymaster;SENTINEL SENTINELS mymaster;SENTINEL REPLICAS mymaster;SENTINEL SLAVES mymaster
            SENTINEL GET-MASTER-ADDR-BY-NAME mymaster;sentinel get-master-addr-by-name MYMASTER;SENTINEL MASTER x;SENTINEL SENTINELS x
            SENTINEL;SENTINEL MASTER;SENTINEL MASTERS x;SENTINEL x;ROLE;ROLE x;INFO replication;GET key;SELECT 0
            SENTINEL CKQUORUM x;SENTINEL CKQUORUM;SENTINEL FAILOVER mymaster;SENTINEL FAILOVER x;\
            SENTINEL FAILOVER
            PING;PING a;PING a b;AUTH x;AUTH a b;AUTH a b c;AUTH default x;CLIENT;CLIENT x;CLIENT SETNAME a;CLIENT SETINFO LIB-NAME a
            HELLO;HELLO 4;HELLO x;HELLO 3 x;HELLO 3 SETNAME;HELLO 3 AUTH a b;HELLO 2 AUTH default x SETNAME a
            SUBSCRIBE a;PSUBSCRIBE *;SUBSCRIBE a;PING;PING a;ROLE;UNSUBSCRIBE;UNSUBSCRIBE;PUNSUBSCRIBE x;PUNSUBSCRIBE *;ROLE;SUBSCRIBE
            """;
    /** A field whose value depends on the server or on the time, up to the bracket before the value. */
    private static final Pattern VARYING = Pattern.compile(
            "(\"(?:runid|flags|(?:last|link|info|down|config|failover)-[a-z-]+|role-reported-time|version|id"
                    + "|slave-repl-offset)\"], [\\w=]+\\[)[^]]*");

    /** The first Sentinel of each client is a node that has not joined. The second one is never the owner, and so never silent. */
    @Test
    void clientsFollowTheOwnerAndNoJobIsLost() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(3, 1);
                EmbeddedCluster outside = EmbeddedCluster.unformed(1)) {
            Sentinels sentinels = Sentinels.open(cluster);
            OwnerChanges changes = new OwnerChanges(cluster);
            List<Integer> order = Stream.of(
                    Sentinels.open(outside).ports().values(), List.of(sentinels.ports().get(cluster.node(2))), sentinels.ports().values())
                    .flatMap(Collection::stream).distinct().toList();
            String ports = order.stream().map(String::valueOf).collect(Collectors.joining(","));
            RedisURI.Builder uri = RedisURI.builder().withSentinelMasterId("mymaster").withTimeout(Duration.ofSeconds(2));
            order.forEach(port -> uri.withSentinel("127.0.0.1", port));
            // by the list that keeps their jobs
            Map<String, ClientProgram> programs = new LinkedHashMap<>();
            try (RedisClient client = RedisClient.create(uri.build());
                    StatefulRedisConnection<String, String> lettuce = client.connect();
                    StatefulRedisConnection<String, String> listening =
                            connect(() -> MasterReplica.connect(client, StringCodec.UTF8, uri.build()));
                    RedisSentinelClient jedis = RedisSentinelClient.builder().masterName("mymaster").sentinels(
                            order.stream().map(port -> new HostAndPort("127.0.0.1", port))
                                    .collect(Collectors.toCollection(LinkedHashSet::new)))
                            .build()) {
                programs.put("redis-py", new ClientProgram(
                        Programs.installed("redis-py/bin/python").toString(), "sentinel-jobs.py", "redis-py", ports));
                programs.put("celery", new ClientProgram(PYTHON, "sentinel-jobs.py", "celery", ports));
                programs.put("queue:kept", new ClientProgram(Programs.find("ruby").toString(), "sidekiq-jobs.rb", ports));
                programs.put("ioredis", ioredis("ioredis-sentinel.js", ports));
                programs.put("node-redis", new ClientProgram(
                        Programs.find("node").toString(), "node-redis-sentinel.js",
                        Programs.installed("node-redis/node_modules/redis").toString(), ports));
                programs.put("predis", new ClientProgram(Programs.find("php").toString(), "predis-sentinel.php", ports));
                Consumer<EmbeddedNode> allWork = owner -> {
                    programs.values().forEach(ClientProgram::awaitMoreUnits);
                    await().ignoreExceptions().until(() -> listening.sync().set("lettuce", "1").equals("OK"));
                    await().ignoreExceptions().until(() -> jedis.set("jedis", "1").equals("OK"));
                    await().until(() -> jedis.getCurrentMaster().getPort() == sentinels.standalone().get(owner));
                };
                // a plain connection of Lettuce listens to no Sentinel, so it notices only the end of its socket
                for (Runnable change : List.<Runnable>of(() -> { }, changes::failOver, () -> changes.silence(allWork), changes::kill)) {
                    // a replica that was silent can be elected only when it counts for the quorum again
                    await().until(() -> replies(changes.owner().port(), "INFO replication").contains("write_quorum_replicas:1"));
                    change.run();
                    allWork.accept(changes.owner());
                    await().ignoreExceptions().until(() -> lettuce.sync().set("lettuce", "1").equals("OK"));
                }
                programs.forEach((list, program) -> requireJobs(sentinels.standalone().get(changes.owner()), list, program.done()));
            } finally {
                for (ClientProgram program : programs.values()) {
                    program.close();
                }
            }
        }
    }

    @Test
    void threeNodesLoseNoJobWhileTheirPrimariesAreKilled() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(
                1, 2)) {
            Sentinels.nameVoters(cluster);
            Sentinels sentinels = Sentinels.open(cluster);
            OwnerChanges changes = new OwnerChanges(cluster);
            String ports = sentinels.ports().values().stream().map(String::valueOf).collect(Collectors.joining(","));
            try (ClientProgram sidekiq = new ClientProgram(Programs.find("ruby").toString(), "sidekiq-jobs.rb", ports);
                    ClientProgram ioredis = ioredis("ioredis-sentinel.js", ports)) {
                List<ClientProgram> both = List.of(sidekiq, ioredis);
                both.forEach(ClientProgram::awaitMoreUnits);
                for (int kills = 0; kills < 2; kills++) {
                    EmbeddedNode victim = changes.owner();
                    await().until(() -> replies(victim.port(), "INFO replication").contains("write_quorum_replicas:2"));
                    victim.stop();
                    both.forEach(ClientProgram::awaitMoreUnits);
                    sentinels.restart(victim);
                    await().until(() -> !victim.view().myself().isPrimary() && victim.isInSync());
                }
                int port = sentinels.standalone().get(changes.owner());
                requireJobs(port, "queue:kept", sidekiq.done());
                requireJobs(port, "ioredis", ioredis.done());
            }
        }
    }

    @Test
    void clientsReadAtTheReplica() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(1, 1)) {
            Sentinels.openForReads(cluster);
            Sentinels sentinels = Sentinels.open(cluster);
            OwnerChanges changes = new OwnerChanges(cluster);
            int port = sentinels.ports().get(cluster.node(0));
            replies(sentinels.standalone().get(changes.owner()), "SET key value;WAIT 1 0");
            await().until(() -> replies(port, "SENTINEL REPLICAS mymaster").contains("runid"));
            RedisURI uri = RedisURI.Builder.sentinel("127.0.0.1", port, "mymaster").withTimeout(Duration.ofSeconds(2)).build();
            try (RedisClient client = RedisClient.create();
                    StatefulRedisMasterReplicaConnection<String, String> lettuce = MasterReplica.connect(client, StringCodec.UTF8, uri);
                    ClientProgram ioredis = ioredis("ioredis-replica.js", Integer.toString(port));
                    ClientProgram python = new ClientProgram(
                            Programs.installed("redis-py/bin/python").toString(), "sentinel-jobs.py", "replica", Integer.toString(port))) {
                lettuce.setReadFrom(ReadFrom.REPLICA);
                for (Runnable change : List.<Runnable>of(() -> { }, changes::failOver)) {
                    change.run();
                    ioredis.awaitMoreUnits();
                    python.awaitMoreUnits();
                    await().ignoreExceptions().until(() -> lettuce.sync().strlen("key") == "value".length());
                    assertThat(replies(changes.syncedReplica().port(), "INFO commandstats")).contains("cmdstat_strlen");
                }
            }
        }
    }

    /** Without a Sentinel, Lettuce takes the addresses of the primary and its replicas from INFO. */
    @Test
    void lettuceDiscoversTheNodesThatServeClients() {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(1, 2); RedisClient client = RedisClient.create()) {
            int primary = StandalonePorts.open(cluster.node(0));
            int replica = StandalonePorts.open(cluster.node(1), "standalone-replica-port");
            StandalonePorts.open(cluster.node(0), "standalone-replica-port");
            await().untilAsserted(() -> assertThat(replies(primary, "INFO") + replies(replica, "INFO"))
                    .contains("port=" + replica + ",state=online", "connected_slaves:2", "master_port:" + primary)
                    .doesNotContain("slave1:"));
            try (var lettuce = MasterReplica.connect(client, StringCodec.UTF8, RedisURI.create("127.0.0.1", replica))) {
                lettuce.setReadFrom(ReadFrom.REPLICA);
                assertThat(lettuce.sync().set("key", "value")).isEqualTo("OK");
                await().until(() -> lettuce.sync().strlen("key") == "value".length());
                assertThat(replies(cluster.node(1).port(), "INFO commandstats")).contains("cmdstat_strlen");
            }
        }
    }

    /** Lettuce needs a short timeout for a silent node, but applies it to its own start, too. That takes longer on a busy machine. */
    private static <T> T connect(Callable<T> connection) {
        return await().ignoreExceptionsInstanceOf(RedisConnectionException.class).until(connection, Objects::nonNull);
    }

    private static ClientProgram ioredis(String script, String ports) throws IOException {
        return new ClientProgram(
                Programs.find("node").toString(), script, Programs.installed("ioredis/node_modules/ioredis").toString(), ports);
    }

    private static void requireJobs(int port, String list, int count) {
        try (Connection server = Connection.raw(port)) {
            server.cli("SELECT", Integer.toString(list.startsWith("queue:") ? SIDEKIQ_DATABASE : 0));
            String kept = server.cli("LRANGE", list, "0", "-1");
            assertThat(IntStream.rangeClosed(1, count).filter(job -> !kept.contains("job-" + job + ".")))
                    .as("the jobs that are missing in %s, which begins with %.100s", list, kept).isEmpty();
        }
    }

    @Test
    void theRepliesAreThoseOfRedis(@TempDir Path folder) throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2)) {
            Sentinels sentinels = Sentinels.open(cluster);
            int ours = sentinels.ports().get(cluster.node(0));
            int theirs = NodePorts.next();
            Path configuration = Files.writeString(folder.resolve("sentinel.conf"), String.join("\n",
                    "bind 127.0.0.1", "port " + theirs, "dir " + folder,
                    "sentinel monitor mymaster 127.0.0.1 " + sentinels.standalone().get(cluster.node(0)) + " 2",
                    "sentinel known-sentinel mymaster 127.0.0.1 " + sentinels.ports().get(cluster.node(1)) + " "
                            + cluster.node(1).id().hex()));
            try (var _ = RedisServer.launch(NewerServer.REDIS.path(), folder, theirs, List.of(configuration.toString(), "--sentinel"))) {
                await().ignoreExceptions().until(() -> replies(theirs, "PING").contains("PONG"));
                await().until(() -> replies(ours, "SENTINEL SENTINELS mymaster").contains("voted-leader"));
                for (String requests : REQUESTS.lines().toList()) {
                    for (String protocol : List.of("HELLO 2;", "HELLO 3;")) {
                        assertThat(replies(ours, protocol + requests)).as(protocol + requests)
                                .isEqualTo(replies(theirs, protocol + requests));
                    }
                }
            }
        }
    }

    @Test
    void aReplicaHasTheFieldsOfRedis(@TempDir Path folder) throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(1, 1)) {
            int replica = Sentinels.openForReads(cluster).get(cluster.node(1));
            Sentinels sentinels = Sentinels.open(cluster);
            int ours = sentinels.ports().get(cluster.node(1));
            await().until(() -> replies(replica, "INFO").contains("master_port:" + sentinels.standalone().get(cluster.node(0))));
            int theirs = NodePorts.next();
            Path configuration = Files.writeString(folder.resolve("sentinel.conf"), String.join("\n",
                    "bind 127.0.0.1", "port " + theirs, "dir " + folder,
                    "sentinel monitor mymaster 127.0.0.1 " + sentinels.standalone().get(cluster.node(0)) + " 2",
                    "sentinel known-replica mymaster 127.0.0.1 " + replica));
            try (var _ = RedisServer.launch(NewerServer.REDIS.path(), folder, theirs, List.of(configuration.toString(), "--sentinel"))) {
                String requests = "SENTINEL REPLICAS mymaster;HELLO 3;SENTINEL SLAVES mymaster";
                await().ignoreExceptions().untilAsserted(() -> assertThat(replies(ours, requests)).isEqualTo(replies(theirs, requests)));
            }
        }
    }

    /** The replies to requests that semicolons separate, without the values that depend on the server or the time. */
    private static String replies(int port, String requests) {
        try (Connection client = Connection.raw(port)) {
            StringBuilder replies = new StringBuilder();
            for (String request : requests.split(";", -1)) {
                replies.append(client.request(request.split(" ")).frame()).append('\n');
            }
            return VARYING.matcher(replies).replaceAll("$1");
        }
    }
}
