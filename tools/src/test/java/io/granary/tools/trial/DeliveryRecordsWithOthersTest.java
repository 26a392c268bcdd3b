package io.granary.tools.trial;

import static io.granary.tools.trial.WatchedServer.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.NodePorts;
import io.granary.slots.Slot;
import io.granary.slots.kit.Connection;
import io.granary.slots.tier.Programs;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.TestLauncher;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Other servers and the tools get only the keys from a node that has open delivery records. */
@Tag("system")
class DeliveryRecordsWithOthersTest {

    private static final int RECEIVE_BYTES = 4096;
    /** A worker that does not read never acknowledges this reply. */
    private static final String LARGE_JOB = "x".repeat(100 * RECEIVE_BYTES);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;
    private final List<TrialNode> nodes = new ArrayList<>();
    private final List<Connection> workers = new ArrayList<>();

    @AfterEach
    void stop() {
        workers.forEach(Connection::close);
        nodes.forEach(TrialNode::kill);
    }

    private Program program(String name) throws IOException {
        return new Program(name, List.of((switch (name) {
            case "Redis" -> Programs.installed("redis-server/bin/redis-server");
            case "Valkey" -> Programs.installed("valkey-server/bin/valkey-server");
            case "last release" -> TestLauncher.ofLastRelease(folder);
            default -> TestLauncher.writeTo(folder);
        }).toString()));
    }

    private TrialNode start(Program program, String directory, String... directives) throws IOException {
        TrialNode node = new TrialNode(program, NodePorts.next(), folder.resolve(directory), List.of(directives));
        nodes.add(node);
        node.start();
        await(node + " does not answer", node::answers);
        return node;
    }

    /** Leaves an open record, and one further job in the queue. */
    private void popWithoutReading(TrialNode node) throws IOException {
        String length = node.ask("LPUSH", "jobs", "next");
        node.ask("LPUSH", "jobs", LARGE_JOB);
        workers.add(Connection.raw(node.port(), RECEIVE_BYTES).request("LPOP", "jobs"));
        await("the pop does not run", () -> node.ask("LLEN", "jobs").equals(length));
    }

    private static void awaitQueueAlone(TrialNode node, int length) throws IOException {
        await(node + " lacks the queue", () -> node.ask("LLEN", "jobs").equals(Integer.toString(length)));
        assertThat(node.ask("DBSIZE")).isEqualTo("1");
        assertThat(node.ask("INFO", "errorstats")).doesNotContain("errorstat_ERR", "errorstat_WRONGTYPE");
    }

    @ParameterizedTest
    @ValueSource(strings = {"Redis", "Valkey", "last release"})
    void anotherServerReplicatesTheNodeAndLoadsItsFiles(String name) throws IOException {
        Program other = program(name);
        TrialNode primary = start(program("Granary"), "primary", "--repl-diskless-sync-delay", "0");
        popWithoutReading(primary);
        primary.ask("BGREWRITEAOF");
        await("the file is not rewritten", () -> primary.info("persistence").number("aof_rewrite_in_progress") == 0);
        popWithoutReading(primary);

        TrialNode replica = start(other, "replica", "--replicaof", Address.LOOPBACK, Integer.toString(primary.port()));
        awaitQueueAlone(replica, 2);
        popWithoutReading(primary);
        primary.ask("LPUSH", "jobs", "a", "b");
        awaitQueueAlone(replica, 5);
        if (!name.equals("last release")) {
            // the primary's file needs the record, whose request has no effect here
            assertThat(replica.ask("INFO", "commandstats")).contains("cmdstat_lpop", "cmdstat_lpushx");
            assertThat(replica.folder().resolve("dump.rdb")).content(StandardCharsets.ISO_8859_1).doesNotContain("granary-delivery");
        }

        primary.ask("SAVE");
        primary.kill();
        Path rdb = primary.folder().resolve("dump.rdb");
        assertThat(rdb).content(StandardCharsets.ISO_8859_1).contains("granary-delivery");
        Files.copy(rdb, Files.createDirectory(folder.resolve("rdb")).resolve("dump.rdb"));
        Path aof = Files.createDirectories(folder.resolve("aof/appendonlydir"));
        try (Stream<Path> files = Files.list(primary.folder().resolve("appendonlydir"))) {
            for (Path file : files.toList()) {
                Files.copy(file, aof.resolve(file.getFileName()));
            }
        }
        awaitQueueAlone(start(other, "rdb", "--appendonly", "no"), 5);
        awaitQueueAlone(start(other, "aof", "--appendonly", "yes"), 5);
    }

    @Test
    void aStandbyAComparisonAndABackupSeeOnlyTheQueue() throws IOException {
        Program granary = program("Granary");
        TrialNode source = startCluster(granary, "source");
        TrialNode standby = startCluster(granary, "standby");
        popWithoutReading(source);
        Run.expecting(0, "follow", source.address().toString(), standby.address().toString(), "--standby");
        popWithoutReading(source);
        Run.expecting(0, "compare", source.address().toString(), standby.address().toString());
        assertThat(standby.ask("INFO", "commandstats")).doesNotContain("lpushx");

        String backup = folder.resolve("backup").toString();
        Run.expecting(0, "backup", source.address().toString(), backup);
        try (EmbeddedCluster target = EmbeddedCluster.start(1); Connection client = Connection.raw(target.node(0).port())) {
            Run.expecting(0, "restore", target.node(0).address(), backup);
            assertThat(List.of(client.cli("DBSIZE"), client.cli("LLEN", "jobs"))).containsExactly("(integer) 1", "(integer) 2");
        }
    }

    private TrialNode startCluster(Program granary, String directory) throws IOException {
        TrialNode node = start(granary, directory, "--cluster-enabled", "yes", "--repl-diskless-sync-delay", "0");
        node.ask("CLUSTER", "ADDSLOTSRANGE", 0, Slot.COUNT - 1);
        await(node + " does not serve", () -> node.ask("CLUSTER", "INFO").contains("cluster_state:ok"));
        return node;
    }
}
