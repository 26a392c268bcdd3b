package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.embedded.NodePorts;
import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.slots.kit.CommandLine;
import io.granary.slots.kit.Connection;
import io.granary.slots.transcript.SampleValues;
import io.granary.tools.following.OldServer;
import io.granary.tools.trial.TrialNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A backup with a value of every type and every property (expiring members, limits, protected keys), in databases of the cluster and of its
 * standalone servers. It comes back in a new cluster, in which the slots are distributed differently. An import brings the same values.
 */
@Tag("system")
class EveryValueInBackupTest extends EmbeddedStories {

    private static final int DATABASE = 2;
    private static final String FAR = "32503680000000";
    /** The beginnings of the keys whose types all servers have. */
    private static final String COMMON = "(string|list|set|hash|stream):(?!expiring).*|sortedset:.*";
    private static final Object[] ENTRY = {"XADD", "idempotent", "IDMP", "producer", "first", "*", "name", "value"};

    private int ports;

    private EmbeddedCluster start(int primaries) throws IOException {
        ports = NodePorts.next(2);
        return EmbeddedCluster.start(primaries, "--cluster-databases", "3", "--enable-debug-command", "yes",
                "--standalone-port", ports + " " + (ports + 1), "--standalone-port-shared", "yes");
    }

    /** What all databases contain: the digest of each key. */
    private Map<String, String> content() throws IOException {
        Map<String, String> content = new TreeMap<>();
        for (int database : new int[] {0, DATABASE}) {
            for (EmbeddedNode node : cluster.nodes()) {
                add(node.port(), database, "cluster", content);
            }
            add(ports, database, "first server", content);
            add(ports + 1, database, "second server", content);
        }
        return content;
    }

    private static void add(int port, int database, String place, Map<String, String> content) throws IOException {
        try (Connection connection = Connection.to(port)) {
            assertThat(connection.ask("SELECT", Integer.toString(database)).text()).isEqualTo("OK");
            SampleValues.digests(connection).forEach((key, digest) -> content.put(place + " " + database + " " + key, digest));
        }
    }

    private static void fill(int port, int database) throws IOException {
        try (Connection connection = Connection.to(port)) {
            assertThat(connection.ask("SELECT", Integer.toString(database)).text()).isEqualTo("OK");
            SampleValues.fill(connection, "");
            SampleValues.fillTypesOfRedis8(connection, "");
            SampleValues.fillSketches(connection, "");
        }
    }

    @Test
    void comesBackInAnotherClusterAndCanBeMovedThere(@TempDir Path folder) throws IOException {
        cluster = start(1);
        fill(cluster.node(0).port(), 0);
        fill(cluster.node(0).port(), DATABASE);
        fill(ports, DATABASE);
        fill(ports + 1, 0);
        String entry = tell(0, ENTRY);
        Map<String, String> expected = content();
        Run.expecting(0, "backup", cluster.node(0).address(), folder.toString());
        cluster.close();

        cluster = start(2);
        try (Connection server = Connection.to(ports)) {
            // the keys of a standalone server do not count as those of the cluster
            server.ask("SET", "present", "value");
            expected.put("first server 0 present", SampleValues.digest(server, "present"));
        }
        assertThat(Run.expecting(0, "restore", cluster.node(0).address(), folder.toString()).err()).isEmpty();
        assertThat(content()).isEqualTo(expected).hasSizeGreaterThan(4 * SampleValues.requests().size());
        // the stream still knows the entries of its producer
        int owner = cluster.node(0).view().owner(Slot.of("idempotent".getBytes(StandardCharsets.US_ASCII))).id()
                .equals(cluster.node(0).id())
                ? 0 : 1;
        assertThat(tell(owner, ENTRY)).isEqualTo(entry);
        importMovesTheSameValues();
    }

    /** From one standalone server to another one, which has the values in the same database. */
    private void importMovesTheSameValues() throws IOException {
        Map<String, String> expected = new TreeMap<>();
        add(ports, DATABASE, "", expected);
        assertThat(Run.expecting(0, "import", cluster.node(0).address(), "--from", "127.0.0.1:" + ports, "--standalone-server", "2").err())
                .isEmpty();
        Map<String, String> left = new TreeMap<>();
        add(ports, DATABASE, "", left);
        assertThat(left).isEmpty();
        Map<String, String> moved = new TreeMap<>();
        add(ports + 1, DATABASE, "", moved);
        // the lifetime of a key is measured on its way
        for (Map<String, String> content : List.of(expected, moved)) {
            content.replaceAll((_, digest) -> digest.replaceAll("325036(7|8)\\d{7}", "expires"));
        }
        assertThat(moved).isEqualTo(expected).isNotEmpty();
    }

