package io.granary.tools.release;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeId;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.NodePorts;
import io.granary.node.kit.OneRequest;
import io.granary.node.simulation.Simulated;
import io.granary.node.trial.JvmServer;
import io.granary.resp.Frame;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Survey;
import io.granary.tools.cluster.TestLauncher;
import io.granary.tools.granary.Run;
import io.granary.tools.trial.Program;
import io.granary.tools.trial.SimulatedMachine;
import io.granary.tools.trial.TrialNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Files of releases open with the default settings, and no key, value or expiry is missing. */
final class ReleasedDataTest {

    private static final Path FILES = Path.of("src/test/resources/release-0.1.0");
    private static final Path PAIR = Path.of("src/test/resources/release-0.3.0");
    private static final Path SHARD = Path.of("src/test/resources/release-0.4.0");
    private static final Path VOTERS = Path.of("src/test/resources/release-0.5.0");
    private static final Path COMPRESSED = Path.of("src/test/resources/release-0.6.0");
    private static final Path CODECS = Path.of("src/test/resources/release-0.7.0");
    private static final NodeId PRIMARY = new NodeId("0af399d338f21171d5fc3fbc720b7f68d3186a34");
    private static final NodeId REPLICA = new NodeId("732bdea20d015f8f5d360bb784989d9a508334eb");
    private static final long EPOCH = 3;
    private static final int TIMEOUT_MS = 5000;

    @TempDir
    private Path folder;

    private void copy(String name) throws IOException {
        try (Stream<Path> files = Files.list(FILES.resolve(name))) {
            for (Path file : files.toList()) {
                Files.copy(file, folder.resolve(file.getFileName()));
            }
        }
    }

    /** Not an embedded node, which keeps no files by default. */
    private JvmServer start(String clusterMode) {
        JvmServer server = new JvmServer(folder, List.of("--cluster-enabled", clusterMode));
        server.start();
        return server;
    }

    /** An append-only file of Redis, which the releases have ignored without {@code appendonly yes}. */
    private static void addStaleAppendOnlyFile(Path directory) throws IOException {
        Path aof = Files.createDirectory(directory.resolve("appendonlydir"));
        Files.writeString(aof.resolve("appendonly.aof.1.base.aof"), "*3\r\n$3\r\nSET\r\n$5\r\nstale\r\n$1\r\n1\r\n");
        Files.writeString(aof.resolve("appendonly.aof.manifest"), "file appendonly.aof.1.base.aof seq 1 type b\n");
    }

    private void assertPrimaryOpens() throws IOException {
        try (JvmServer node = start("yes")) {
            await().until(() -> node.view().ok());
            ClusterView view = node.view();
            assertThat(view.myself().id()).isEqualTo(PRIMARY);
            assertThat(view.ownedBy(view.myself()).size()).isEqualTo(ClusterView.SLOTS);
            assertThat(view.node(REPLICA).primary()).isEqualTo(PRIMARY);
            assertThat(view.currentEpoch()).isGreaterThanOrEqualTo(EPOCH);
            ReleasedKeys.assertIntact(Address.local(node.port()), 0);
        }
    }

    @Test
    void aPrimaryOpensItsFolder() throws IOException {
        copy("primary");
        assertPrimaryOpens();
    }

    @Test
    void aPrimaryOpensItsFolderBesideAStaleAppendOnlyFile() throws IOException {
        copy("primary");
        addStaleAppendOnlyFile(folder);
        assertPrimaryOpens();
    }

