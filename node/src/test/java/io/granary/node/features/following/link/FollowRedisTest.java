package io.granary.node.features.following.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.embedded.NodePorts;
import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.slots.kit.CommandLine;
import io.granary.slots.kit.Connection;
import io.granary.slots.kit.RedisServer;
import io.granary.slots.tier.EachOldServer;
import io.granary.slots.transcript.RandomWrites;
import io.granary.slots.transcript.SampleValues;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A cluster follows a real redis-server. */
@Tag("system")
class FollowRedisTest {

    private static final int CHANGES = 3000;
    private static final List<String> DATABASES = List.of("0", "3", "15");

    @EachOldServer
    void theClusterGetsAllValuesAndLaterChanges(FollowedProgram program) throws IOException {
        try (RedisServer source = program.start("--repl-diskless-sync-delay", "0"); EmbeddedCluster cluster = start(3)) {
            SampleValues.fill(source.connection(), "before:");
            follow(cluster, source);
            SampleValues.fill(source.connection(), "behind:");
            source.ask("INCR", "counter");
            source.ask("DEL", "before:set:large", "before:list:large");
            source.ask("MSET", "one", "1", "two", "2", "three", "3");
            awaitEqual(source, cluster);
            awaitReached(source, cluster);
            source.ask("FLUSHALL");
            source.ask("SET", "only", "1");
            awaitReached(source, cluster);
            try (Connection owner = Connection.to(owner(cluster, "only").port())) {
                assertThat(owner.ask("RANDOMKEY").text()).isEqualTo("only");
            }
        }
    }

    /** Commands whose keys lie in several slots, transactions, and what depends on time or chance. */
    @EachOldServer
    @Tag("seeded")
    void randomChangesGiveTheSameValues(FollowedProgram program) throws IOException {
        long seed = Long.getLong("granary.seed", 1);
        System.out.println("seed " + seed);
        List<List<byte[]>> requests = new RandomWrites(seed, true, null).next(CHANGES).stream()
                .filter(line -> !line.startsWith("SWAPDB") && !line.startsWith("FLUSHALL")).map(CommandLine::split).toList();
        try (RedisServer source = program.start("--repl-diskless-sync-delay", "0");
                EmbeddedCluster cluster = start(3, "--cluster-databases", "16")) {
            SampleValues.fill(source.connection(), "before:");
            follow(cluster, source);
            awaitReached(source, cluster);
            source.connection().askAll(requests);
            awaitReached(source, cluster);
            for (String database : List.of("0", "1")) {
                source.ask("SELECT", database);
                assertThat(digests(cluster, database)).as("seed %d, database %s", seed, database)
                        .isEqualTo(SampleValues.digests(source.connection()));
            }
        }
    }

    /** The names of the other keys are in the elements. */
    @EachOldServer
    void aListIsSortedByOtherKeys(FollowedProgram program) throws IOException {
        try (RedisServer source = program.start("--repl-diskless-sync-delay", "0"); EmbeddedCluster cluster = start(2)) {
            follow(cluster, source);
            awaitReached(source, cluster);
            for (int i = 0; i < 500; i++) {
                source.ask("SADD", "users", "u" + i);
                source.ask("SET", "age:u" + i + ":years", Integer.toString(i * 7919 % 1000));
                source.ask("HSET", "name:u" + i, "first", "n" + i);
            }
            assertThat(source.ask("SORT", "users", "BY", "age:*:years", "GET", "#", "GET", "name:*->first", "STORE", "sorted").text())
                    .isEqualTo("1000");
            source.ask("RPUSH", "{slot}list", "u1", "u2", "u3");
            assertThat(source.ask("SORT", "{slot}list", "BY", "age:*:years", "STORE", "{slot}sorted").text()).isEqualTo("3");
            awaitEqual(source, cluster);
            assertThat(status(cluster)).contains("\"newCopies\":0");
        }
    }