    /** The other keys are restored, whether they come before or after a refused one. */
    @Test
    void otherServersGetEveryTypeThatTheyHaveAndTheOthersAreNamed(@TempDir Path folder) throws IOException {
        Map<OldServer, String> types = new EnumMap<>(Map.of(OldServer.REDIS_7, COMMON, OldServer.VALKEY_9, COMMON + "|hash:expiring.*",
                OldServer.REDIS_8, COMMON + "|(hash:expiring|array|vectorset|idempotent).*"));
        Map<OldServer, TrialNode> servers = new EnumMap<>(OldServer.class);
        cluster = start(1);
        try (Connection node = Connection.to(cluster.node(0).port())) {
            for (OldServer program : types.keySet()) {
                servers.put(program, program.start(folder.resolve(program.name()), "--cluster-enabled", "yes"));
                servers.get(program).addSlots(0, Slot.COUNT);
            }
            fill(cluster.node(0).port(), 0);
            fillHashesWithExpiries(node);
            node.ask("XADD", "stream:border", "1-1", "field", "x".repeat(16_378), "last", "1");
            node.ask("RPUSH", "list:border", "x".repeat(16_378), "last");
            node.ask("ZADD", "sortedset:border", "1", "x".repeat(16_378), "2", "last");
            node.ask("HSET", "hash:border", "field", "x".repeat(16_378), "last", "1");
            tell(0, ENTRY);
            String backup = folder.resolve("backup").toString();
            Run.expecting(0, "backup", cluster.node(0).address(), backup);
            try (Stream<Path> files = Files.list(Path.of(backup))) {
                String file = files.map(Path::toString).filter(name -> name.endsWith(".rdb")).findFirst().orElseThrow();
                assertThat(Run.expecting(0, "check-rdb", file).out()).contains("\"stream:border\"").doesNotContain("hash:border");
            }
            for (OldServer program : types.keySet()) {
                requireRestored(backup, node, servers.get(program), types.get(program));
            }
        } finally {
            servers.values().forEach(TrialNode::kill);
        }
    }

    private static void fillHashesWithExpiries(Connection node) {
        node.askAll(IntStream.range(0, 2000).mapToObj(i -> CommandLine.split("HSET hash:expiring:large field:" + i + " value")).toList());
        node.ask("HSET", "hash:expiring:short", "field:1", "value", "field:2", "17");
        node.ask("HSET", "hash:expiring:long", "field:1", "x".repeat(100), "field:2", "17");
        node.ask("RPUSH", "list:limited", "a", "b");
        node.ask("LIMIT", "list:limited", "MAXLEN", "9999");
        for (String size : List.of("short", "long", "large")) {
            node.ask("HPEXPIREAT", "hash:expiring:" + size, FAR, "FIELDS", "1", "field:1");
        }
    }

    private static void requireRestored(String backup, Connection node, TrialNode server, String keysOfItsTypes) throws IOException {
        await().until(() -> server.ask("CLUSTER", "INFO").contains("cluster_state:ok"));
        Map<Boolean, List<String>> keys = node.ask("KEYS", "*").items().stream().map(Frame::text)
                .collect(Collectors.partitioningBy(key -> key.matches(keysOfItsTypes)));

        assertThat(Run.expecting(1, "restore", server.address().toString(), backup).err())
                .contains("would lose their BLESS", "would lose their LIMIT", "--leave-out rules,bless,limit");
        assertThat(server.ask("DBSIZE")).isEqualTo("0");
        Run run = Run.expecting(1, "restore", server.address().toString(), backup, "--leave-out", "rules,bless,limit");

        try (Connection there = Connection.to(server.address().port())) {
            assertThat(there.ask("KEYS", "*").items()).as("%s", server).map(Frame::text)
                    .containsExactlyInAnyOrderElementsOf(keys.get(true));
            keys.get(true).forEach(key -> assertThat(content(there, key)).as("%s at %s", key, server).isEqualTo(content(node, key)));
        }
        assertThat(run.err()).contains(keys.get(false).size() + " keys are not in the cluster", "does not know the type or the format")
                .contains("lost their limit (LIMIT) or their protection from eviction (BLESS)", "3 sorted sets no longer expire");
    }

    /** The digests of newer types differ between servers, and Redis does not finish that of a sparse array. */
    private static Object content(Connection server, String key) {
        if (key.startsWith("hash:expiring")) {
            return List.of(server.ask("HLEN", key), server.ask("HMGET", key, "field:1", "field:2"),
                    server.ask("HPEXPIRETIME", key, "FIELDS", "2", "field:1", "field:2"));
        }
        if (key.startsWith("array")) {
            return List.of(server.ask("ARCOUNT", key), server.ask("ARMGET", key, "0", "3", "4", "1000", "1999", "18446744073709551614"));
        }
        if (key.startsWith("sortedset:expiring")) {
            return List.of(server.ask("ZRANGE", key, "0", "-1"), server.ask("ZCOUNT", key, "-0.5", "1.25"));
        }
        return key.startsWith("vectorset") ? List.of(server.ask("VCARD", key), server.ask("VEMB", key, "a", "RAW"))
                : SampleValues.withoutNotes(SampleValues.digest(server, key));
    }
}