    @Test
    void aPrimaryWhoseNodesFileWasCutOpensItsCopy() throws IOException {
        copy("primary");
        Path nodes = folder.resolve("nodes.conf");
        String text = Files.readString(nodes);
        Files.writeString(nodes, text.substring(0, text.indexOf("vars") + 10));
        assertPrimaryOpens();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNodeWithoutClusterModeOpensItsFolder(boolean besideStaleAof) throws IOException {
        copy("standalone");
        if (besideStaleAof) {
            addStaleAppendOnlyFile(folder);
        }
        assertOpensTwice("no", 3);
    }

    /** The first process of the last release has an append-only file, and the second one has the defaults, which ignore it. */
    @ParameterizedTest
    @CsvSource({"no, SAVE", "no, NOSAVE", "yes, SAVE", "yes, NOSAVE"})
    @Tag("system")
    void theLastReleasesSnapshotOpensBesideItsStaleAppendOnlyFile(String clusterMode, String firstShutdown, @TempDir Path scripts)
            throws IOException {
        Program released = new Program("last release", List.of(TestLauncher.ofLastRelease(scripts).toString()));
        int port = NodePorts.next();
        TrialNode first = new TrialNode(released, port, folder, List.of("--cluster-enabled", clusterMode, "--appendonly", "yes"));
        TrialNode second = new TrialNode(released, port, folder, List.of("--cluster-enabled", clusterMode));
        try {
            first.start();
            await().until(first::answers);
            if (clusterMode.equals("yes")) {
                first.addSlots(0, ClusterView.SLOTS);
            }
            await().until(() -> first.accepts("SET", "stale", "1"));
            first.tryAsk("SHUTDOWN", firstShutdown);
            await().until(() -> !first.isRunning());

            second.start();
            await().until(() -> second.tryAsk("DEL", "stale").matches("[01]"));
            ReleasedKeys.main(new String[] {second.address().toString()});
            second.stop();
        } finally {
            first.kill();
            second.kill();
        }
        assertThat(folder.resolve("appendonlydir")).isNotEmptyDirectory();
        assertOpensTwice(clusterMode, 0);
    }

    /** The second start follows a power failure, and must also find a write of the first process. */
    private void assertOpensTwice(String clusterMode, int database) throws IOException {
        try (JvmServer node = start(clusterMode)) {
            await().until(() -> OneRequest.tryAsk(node.port(), "DEL", "absent").equals("0"));
            ReleasedKeys.assertIntact(Address.local(node.port()), database);
            assertThat(OneRequest.tryAsk(node.port(), "SET", "later", "1")).isEqualTo("OK");
            node.kill(true);
            node.start();
            await().untilAsserted(() -> assertThat(OneRequest.tryAsk(node.port(), "DEL", "later")).isEqualTo("1"));
            ReleasedKeys.assertIntact(Address.local(node.port()), database);
        }
    }

    /** The files name the ports of all nodes, and these are always free in the simulator. */
    @Simulated
    @Tag("system")
    void aPairOfSitesWithThePromiseOpensItsFolders() throws IOException {
        TrialNode primary = nodeOf(PAIR, "primary", 14811);
        TrialNode replica = nodeOf(PAIR, "replica", 14812);
        TrialNode standby = nodeOf(PAIR, "standby", 14813);
        List<TrialNode> nodes = List.of(primary, replica, standby);
        ConditionFactory soon = await().atMost(Duration.ofMinutes(2)).ignoreExceptionsInstanceOf(IOException.class);
        try {
            for (TrialNode node : nodes) {
                node.start();
            }
            // either node of the shard may lead after the restart
            soon.until(() -> leader(primary, replica).ask("DEL", "absent").equals("0"));
            for (TrialNode node : nodes) {
                soon.until(() -> node.ask("ACL", "DRYRUN", "shop", "GET", "shop:1").equals("OK"));
            }
            TrialNode active = leader(primary, replica);
            assertThat(active.info("everything").text("promise")).isEqualTo("on");
            ReleasedKeys.assertIntact(active.address(), 0);
            soon.untilAsserted(() -> ReleasedKeys.assertIntact(standby.address(), 0));

            assertThat(active.ask("SET", "later", "1")).isEqualTo("OK");
            soon.until(() -> standby.ask("EXISTS", "later").equals("1"));
            assertThat(active.info("following").text("site_state")).isEqualTo("active");
            assertThat(standby.info("following").text("site_state")).isEqualTo("standby");
            Run.expecting(0, "take-over", standby.address().toString(), "--yes");
            assertThat(standby.ask("INCR", "later")).isEqualTo("2");
            assertThat(standby.ask("FCALL", "answer", 0)).isEqualTo("42");
        } finally {
            nodes.forEach(TrialNode::kill);
        }
    }

    @Simulated
    @Tag("system")
    void aShardWithSnapshotsOpensItsFolders() throws IOException {
        assertShardOpens(nodeOf(SHARD, "primary", 14822), nodeOf(SHARD, "replica", 14821));
    }

    @Simulated
    @Tag("system")
    void aShardWithSnapshotsOpensItsFoldersBesideStaleAppendOnlyFiles() throws IOException {
        TrialNode primary = nodeOf(SHARD, "primary", 14822);
        TrialNode replica = nodeOf(SHARD, "replica", 14821);
        addStaleAppendOnlyFile(folder.resolve("primary"));
        addStaleAppendOnlyFile(folder.resolve("replica"));
        assertShardOpens(primary, replica);
    }

    private static void assertShardOpens(TrialNode primary, TrialNode replica) throws IOException {
        ConditionFactory soon = await().atMost(Duration.ofMinutes(2)).ignoreExceptionsInstanceOf(IOException.class);
        try {
            primary.start();
            replica.start();
            soon.until(() -> primary.ask("DEL", "absent").equals("0"));
            ReleasedKeys.assertIntact(primary.address(), 0);
            soon.until(() -> replica.info("replication").text("master_link_status").equals("up"));
            assertThat(replica.ask("DBSIZE")).isEqualTo(primary.ask("DBSIZE"));
            assertThat(replica.ask("ACL", "DRYRUN", "shop", "GET", "shop:1")).isEqualTo("OK");
        } finally {
            primary.kill();
            replica.kill();
        }
    }

    @Simulated
    @Tag("system")
    void namedVotersOpenTheirDirectoriesAndFailOver() throws IOException {
        TrialNode primary = nodeOf(VOTERS, "primary", 14831);
        TrialNode replica = nodeOf(VOTERS, "replica", 14832);
        List<TrialNode> nodes = List.of(primary, replica, nodeOf(VOTERS, "witness", 14833));
        ConditionFactory soon = await().atMost(Duration.ofMinutes(2)).ignoreExceptionsInstanceOf(IOException.class);
        try {
            for (TrialNode node : nodes) {
                node.start();
            }
            soon.until(() -> primary.ask("DEL", "absent").equals("0"));
            ReleasedKeys.assertIntact(primary.address(), 0);
            soon.until(() -> replica.info("replication").text("master_link_status").equals("up"));
            primary.kill();
            soon.until(() -> replica.ask("DEL", "absent").equals("0"));
            ReleasedKeys.assertIntact(replica.address(), 0);
        } finally {
            nodes.forEach(TrialNode::kill);
        }
    }

    @Simulated
    @Tag("system")
    void twoOfThreeCompressedNodesResumeAfterACrash() throws IOException {
        TrialNode primary = nodeOf(COMPRESSED, "primary", 11401);
        TrialNode replica = nodeOf(COMPRESSED, "replica", 11403);
        List<TrialNode> nodes = List.of(primary, replica);
        ConditionFactory soon = await().atMost(Duration.ofMinutes(2)).ignoreExceptionsInstanceOf(IOException.class);
        try {
            for (TrialNode node : nodes) {
                node.start();
            }
            soon.until(() -> leader(primary, replica).ask("DEL", "absent").equals("0"));
            for (TrialNode node : nodes) {
                assertThat(node.info("memory").number("compression_saved_bytes")).isPositive();
                assertThat(node.info("stats").number("sync_full")).as("each node has loaded its own files").isZero();
                assertThat(node.ask("DBSIZE")).isEqualTo(Integer.toString(ReleasedKeys.count() + 3));
            }
            TrialNode leader = leader(primary, replica);
            assertThat(leader.ask("LINDEX", "list", 299)).isEqualTo(leader.ask("GET", "order").replace("c1", "c300")).contains("payment");
            assertThat(leader.ask("XLEN", "stream")).isEqualTo("300");
            for (String key : List.of("list", "stream", "order")) {
                leader.ask("DEL", key);
            }
            ReleasedKeys.assertIntact(leader.address(), 0);
        } finally {
            nodes.forEach(TrialNode::kill);
        }
    }

    /** Each node leads in turn, with the data of its own files. */
    @Simulated
    @Tag("system")
    void compressedFilesWithTimeSeriesAndRolesOpen() throws IOException {
        List<TrialNode> nodes = List.of(nodeOf(CODECS, "zstd", 11411), nodeOf(CODECS, "lz4", 11412), nodeOf(CODECS, "commands", 11413));
        ConditionFactory soon = await().atMost(Duration.ofMinutes(2)).ignoreExceptionsInstanceOf(IOException.class);
        try {
            for (TrialNode node : nodes) {
                node.start();
            }
            soon.until(() -> Run.of("status", nodes.getFirst().address().toString()).out().contains("Survives: the loss of any one node"));
            for (TrialNode node : nodes) {
                if (!node.info("replication").text("role").equals("master")) {
                    Run.expecting(0, "failover", node.address().toString(), node.address().toString());
                }
                try (Connection client = Connection.open(node.address(), TIMEOUT_MS)) {
                    assertThat(samples(client, "{t}raw")).containsExactly("100 1.5", "200 2.25", "1100 4", "1200 8");
                    assertThat(samples(client, "{t}sums")).containsExactly("0 3.75", "1000 12");
                    assertThat(client.call("TS.QUERYINDEX", "room=kitchen").items()).extracting(Frame::text).containsExactly("{t}raw");
                    assertThat(client.call("CMS.QUERY", "sketch", "item").items()).extracting(Frame::text).containsExactly("5");
                    assertThat(client.call("FT.SEARCH", "vectors", "*=>[KNN 1 @v $v]", "NOCONTENT", "PARAMS", 2, "v", "aaa@", "DIALECT", 2)
                            .items()).extracting(Frame::text).containsExactly("1", "vector:1");
                }
                assertThat(node.ask("ACL", "DRYRUN", "shop", "GET", "shop:1")).isEqualTo("OK");
                assertThat(node.ask("DBSIZE")).isEqualTo(Integer.toString(ReleasedKeys.count() + 4));
            }
            for (TrialNode node : nodes) {
                assertThat(node.info("stats").number("sync_full")).as("each node has loaded its own files").isZero();
            }
            for (String key : List.of("{t}raw", "{t}sums", "sketch", "vector:1")) {
                nodes.getLast().ask("DEL", key);
            }
            for (TrialNode node : nodes) {
                Run.expecting(0, "failover", node.address().toString(), node.address().toString());
                ReleasedKeys.assertIntact(node.address(), 0);
            }
        } finally {
            nodes.forEach(TrialNode::kill);
        }
    }

    /** The timestamp and value of each sample, including the open bucket of a compaction. */
    private static List<String> samples(Connection client, String series) throws IOException {
        return client.call("TS.RANGE", series, "-", "+", "LATEST").items().stream()
                .map(sample -> sample.items().getFirst().text() + " " + sample.items().getLast().text()).toList();
    }

    private static TrialNode leader(TrialNode primary, TrialNode replica) throws IOException {
        return primary.info("replication").text("role").equals("master") ? primary : replica;
    }

    private TrialNode nodeOf(Path release, String name, int port) throws IOException {
        try (Stream<Path> files = Files.walk(release.resolve(name))) {
            for (Path file : files.toList()) {
                Files.copy(file, folder.resolve(release.relativize(file)));
            }
        }
        return new TrialNode(SimulatedMachine.GRANARY, port, folder.resolve(name),
                List.of("--cluster-enabled", "yes", "--cluster-witness", name.equals("witness") ? "yes" : "no"));
    }

    @Test
    void aBackupIsRestored() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2)) {
            String restored = Run.expecting(
                    0, "restore", cluster.node(0).address(), FILES.resolve("backup").toString()).out();
            assertThat(restored).contains("Restored " + ReleasedKeys.count() + " keys from 3 files");
            List<NodeReport> primaries = Survey.spreadingFrom(
                    List.of(Address.parse(cluster.node(0).address())), Access.within(TIMEOUT_MS)).primaries();
            assertThat(primaries).hasSize(2);
            for (NodeReport primary : primaries) {
                ReleasedKeys.assertIntact(primary);
            }
        }
    }
}