    /** Renamed commands put the requests of modules into the log. The cluster has FT.ALTER, but not the index. */
    @EachOldServer
    void definitionsOfIndexesArePassedOverAndAnUnknownCommandNamesTheWayOut(FollowedProgram program) throws IOException {
        try (RedisServer source = program.start("--repl-diskless-sync-delay", "0", "--rename-command", "SADD", "FT._CREATEIFNX",
                "--rename-command", "PFADD", "GRAPH.QUERY", "--rename-command", "LPUSH", "FT.ALTER"); EmbeddedCluster cluster = start(2)) {
            follow(cluster, source);
            awaitReached(source, cluster);

            source.ask("FT._CREATEIFNX", "books", "SCHEMA", "title", "TEXT");
            source.ask("MULTI");
            source.ask("FT.ALTER", "{a}films", "SCHEMA", "ADD", "year", "NUMERIC");
            source.ask("SET", "{a}later", "1");
            source.ask("EXEC");
            awaitReached(source, cluster);
            assertThat(digests(cluster, "0")).containsOnlyKeys("{a}later");
            assertThat(status(cluster)).contains("\"newCopies\":0");

            source.ask("GRAPH.QUERY", "cpu", "1", "2");
            await().untilAsserted(() -> assertThat(status(cluster)).contains("--leave-out GRAPH.QUERY"));
        }
    }

    @EachOldServer
    @Tag("soak")
    void databasesThatWereSwappedAreCopiedAgain(FollowedProgram program) throws IOException {
        try (RedisServer source = program.start("--repl-diskless-sync-delay", "0");
                EmbeddedCluster cluster = start(2, "--cluster-databases", "2")) {
            source.ask("SET", "key", "first");
            follow(cluster, source);
            awaitReached(source, cluster);
            source.ask("SWAPDB", "0", "1");
            source.ask("SET", "key", "second");
            awaitReached(source, cluster);
            awaitEqual(source, cluster);
            assertThat(digests(cluster, "1")).hasSize(1);
            assertThat(status(cluster)).contains("\"newCopies\":1,\"newCopyReason\":\"the source has run 'swapdb'");
            assertThat(source.ask("INFO", "stats").text()).contains("sync_full:2");
        }
    }

    private static EmbeddedNode owner(EmbeddedCluster cluster, String key) {
        return cluster.nodes().stream().filter(node -> node.view().isMine(Slot.of(key.getBytes(StandardCharsets.US_ASCII)))).findFirst()
                .orElseThrow();
    }

    private static String status(EmbeddedCluster cluster) throws IOException {
        try (Connection node = Connection.to(cluster.node(0).port())) {
            return node.ask("CLUSTER", "FOLLOW", "STATUS").text();
        }
    }

    @EachOldServer
    void theClusterKeepsItsKeysWhileTheSourceIsDown(FollowedProgram program) throws IOException {
        try (RedisServer source = program.start("--repl-diskless-sync-delay", "0"); EmbeddedCluster cluster = start(2)) {
            SampleValues.fill(source.connection(), "before:");
            follow(cluster, source);
            awaitReached(source, cluster);
            Map<String, String> expected = SampleValues.digests(source.connection());
            assertThatThrownBy(() -> source.ask("SHUTDOWN", "NOSAVE")).isInstanceOf(UncheckedIOException.class);
            await().untilAsserted(() -> assertThat(status(cluster)).contains("\"lagMs\":-1", "no primary of the source was found"));
            assertThat(digests(cluster, "0")).isEqualTo(expected);
        }
    }

    /** Otherwise, Sentinel could make a node of the cluster the next primary of the source. */
    @EachOldServer
    void theSourceDoesNotShowTheAddressOfTheRunner(FollowedProgram program) throws IOException {
        try (RedisServer source = program.start("--repl-diskless-sync-delay", "0"); EmbeddedCluster cluster = start(1)) {
            follow(cluster, source);
            awaitReached(source, cluster);
            assertThat(source.ask("INFO", "replication").text()).contains("slave0:ip=127.0.0.1,port=0,");
        }
    }

