package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.NodePorts;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.cluster.TestLauncher;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Real nodes of the last release get the defaults of this one through an upgrade, without a change of their configuration. */
@Tag("system")
class UpgradeWithDefaultsTest {

    private static final int NODES = 6;
    private static final int CLIENTS = 2;
    private static final int KEYS = 20;
    private static final long PACE_NANOS = 20_000_000;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;
    private Program released;
    private Program present;

    @BeforeEach
    void writeLaunchers() throws IOException {
        released = new Program("last release", List.of(TestLauncher.ofLastRelease(folder).toString()));
        present = Program.granary(TestLauncher.writeTo(folder));
    }

    /** Before the end of the upgrade, replication is asynchronous, so only the writes that WAIT has confirmed must survive a crash. */
    @Test
    void aClusterGetsStrongConsistencyOnDiskDespiteACrashAndDowngradesAgain() throws IOException {
        try (TrialCluster cluster =
                TrialCluster.startUnformedWithDefaults(Collections.nCopies(NODES, released), NodePorts.next(NODES), folder)) {
            cluster.form(NODES / 2);
            cluster.awaitSettled();
            requirePromise(cluster, "off", "no", "no");
            try (CheckedLoad early = CheckedLoad.startConfirmed(cluster.addresses(), _ -> true, CLIENTS, KEYS, PACE_NANOS)) {
                awaitWrites(early);
                upgradeWithACrash(cluster);
                requirePromise(cluster, "on", "majority", "always");
                awaitWrites(early);
                early.stop();
                try (CheckedLoad late = CheckedLoad.start(cluster.addresses(), _ -> true, CLIENTS, KEYS, PACE_NANOS)) {
                    awaitWrites(late);
                    crash(cluster.primaries().getFirst(), cluster);
                    awaitWrites(late);
                    restartAll(cluster, _ -> released);
                    requirePromise(cluster, "on", "majority", "no");
                    awaitWrites(late);
                    late.stop();
                    assertThat(early.faults()).isEmpty();
                    assertThat(late.faults()).isEmpty();
                }
            }
        }
    }

    @Test
    void aSharedQuorumOfZonesStaysAndItsBackupsAreRestored() throws IOException {
        List<String> zones = List.of("a", "b", "c");
        try (TrialCluster cluster = TrialCluster.startUnformedWithDefaults(zones.stream().map(zone -> inZone(released, zone)).toList(),
                NodePorts.next(zones.size()), folder, "--cluster-shared", "users functions settings")) {
            cluster.form(1);
            cluster.awaitWhole();
            TrialNode first = cluster.node(0);
            assertThat(first.ask("CONFIG", "SET", "cluster-write-quorum", "zones", "timeout", 600, "pop-delivery", "at-least-once"))
                    .isEqualTo("OK");
            eventually(() -> assertThat(first.ask("SET", "key", "value")).isEqualTo("OK"));
            for (TrialNode node : cluster.nodes()) {
                eventually(() -> assertThat(node.folder().resolve("nodes.conf.shared")).content().contains("cluster-write-quorum"));
            }
            Run.expecting(0, "backup", first.address().toString(), folder.resolve("before").toString());

            restartAll(cluster, node -> inZone(present, zones.get(cluster.nodes().indexOf(node))));
            requirePromise(cluster, "zones", "zones", "always");
            Run.expecting(0, "backup", first.address().toString(), folder.resolve("after").toString());
        }
        for (String backup : List.of("before", "after")) {
            try (EmbeddedCluster target = EmbeddedCluster.start(1)) {
                String address = target.node(0).address();
                Run.expecting(0, "restore", address, folder.resolve(backup).toString());
                assertThat(Run.expecting(0, "call", address, "GET", "key").out()).as(backup).contains("value");
                assertThat(Run.expecting(0, "call", address, "CONFIG", "GET", "timeout").out()).as(backup).contains("600");
            }
        }
    }

    private static Program inZone(Program program, String zone) {
        return new Program(program.name(), Stream.concat(program.words().stream(), Stream.of("--availability-zone", zone)).toList());
    }

    /** Interrupts {@code granary upgrade} halfway, for the crash of a primary that still runs the last release. */
    private void upgradeWithACrash(TrialCluster cluster) throws IOException {
        try (Operator operator = new Operator(cluster, present, folder.resolve("operator"))) {
            String any = Operator.addresses(cluster)[0];
            String command = operator.script() + " {node}";
            operator.failAfter((NODES / 2) - 1);
            Run stopped = Run.expecting(1, "upgrade", any, "--run", command);
            cluster.nodes().stream().filter(node -> !node.isRunning()).findFirst().orElseThrow().startAs(present);
            cluster.awaitSettled();
            crash(cluster.primaries().stream().filter(node -> node.program().equals(released)).findFirst().orElseThrow(), cluster);
            Run.expecting(0, "upgrade", any, "--run", command, "--since", Operator.beginning(stopped));
            assertThat(operator.faults()).isEmpty();
            assertThat(cluster.nodes()).extracting(TrialNode::program).containsOnly(present);
        }
    }

    private void restartAll(TrialCluster cluster, Function<TrialNode, Program> next) throws IOException {
        try (Operator operator = new Operator(cluster, next, folder.resolve("operator"))) {
            Run.expecting(0, "upgrade", Operator.addresses(cluster)[0], "--run", operator.script() + " {node}");
            assertThat(operator.faults()).isEmpty();
            assertThat(cluster.nodes()).allMatch(node -> node.program().equals(next.apply(node)));
        }
    }

    /** The node returns with this release, after its replica has taken over. */
    private void crash(TrialNode primary, TrialCluster cluster) throws IOException {
        TrialNode replica = cluster.replicaOf(primary);
        String key = TrialCluster.tagOf(primary);
        primary.kill();
        eventually(() -> assertThat(replica.ask("SET", key, "1")).isEqualTo("OK"));
        primary.startAs(present);
        cluster.awaitSettled();
    }

    private static void requirePromise(TrialCluster cluster, String promise, String quorum, String fsync) {
        for (TrialNode node : cluster.nodes()) {
            eventually(() -> {
                InfoText info = node.info("promise");
                assertThat(Stream.of("promise", "write_quorum", "aof_fsync").map(info::text)).as("%s", node)
                        .containsExactly(promise, quorum, fsync);
            });
        }
    }

    /** Waits for about two further writes to each key. */
    private static void awaitWrites(CheckedLoad load) {
        long before = load.count();
        await().until(() -> load.count() > before + (2 * CLIENTS * KEYS));
    }

    private static void eventually(ThrowingRunnable assertion) {
        await().pollInterval(Duration.ofMillis(100)).ignoreExceptionsInstanceOf(IOException.class).untilAsserted(assertion);
    }
}
