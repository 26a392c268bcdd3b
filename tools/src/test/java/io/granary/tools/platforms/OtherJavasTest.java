package io.granary.tools.platforms;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.NodePorts;
import io.granary.slots.Slot;
import io.granary.slots.kit.Connection;
import io.granary.slots.tier.Programs;
import io.granary.slots.transcript.SampleValues;
import io.granary.tools.cluster.TestLauncher;
import io.granary.tools.docs.TestDistribution;
import io.granary.tools.trial.Program;
import io.granary.tools.trial.TrialNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** A node on another Java or processor is the replica of a node on this one, and takes over. {@code .ci/debian-java} provides the Javas. */
@Tag("soak")
class OtherJavasTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(10);
    private static final int LONG_VALUES = 300;

    private final Path bin = TestDistribution.built().resolve("bin");
    private final List<TrialNode> nodes = new ArrayList<>();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;

    @AfterEach
    void stop() {
        nodes.forEach(TrialNode::kill);
    }

    @Test
    void aNodeOnArmWithPagesOf64KbKeepsAllValues() throws IOException {
        TrialNode arm = start(Programs.installed("java-arm64"), TestLauncher.SHORT_LIFE + " -Xlog:pagesize");
        assertThat(arm.info("server").text("os")).contains("aarch64");
        assertThat(arm.log()).content().contains("page_size=64K");
        replicateAndTakeOver(arm);
    }

    @Test
    void aNodeAndTheCliWorkOnTheNewestJava() throws IOException {
        Path java = Programs.installed("java-newest");
        TrialNode newest = start(java, "-XshowSettings:properties");
        assertThat(newest.log()).content().contains("java.home = " + java.toRealPath()).doesNotContain("VM warning", "\nWARNING: ");
        replicateAndTakeOver(newest);
        Process cli = new ProcessBuilder("env", "JAVA25_HOME=" + java, launcher("granary"), "call", newest.address().toString(), "PING")
                .redirectErrorStream(true).start();
        assertThat(new String(cli.getInputStream().readAllBytes(), StandardCharsets.UTF_8)).contains("PONG")
                .doesNotContainIgnoringCase("warning");
    }

    private void replicateAndTakeOver(TrialNode other) throws IOException {
        TrialNode usual = start(Path.of(System.getProperty("java.home")), TestLauncher.SHORT_LIFE);
        try (Connection here = connect(usual); Connection there = connect(other)) {
            usual.addSlots(0, Slot.COUNT);
            eventually(() -> here.cli("CLUSTER", "INFO").contains("cluster_state:ok"));
            fill(here, "snapshot:");
            usual.ask("CLUSTER", "MEET", other.address().host(), other.address().port());
            eventually(() -> !there.ask("CLUSTER", "REPLICATE", usual.ask("CLUSTER", "MYID")).isError());
            requireEqual(here, there);

            fill(here, "log:");
            leaveGaps(here);
            requireEqual(here, there);
            assertThat(there.cli("MEMORY", "PURGE")).isEqualTo("OK");

            assertThat(there.cli("CLUSTER", "FAILOVER", "TAKEOVER")).isEqualTo("OK");
            eventually(() -> !there.ask("SET", "taken", "over").isError());
            assertThat(there.ask("EVAL", "return redis.call('SET', KEYS[1], cjson.encode({2 ^ 0.5}))", "1", "root").text()).isEqualTo("OK");
            requireEqual(there, here);
            // a full sync would have hidden a difference
            assertThat(other.info("stats").number("sync_full")).isZero();
            assertThat(there.cli("DEBUG", "RELOAD")).isEqualTo("OK");
            requireEqual(there, here);
        }
        assertThat(other.log()).content().doesNotContain("BUG REPORT");
    }

    private static void fill(Connection primary, String prefix) {
        SampleValues.fill(primary, prefix);
        SampleValues.fillTypesOfRedis8(primary, prefix);
        SampleValues.fillSketches(primary, prefix);
    }

    /** Each value takes five pages of the allocator. So the gaps begin and end inside the pages of the system. */
    private static void leaveGaps(Connection primary) {
        for (int i = 0; i < LONG_VALUES; i++) {
            assertThat(primary.cli("SET", "long:" + i, "x".repeat(75_000))).isEqualTo("OK");
        }
        for (int i = 0; i < LONG_VALUES; i += 2) {
            primary.ask("DEL", "long:" + i);
        }
    }

    private static void requireEqual(Connection primary, Connection replica) {
        eventually(() -> !primary.ask("INCR", "comparisons").isError() && primary.ask("WAIT", "1", "10000").text().equals("1"));
        replica.ask("READONLY");
        assertThat(SampleValues.digests(replica)).containsExactlyEntriesOf(SampleValues.digests(primary))
                .hasSizeGreaterThan(SampleValues.requests().size());
    }

    private TrialNode start(Path java, String options) throws IOException {
        int port = NodePorts.next();
        Program program = new Program("granary", List.of("env", "JAVA25_HOME=" + java, "JAVA_OPTS=" + options, launcher("granary-server")));
        TrialNode node = new TrialNode(program, port, folder.resolve(Integer.toString(port)), List.of("--cluster-enabled", "yes",
                "--cluster-node-timeout", Long.toString(TIMEOUT.toMillis()), "--repl-timeout", Long.toString(TIMEOUT.toSeconds()),
                "--repl-diskless-sync-delay", "0", "--enable-debug-command", "yes", "--io-threads", "2", "--save", ""));
        nodes.add(node);
        node.start();
        eventually(() -> node.answers() || !node.isRunning());
        assertThat(node.isRunning()).as(Files.readString(node.log())).isTrue();
        return node;
    }

    /** A launcher in a distribution without a runtime of its own, which it would prefer. */
    private String launcher(String name) throws IOException {
        Path copy = folder.resolve("bin");
        if (!Files.exists(copy)) {
            assertThat(new ProcessBuilder("cp", "-RL", bin.toString(), bin.resolveSibling("lib").toString(), folder.toString())
                    .start().onExit().join().exitValue()).isZero();
        }
        return copy.resolve(name).toString();
    }

    private static Connection connect(TrialNode node) {
        return Connection.raw(node.address().port()).timeoutMs((int) TIMEOUT.toMillis());
    }

    private static void eventually(Callable<Boolean> condition) {
        await().atMost(TIMEOUT).until(condition);
    }
}
