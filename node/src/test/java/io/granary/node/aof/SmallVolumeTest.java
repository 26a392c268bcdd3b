package io.granary.node.aof;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.problem.Effect;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.Reported;
import io.granary.node.simulation.Simulated;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** The oracle of the disk budget: a client overwrites incompressible data on a small volume, and finds each write after a restart. */
@Tag("system")
class SmallVolumeTest {

    private static final int KEYS = 100;
    private static final String PADDING = "x".repeat(20_000);
    private static final long DATA_BYTES = (long) KEYS * PADDING.length();

    private final List<SimulatedServer> servers = new ArrayList<>();
    private final Map<String, String> acknowledged = new HashMap<>();
    private int writes;
    @TempDir
    private Path folder;
    private SimulatedServer node;

    @AfterEach
    void stop() {
        servers.forEach(SimulatedServer::close);
    }

    private SimulatedServer server(double timesTheData, String... directives) throws IOException {
        List<String> all = new ArrayList<>(List.of("--appendonly", "yes", "--rdbcompression", "no", "--repl-diskless-sync-delay", "0"));
        all.addAll(List.of(directives));
        SimulatedServer server = new SimulatedServer(folder, all);
        servers.add(server);
        resize(server, timesTheData);
        server.start();
        return server;
    }

    private static void resize(SimulatedServer server, double timesTheData) {
        server.disk().capacity(server.folder(), (long) (timesTheData * DATA_BYTES));
    }

    private static String ask(SimulatedServer server, String... request) {
        try (Connection client = Connection.raw(server.port())) {
            return client.ask(request).text();
        }
    }

    private static void awaitInfo(SimulatedServer server, String... lines) {
        await().atMost(Duration.ofSeconds(90)).pollInterval(Duration.ofMillis(200))
                .untilAsserted(() -> assertThat(ask(server, "INFO", "persistence", "replication")).contains(lines));
    }

    /** Writes the keys in turn. Returns the first error, or OK. */
    private String write(int count) {
        return write(count, 50);
    }

    private String write(int count, int pauseMs) {
        try (Connection client = Connection.raw(node.port()).timeoutMs(60_000)) {
            for (int i = 0; i < count; i++) {
                String key = "key:" + (writes % KEYS);
                String value = ++writes + PADDING;
                String reply = client.ask("SET", key, value).text();
                if (!reply.equals("OK")) {
                    // the write may have run
                    acknowledged.remove(key);
                    return reply;
                }
                acknowledged.put(key, value);
                Pause.ms(pauseMs);
            }
        }
        return "OK";
    }

    private void requireAllWritesAfterRestart(SimulatedServer server) {
        server.kill();
        server.start();
        assertThat(acknowledged).hasSizeGreaterThanOrEqualTo(KEYS - 1);
        try (Connection client = Connection.raw(server.port())) {
            acknowledged.forEach((key, value) -> assertThat(client.ask("GET", key).text().equals(value)).as(key).isTrue());
        }
    }

    private Reported awaitProblem(ProblemCode code, Effect effect) {
        return Reported.await(() -> Reported.by(node.port()), code, effect);
    }

    @Simulated
    void theVolumeOfTheManualHasNoProblem() throws IOException {
        node = server(5, "--save", "3 1");
        for (int i = 0; i < 20; i++) {
            assertThat(write(KEYS / 4)).isEqualTo("OK");
            assertThat(Reported.by(node.port())).isEmpty();
        }
        requireAllWritesAfterRestart(node);
    }

    @Simulated
    void aBurstDoesNotOutrunTheMeasurementOfTheFreeSpace() throws IOException {
        node = server(3, "--save", "");
        assertThat(write(KEYS)).isEqualTo("OK");
        assertThat(write(5 * KEYS, 0)).isEqualTo("OK");
        assertThat(node.folder().resolve("log")).content().doesNotContain("No space left");
        requireAllWritesAfterRestart(node);
    }

    @Simulated
    void savesYieldToTheAppendOnlyFileAndStopNeitherWritesNorAShutdown() throws IOException {
        node = server(2.8, "--save", "8 1");
        assertThat(write(4 * KEYS)).isEqualTo("OK");
        assertThat(awaitProblem(ProblemCode.SAVE_FAILED, Effect.AT_RISK).cause()).contains("reserved for the append-only file");
        assertThat(node.concludes("save")).isFalse();
        node.terminate();
        requireAllWritesAfterRestart(node);
    }

    @Simulated
    void aShutdownNeedsItsSaveIfTheAppendOnlyFileIsNotOnDisk() throws IOException {
        node = server(2.8, "--save", "3600 1", "--appendfsync", "everysec");
        assertThat(write(KEYS)).isEqualTo("OK");
        node.disk().syncMs(30_000);
        assertThat(write(1)).isEqualTo("OK");
        assertThat(node.concludes("")).isFalse();
        assertThat(node.folder().resolve("log")).content().contains("Fail to fsync", "reserved for the append-only file");
    }