    @Test
    void aClusterDoesNotFollowItself() throws IOException {
        try (EmbeddedCluster cluster = start(2); Connection node = Connection.to(cluster.node(0).port())) {
            int other = cluster.node(1).port();
            assertThat(node.ask("CLUSTER", "FOLLOW", "START", "127.0.0.1", Integer.toString(other)).text()).isEqualTo("OK");
            await().untilAsserted(() -> assertThat(status(cluster)).contains(
                    "127.0.0.1:" + other + " is a node of this cluster, which cannot follow itself", "\"links\":[]"));
        }
    }

    /** Each database of the source is one of the standalone server. */
    @EachOldServer
    void aStandaloneServerGetsAllDatabases(FollowedProgram program) throws IOException {
        int port = NodePorts.next();
        try (RedisServer source = program.start("--repl-diskless-sync-delay", "0");
                EmbeddedCluster cluster = start(1, "--standalone-port", Integer.toString(port))) {
            fill(source, "before:");
            follow(cluster, source, "STANDALONE", "1");
            fill(source, "behind:");
            source.ask("SWAPDB", "0", "3");
            source.ask("SELECT", "0");
            source.ask("SUNIONSTORE", "union", "before:3:set:large", "behind:3:set:large");
            awaitReached(source, cluster);
            try (Connection server = Connection.to(port)) {
                for (String database : DATABASES) {
                    source.ask("SELECT", database);
                    server.ask("SELECT", database);
                    assertThat(SampleValues.digests(server)).isEqualTo(SampleValues.digests(source.connection())).isNotEmpty();
                }
            }
        }
    }

    private static void fill(RedisServer source, String prefix) {
        for (String database : DATABASES) {
            source.ask("SELECT", database);
            SampleValues.fill(source.connection(), prefix + database + ":");
        }
    }

    private static EmbeddedCluster start(int nodes, String... directives) {
        return EmbeddedCluster.start(nodes, Stream.concat(
                Stream.of("--cluster-shared", "users functions settings", "--enable-debug-command", "yes"), Stream.of(directives))
                .toArray(String[]::new));
    }

    private static String name(RedisServer source) {
        return "127.0.0.1:" + source.port();
    }

    /** Every node tells whether the cluster has everything up to the present offset of the source. */
    private static void awaitReached(RedisServer source, EmbeddedCluster cluster) throws IOException {
        String offset = source.ask("INFO", "replication").text().lines()
                .filter(line -> line.startsWith("master_repl_offset:")).findFirst().orElseThrow().substring(19).strip();
        for (EmbeddedNode node : cluster.nodes()) {
            try (Connection connection = Connection.to(node.port())) {
                await().untilAsserted(() -> assertThat(connection.ask("CLUSTER", "FOLLOW", "REACHED", name(source), offset).text())
                        .as("%s", connection.ask("CLUSTER", "FOLLOW", "STATUS").text()).isEqualTo("1"));
                assertThat(connection.ask("CLUSTER", "FOLLOW", "STATUS").text()).contains("\"phase\":\"following\"");
            }
        }
    }

    private static void follow(EmbeddedCluster cluster, RedisServer source, String... options) throws IOException {
        try (Connection node = Connection.to(cluster.node(0).port())) {
            Frame answer = node.ask(Stream.concat(
                    Stream.of("CLUSTER", "FOLLOW", "START", "127.0.0.1", Integer.toString(source.port())), Stream.of(options))
                    .toArray(String[]::new));
            assertThat(answer.isError()).as("%s", answer).isFalse();
        }
    }

    private static void awaitEqual(RedisServer source, EmbeddedCluster cluster) {
        Map<String, String> expected = SampleValues.digests(source.connection());
        await().untilAsserted(() -> assertThat(digests(cluster, "0")).isEqualTo(expected));
    }

    private static Map<String, String> digests(EmbeddedCluster cluster, String database) throws IOException {
        Map<String, String> digests = new TreeMap<>();
        for (EmbeddedNode node : cluster.nodes()) {
            try (Connection connection = Connection.to(node.port())) {
                connection.ask("SELECT", database);
                digests.putAll(SampleValues.digests(connection));
            }
        }
        return digests;
    }
}
