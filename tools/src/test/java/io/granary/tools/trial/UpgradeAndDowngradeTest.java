package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.NodePorts;
import io.granary.tools.cluster.TestLauncher;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** A cluster is upgraded from the last release and downgraded again, while clients write and primaries crash. */
@Tag("soak")
@Tag("release")
class UpgradeAndDowngradeTest {

    private static final int NODE_TIMEOUT_MS = 15_000;
    private static final int CLIENTS = 2;
    private static final int KEYS = 20;
    private static final long PACE_NS = 20_000_000;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;

    @Test
    void threeNamedVotersLoseNoWrite() throws IOException {
        upgradeAndDowngrade(3, "--replicas 2 --voters");
    }

    @Test
    void threeShardsLoseNoWrite() throws IOException {
        upgradeAndDowngrade(6, "--replicas 1");
    }

    @Test
    void theDefaultsOfTheLastReleaseBecomeStrongConsistencyOnDisk() throws IOException {
        Program released = released();
        try (TrialCluster cluster = TrialCluster.startUnformedWithDefaults(Collections.nCopies(6, released), NodePorts.next(6), folder)) {
            create(cluster, "--replicas 1");
            try (CheckedLoad load =
                    CheckedLoad.start(cluster.nodes().stream().map(TrialNode::address).toList(), _ -> true, CLIENTS, KEYS, PACE_NS)) {
                assertThat(upgrade(0, Program.granary(TestLauncher.writeTo(folder)), cluster).out())
                        .contains("Promise: linearizable; each write is on two nodes, on disk");
                crashAPrimary(cluster);
                assertThat(upgrade(0, released, cluster).out())
                        .contains("Promise: linearizable; each write is on two nodes, in memory only");
                load.stop();
                assertThat(load.count()).isGreaterThan(CLIENTS * KEYS);
                assertThat(load.faults()).isEmpty();
            }
        }
    }

    @Test
    void aDowngradeStopsBeforeItLosesSharedUsersAndSettings() throws IOException {
        Program present = Program.granary(TestLauncher.writeTo(folder));
        try (TrialCluster cluster = TrialCluster.startUnformedWithDefaults(Collections.nCopies(3, present), NodePorts.next(3), folder)) {
            create(cluster, "--replicas 2 --voters");
            cluster.nodes().getFirst().ask("ACL", "SETUSER", "shop");
            cluster.nodes().getFirst().ask("CONFIG", "SET", "timeout", 600);

            assertThat(upgrade(3, released(), cluster).err()).contains("in setting timeout, user shop. Add 'cluster-shared");
            assertThat(cluster.primaries()).extracting(TrialNode::program).containsOnly(present);
        }
    }

    private Program released() throws IOException {
        return new Program("last release", List.of(TestLauncher.ofLastRelease(folder).toString()));
    }

    private static void create(TrialCluster cluster, String shape) {
        Run.expecting(0, Stream.of(new String[] {"create", "--yes"}, Operator.addresses(cluster), shape.split(" "))
                .flatMap(Stream::of).toArray(String[]::new));
        awaitHealth(cluster);
    }

    private Run upgrade(int exitCode, Program next, TrialCluster cluster) throws IOException {
        try (Operator operator = new Operator(cluster, next, folder.resolve("operator"))) {
            return Run.expecting(exitCode, "upgrade", Operator.addresses(cluster)[0], "--run", operator.script() + " {node}");
        }
    }

    private void upgradeAndDowngrade(int nodes, String shape) throws IOException {
        Program released = released();
        try (TrialCluster cluster = TrialCluster.startUnformed(Collections.nCopies(nodes, released), NodePorts.next(nodes), folder,
                NODE_TIMEOUT_MS, "--cluster-promise", "on", "--appendonly", "yes", "--appendfsync", "always")) {
            create(cluster, shape);
            try (CheckedLoad load =
                    CheckedLoad.start(cluster.nodes().stream().map(TrialNode::address).toList(), _ -> true, CLIENTS, KEYS, PACE_NS)) {
                restartAs(Program.granary(TestLauncher.writeTo(folder)), cluster);
                for (TrialNode node : cluster.nodes()) {
                    eventually(() -> assertThat(node.info("replication").text("in_sync_set")).contains(node.ask("CLUSTER", "MYID")));
                }
                crashAPrimary(cluster);
                restartAs(released, cluster);
                crashAPrimary(cluster);
                load.stop();
                System.out.println(load.count() + " acknowledged writes");
                assertThat(load.count()).isGreaterThan(CLIENTS * KEYS);
                assertThat(load.faults()).isEmpty();
            }
        }
    }

    /** Interrupts {@code granary upgrade} halfway for a crash, after which the node returns with the next program. */
    private void restartAs(Program next, TrialCluster cluster) throws IOException {
        try (Operator operator = new Operator(cluster, next, folder.resolve("operator"))) {
            String any = Operator.addresses(cluster)[0];
            String command = operator.script() + " {node}";
            operator.failAfter((cluster.nodes().size() / 2) - 1);
            Run stopped = Run.expecting(1, "upgrade", any, "--run", command);
            cluster.nodes().stream().filter(node -> !node.isRunning()).findFirst().orElseThrow().startAs(next);
            awaitHealth(cluster);
            crash(cluster.primaries().getFirst(), next, cluster);
            Run.expecting(0, "upgrade", any, "--run", command, "--since", Operator.beginning(stopped));
            assertThat(operator.faults()).isEmpty();
            assertThat(cluster.nodes()).extracting(TrialNode::program).containsOnly(next);
        }
    }

    private static void crashAPrimary(TrialCluster cluster) throws IOException {
        TrialNode primary = cluster.primaries().getFirst();
        crash(primary, primary.program(), cluster);
    }

    private static void crash(TrialNode primary, Program next, TrialCluster cluster) throws IOException {
        String key = TrialCluster.tagOf(primary);
        List<TrialNode> before = cluster.primaries();
        primary.kill();
        eventually(() -> assertThat(cluster.primaries().stream().filter(node -> !before.contains(node)).findFirst().orElseThrow()
                .ask("SET", key, "1")).isEqualTo("OK"));
        primary.startAs(next);
        awaitHealth(cluster);
    }

    private static void awaitHealth(TrialCluster cluster) {
        eventually(() -> assertThat(Run.expecting(0, "status", Operator.addresses(cluster)[0]).out())
                .contains("Survives: the loss of any one node"));
    }

    private static void eventually(ThrowingRunnable assertion) {
        await().pollInterval(Duration.ofMillis(500)).ignoreExceptions().untilAsserted(assertion);
    }
}
