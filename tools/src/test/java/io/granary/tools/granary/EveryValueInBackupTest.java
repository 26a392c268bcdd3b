package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.embedded.NodePorts;
import io.granary.slots.Slot;
import io.granary.slots.transcript.Connection;
import io.granary.slots.transcript.SampleValues;
import io.granary.tools.trial.RedisTools;
import io.granary.tools.trial.TrialNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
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
    private static final int KEYS = 20;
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
        assertThat(Run.expecting(0, "restore", cluster.node(0).address(), folder.toString()).err()).isEmpty();
        assertThat(content()).isEqualTo(expected).hasSizeGreaterThan(4 * SampleValues.requests().size());
        // the stream still knows the entries of its producer
        int owner = cluster.node(0).view().owner(Slot.of("idempotent".getBytes(StandardCharsets.US_ASCII))).id().equals(cluster.node(0).id())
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

    /** The other keys are restored, whether they come before or behind the refused one. */
    @Test
    void aKeyThatRedisDoesNotKnowIsNamed(@TempDir Path folder) throws IOException {
        cluster = EmbeddedCluster.start(1);
        tell(0, "JSON.SET", "document", "$", "17");
        tell(0, "RPUSH", "limited", "a", "b");
        tell(0, "LIMIT", "limited", "MAXLEN", 2);
        for (int i = 0; i < KEYS; i++) {
            tell(0, "SET", "key:" + i, "value");
        }
        Run.expecting(0, "backup", cluster.node(0).address(), folder.toString());
        TrialNode redis = new TrialNode(RedisTools.server(), NodePorts.next(), folder.resolve("redis"),
                List.of("--save", "", "--cluster-enabled", "yes"));
        redis.start();
        try {
            await().ignoreExceptions().until(() -> redis.ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383").equals("OK"));
            await().until(() -> redis.ask("CLUSTER", "INFO").contains("cluster_state:ok"));

            Run run = Run.expecting(1, "restore", redis.address().toString(), folder.toString());

            assertThat(run.err()).contains("1 key is not in the cluster", "key 'document' was refused")
                    .contains("lost their limit (LIMIT) or their protection from eviction (BLESS), such as 'limited'");
            assertThat(redis.ask("DBSIZE")).isEqualTo(Integer.toString(KEYS + 1));
        } finally {
            redis.kill();
        }
    }
}
