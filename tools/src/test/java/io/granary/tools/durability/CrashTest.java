package io.granary.tools.durability;

import static io.granary.tools.trial.Polls.awaitCalmly;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.NodePorts;
import io.granary.slots.tier.Seeds;
import io.granary.slots.tier.Tier;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.cluster.LocalCluster;
import io.granary.tools.cluster.LocalNode;
import io.granary.tools.cluster.TestLauncher;
import io.granary.tools.granary.Run;
import io.granary.tools.trial.Program;
import io.granary.tools.trial.RedisTools;
import io.granary.tools.trial.TrialNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Real processes without any option lose no acknowledged write when any of them get SIGKILL. The page cache survives that, so each node
 * must also report the settings with which {@link PowerFailureTest} loses nothing.
 */
@Tag("system")
@Tag("seeded")
class CrashTest {

    private static final int RANDOM_FAILURES = Tier.size(1, 10);
    /** Enough for the failover after a crash, which needs no node timeout. */
    private static final int ABSENCE_MS = 2000;

    private final Map<Integer, TrialNode> nodes = new TreeMap<>();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;

    @AfterEach
    void end() {
        nodes.values().forEach(TrialNode::kill);
    }

    @Test
    void aSingleServerLosesNothing() throws IOException {
        start(1);
        requireNoLoss(1);
    }

    @Test
    void aClusterOfCreateLosesNothing() throws IOException {
        Stream<String> addresses = start(LocalCluster.NODES, "--cluster-enabled", "yes");
        Run.expecting(0, Stream.concat(Stream.of("create", "--yes", "--replicas", "1"), addresses).toArray(String[]::new));
        requireNoLoss(2);
    }

    @Test
    void aClusterOfRedisCliLosesNothing() throws IOException {
        Stream<String> addresses = start(LocalCluster.NODES, "--cluster-enabled", "yes");
        RedisTools.cli(folder, Stream.of(Stream.of("--cluster", "create"), addresses, Stream.of("--cluster-replicas", "1"))
                .flatMap(words -> words).toArray(String[]::new));
        requireNoLoss(3);
    }

    /** Each restart is another {@code granary up}, which starts all nodes that are down. */
    @Test
    void aClusterOfUpLosesNothing() throws IOException {
        // the first port is the standalone server's
        int firstPort = NodePorts.next(LocalCluster.NODES + 1) + 1;
        try {
            Run.expecting(0, "up", "--data", folder.toString(), "--port", Integer.toString(firstPort));
            List<LocalNode> local = LocalCluster.existing(folder).nodes();
            requireNoLoss(local.stream().map(node -> node.address().port()).toList(), port -> kill(local.get(port - firstPort)),
                    _ -> upAgain(), 4);
        } finally {
            LocalCluster.existing(folder).nodes().forEach(CrashTest::kill);
        }
    }

    private synchronized void upAgain() {
        Run.expecting(0, "up", "--data", folder.toString());
    }

    private static void kill(LocalNode node) {
        try {
            node.process().ifPresent(process -> {
                process.destroyForcibly();
                process.onExit().join();
            });
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    /** Returns the addresses of the nodes. */
    private Stream<String> start(int count, String... arguments) throws IOException {
        Program granary = Program.granary(TestLauncher.writeTo(folder));
        int firstPort = NodePorts.next(count);
        for (int port = firstPort; port < firstPort + count; port++) {
            TrialNode node = new TrialNode(granary, port, folder.resolve(Integer.toString(port)), List.of(arguments));
            nodes.put(port, node);
            node.start();
        }
        awaitCalmly().until(() -> nodes.values().stream().allMatch(TrialNode::answers));
        return nodes.values().stream().map(node -> node.address().toString());
    }

    private void requireNoLoss(int row) throws IOException {
        requireNoLoss(List.copyOf(nodes.keySet()), port -> nodes.get(port).kill(), port -> nodes.get(port).machine().start(), row);
    }

    /** @param row gives each test other random failures */
    private static void requireNoLoss(List<Integer> ports, IntConsumer kill, IntConsumer restart, int row) throws IOException {
        long seed = Seeds.ofRow(row);
        System.out.println("seed " + seed);
        try (DurabilityOracle oracle = new DurabilityOracle(ports, null, kill, restart, ABSENCE_MS, seed)) {
            for (int port : ports) {
                // a replica may still be in its first sync
                awaitCalmly().untilAsserted(() -> {
                    InfoText info = oracle.info(port, "promise");
                    assertThat(info.text("aof_fsync")).isEqualTo("always");
                    assertThat(info.text("write_quorum")).isEqualTo(ports.size() == 1 ? "no" : "majority");
                });
            }
            for (int i = 0; i < RANDOM_FAILURES; i++) {
                oracle.failRandomMachines();
            }
            oracle.failAll();
            assertThat(oracle.lostWrites()).as("seed %d", seed).isEmpty();
        }
    }
}
