package io.granary.node.features.sentinel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.conformance.Wire;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.NodePorts;
import io.granary.node.standalone.ClientProgram;
import io.granary.node.standalone.OwnerChanges;
import io.granary.slots.tier.Programs;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.StatefulRedisConnection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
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
            PING;PING a;PING a b;AUTH x;AUTH a b;AUTH a b c;AUTH default x;CLIENT;CLIENT x;CLIENT SETNAME a;CLIENT SETINFO LIB-NAME a
            HELLO;HELLO 4;HELLO x;HELLO 3 x;HELLO 3 SETNAME;HELLO 3 AUTH a b;HELLO 2 AUTH default x SETNAME a
            SUBSCRIBE a;PSUBSCRIBE *;SUBSCRIBE a;PING;PING a;ROLE;UNSUBSCRIBE;UNSUBSCRIBE;PUNSUBSCRIBE x;PUNSUBSCRIBE *;ROLE;SUBSCRIBE
            """;
    /** A field whose value depends on the server or on the time, up to the bracket before the value. */
    private static final Pattern VARYING = Pattern.compile(
            "(\"(?:runid|flags|(?:last|link|info|down|config|failover)-[a-z-]+|role-reported-time|version|id)\"], [\\w=]+\\[)[^]]*");

    @Test
    void clientsFollowTheOwnerAndNoJobIsLost() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(3, 1, "--cluster-write-quorum", "majority")) {
            Sentinels sentinels = Sentinels.open(cluster);
            OwnerChanges changes = new OwnerChanges(cluster);
            String ports = sentinels.ports().values().stream().map(String::valueOf).collect(Collectors.joining(","));
            RedisURI.Builder uri = RedisURI.builder().withSentinelMasterId("mymaster");
            sentinels.ports().values().forEach(port -> uri.withSentinel("127.0.0.1", port));
            // by the list that keeps their jobs
            Map<String, ClientProgram> programs = new LinkedHashMap<>();
            try (RedisClient client = RedisClient.create(uri.build());
                    StatefulRedisConnection<String, String> lettuce = client.connect();
                    RedisSentinelClient jedis = RedisSentinelClient.builder().masterName("mymaster").sentinels(
                            sentinels.ports().values().stream().map(port -> new HostAndPort("127.0.0.1", port)).collect(Collectors.toSet()))
                            .build()) {
                programs.put("redis-py", new ClientProgram(
                        Programs.installed("redis-py/bin/python").toString(), "sentinel-jobs.py", "redis-py", ports));
                programs.put("celery", new ClientProgram(PYTHON, "sentinel-jobs.py", "celery", ports));
                programs.put("queue:kept", new ClientProgram(Programs.find("ruby").toString(), "sidekiq-jobs.rb", ports));
                programs.put("ioredis", new ClientProgram(
                        Programs.find("node").toString(), "ioredis-sentinel.js", Programs.installed("ioredis/node_modules/ioredis").toString(),
                        ports));
                for (Runnable change : List.<Runnable>of(() -> { }, changes::failOver, changes::kill)) {
                    change.run();
                    programs.values().forEach(ClientProgram::awaitMoreUnits);
                    await().ignoreExceptions().until(() -> lettuce.sync().set("lettuce", "1").equals("OK"));
                    await().ignoreExceptions().until(() -> jedis.set("jedis", "1").equals("OK"));
                    await().until(() -> jedis.getCurrentMaster().getPort() == sentinels.standalone().get(changes.owner()));
                }
                programs.forEach((list, program) -> requireJobs(sentinels.standalone().get(changes.owner()), list, program.done()));
            } finally {
                for (ClientProgram program : programs.values()) {
                    program.close();
                }
            }
        }
    }

    private static void requireJobs(int port, String list, int count) {
        try (Wire server = Wire.to(port)) {
            server.ask("SELECT", Integer.toString(list.startsWith("queue:") ? SIDEKIQ_DATABASE : 0));
            String kept = server.ask("LRANGE", list, "0", "-1");
            assertThat(IntStream.rangeClosed(1, count).filter(job -> !kept.contains("job-" + job + ".")))
                    .as("the jobs that are missing in %s, which begins with %.100s", list, kept).isEmpty();
        }
    }

    @Test
    void theRepliesAreThoseOfRedis(@TempDir Path folder) throws IOException, InterruptedException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2)) {
            Sentinels sentinels = Sentinels.open(cluster);
            int ours = sentinels.ports().get(cluster.node(0));
            int theirs = NodePorts.next();
            Path configuration = Files.writeString(folder.resolve("sentinel.conf"), String.join("\n",
                    "bind 127.0.0.1", "port " + theirs, "dir " + folder,
                    "sentinel monitor mymaster 127.0.0.1 " + sentinels.standalone().get(cluster.node(0)) + " 2",
                    "sentinel known-sentinel mymaster 127.0.0.1 " + sentinels.ports().get(cluster.node(1)) + " " + cluster.node(1).id().hex()));
            Process redis = new ProcessBuilder(
                    Programs.installed("redis-server/bin/redis-server").toString(), configuration.toString(), "--sentinel")
                    .redirectErrorStream(true).redirectOutput(ProcessBuilder.Redirect.DISCARD).start();
            try {
                await().ignoreExceptions().until(() -> replies(theirs, "PING").contains("PONG"));
                await().until(() -> replies(ours, "SENTINEL SENTINELS mymaster").contains("voted-leader"));
                for (String requests : REQUESTS.lines().toList()) {
                    for (String protocol : List.of("HELLO 2;", "HELLO 3;")) {
                        assertThat(replies(ours, protocol + requests)).as(protocol + requests).isEqualTo(replies(theirs, protocol + requests));
                    }
                }
            } finally {
                redis.destroy();
                redis.waitFor();
            }
        }
    }

    /** The replies to requests that semicolons separate, without the values that depend on the server or the time. */
    private static String replies(int port, String requests) {
        try (Wire client = Wire.to(port)) {
            StringBuilder replies = new StringBuilder();
            for (String request : requests.split(";", -1)) {
                replies.append(client.request(request.split(" ")).frame()).append('\n');
            }
            return VARYING.matcher(replies).replaceAll("$1");
        }
    }
}