    @Simulated
    void theReportedSizeIncludesAllFilesAfterFailedRewrites() throws IOException {
        node = server(1.7, "--save", "", "--auto-aof-rewrite-percentage", "0");
        assertThat(write(KEYS)).isEqualTo("OK");
        for (int rewrites = 2; rewrites <= 3; rewrites++) {
            ask(node, "BGREWRITEAOF");
            awaitInfo(node, "aof_rewrites:" + rewrites, "aof_rewrite_in_progress:0", "aof_last_bgrewrite_status:err");
            assertThat(write(1)).isEqualTo("OK");
        }
        try (Stream<Path> files = Files.list(node.folder().resolve("appendonlydir"))) {
            long bytes = files.filter(file -> file.toString().matches(".*\\.(base\\.rdb|incr\\.aof)"))
                    .mapToLong(file -> file.toFile().length()).sum();
            awaitInfo(node, "aof_current_size:" + bytes + "\r\n");
        }
    }

    @Simulated
    void aSlowSaveYieldsWhileTheRewriteStillFits() throws IOException {
        node = server(5, "--save", "", "--rdb-key-save-delay", "300000");
        assertThat(write(KEYS)).isEqualTo("OK");
        assertThat(ask(node, "BGSAVE")).isEqualTo("Background saving started");
        assertThat(write(5 * KEYS)).isEqualTo("OK");
        assertThat(node.folder().resolve("log")).content().contains("reserved for the append-only file").doesNotContain("No space left");
        requireAllWritesAfterRestart(node);
    }

    @Simulated
    void writesThatOutrunARewriteWaitForIt() throws IOException {
        node = server(3, "--save", "", "--rdb-key-save-delay", "100000");
        assertThat(write(4 * KEYS)).isEqualTo("OK");
        assertThat(node.folder().resolve("log")).content().contains("disk space is low").doesNotContain("No space left");
        requireAllWritesAfterRestart(node);
    }

    @Simulated
    void aReplicaKeepsTheSpaceForItsRewritesToo() throws IOException {
        node = server(100, "--save", "");
        SimulatedServer replica = server(3, "--save", "", "--rdb-key-save-delay", "50000");
        ask(replica, "REPLICAOF", "127.0.0.1", Integer.toString(node.port()));
        assertThat(write(3 * KEYS)).isEqualTo("OK");
        assertThat(replica.folder().resolve("log")).content().contains("disk space is low").doesNotContain("No space left");
        replica.terminate();
        requireAllWritesAfterRestart(replica);
    }

    @Simulated
    void theWarningComesWhileARewriteStillFits() throws IOException {
        node = server(2.5, "--save", "");
        assertThat(write(KEYS)).isEqualTo("OK");
        assertThat(awaitProblem(ProblemCode.DISK_SCARCE, Effect.NONE).cause()).contains("the next AOF rewrite needs about");
        assertThat(write(2 * KEYS)).isEqualTo("OK");
        resize(node, 4);
        await().until(() -> Reported.by(node.port()).isEmpty());
    }

    @Simulated
    void theWarningComesWhileASaveStillFits() throws IOException {
        node = server(2.3, "--appendonly", "no");
        assertThat(write(KEYS)).isEqualTo("OK");
        assertThat(ask(node, "SAVE")).isEqualTo("OK");
        assertThat(awaitProblem(ProblemCode.DISK_SCARCE, Effect.NONE).cause()).contains("the next save needs about");
        assertThat(ask(node, "SAVE")).isEqualTo("OK");
    }

    @Simulated
    void theFileOfAKilledRewriteIsDeleted() throws IOException {
        node = server(3, "--save", "");
        node.kill();
        Path leftover = Files.writeString(node.folder().resolve("appendonlydir/temp-rewriteaof-bg-999999999.aof"), PADDING);
        node.start();
        assertThat(leftover).doesNotExist();
    }

    // ---- a full volume gets more space ----

    /** Leaves the files as a release without a budget did. */
    private void fillTheVolume() throws IOException {
        node = server(3.5, "--auto-aof-rewrite-percentage", "0");
        assertThat(write(KEYS)).isEqualTo("OK");
        assertThat(ask(node, "SAVE")).isEqualTo("OK");
        assertThat(write(2 * KEYS)).contains("No space left");
        assertThat(ask(node, "CONFIG", "SET", "auto-aof-rewrite-percentage", "100")).isEqualTo("OK");
        assertThat(ask(node, "DEL", "key:0")).startsWith("MISCONF");
    }

    private void requireRecovery() {
        awaitInfo(node, "aof_enabled:1", "aof_last_write_status:ok", "aof_rewrite_in_progress:0", "aof_last_bgrewrite_status:ok");
        assertThat(write(KEYS / 2)).isEqualTo("OK");
        requireAllWritesAfterRestart(node);
    }

    @Simulated
    void aFullVolumeIsExpanded() throws IOException {
        fillTheVolume();
        resize(node, 5);
        requireRecovery();
    }

    @Simulated
    void aFullVolumeIsExpandedWhileTheNodeIsDown() throws IOException {
        fillTheVolume();
        node.kill();
        resize(node, 5);
        node.start();
        requireRecovery();
    }
}
