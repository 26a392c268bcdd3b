package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.granary.node.embedded.NodePorts;
import io.granary.node.slotmigration.LargeValue;
import io.granary.resp.CliText;
import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.slots.kit.Connection;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.InfoText;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Moves a value of 500 MB of each type while a client changes it, to a target with a replica and an append-only file. Then the file
 * is rewritten, and the replica gets the value again in a full sync. Prints the peak memory of the processes.
 * The properties {@code granary.megabytes} and {@code granary.types} choose another size and some of the types.
 */
@Tag("soak")
@EnabledOnOs(OS.LINUX)
class HugeValuesMoveTest {

    private static final int BYTES = Integer.getInteger("granary.megabytes", 500) * 1_000_000;
    /** For the JVM and all buffers. */
    private static final long PROCESS_BYTES = 250_000_000;
    private static final int NODES = 4;
    private static final int MOVE_SECONDS = 120;
    private static final long WRITE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    @TempDir
    private Path folder;

    static List<LargeValue> types() {
        String chosen = System.getProperty("granary.types");
        return chosen == null ? List.of(LargeValue.values()) : List.of(chosen.split(",", -1)).stream().map(LargeValue::valueOf).toList();
    }

    @ParameterizedTest
    @MethodSource("types")
    void itMovesInLittleMoreMemoryThanItTakes(LargeValue value) throws IOException {
        // not the launcher of the tests, whose JVM has only the first compiler
        Program granary = Program.granary(Path.of(System.getProperty("granary.dist"), "bin", "granary-server"));
        try (TrialCluster cluster = TrialCluster.start(Collections.nCopies(NODES, granary), NodePorts.next(NODES),
                folder, 15_000, "--enable-debug-command", "yes")) {
            cluster.awaitSettled();
            TrialNode source = cluster.nodes().getFirst();
            TrialNode target = cluster.nodes().get(1);
            TrialNode replica = cluster.replicaOf(target);
            cluster.replicaOf(source).kill();
            target.ask("CONFIG", "SET", "appendonly", "yes");
            String key = TrialCluster.tagOf(source);
            try (Connection client = Connection.to(source.address().port())) {
                value.create(client, key, BYTES);
                long valueBytes = Long.parseLong(source.ask("MEMORY", "USAGE", key));
                // The creation of a bitmap frees a string of the same size. The peak is reset when that memory has gone back to the system.
                assertThat(Deadline.inSeconds(MOVE_SECONDS).await(() -> bytes(source, "VmRSS") < valueBytes + PROCESS_BYTES)).isTrue();
                Files.writeString(proc(source, "clear_refs"), "5");

                long began = System.nanoTime();
                int changes = move(value, key, client, target);
                double seconds = (System.nanoTime() - began) / 1e9;
                assertThat(Deadline.inSeconds(MOVE_SECONDS).await(() -> replica.ask("DBSIZE").equals("1"))).isTrue();
                System.out.printf(Locale.ROOT, "%s: %d MB, %.1f s, %d changes%n", value, valueBytes / 1_000_000, seconds, changes);
                target.ask("INFO", "commandstats").lines().filter(line -> line.contains("loadparts")).forEach(System.out::println);

                assertThat(target.info("stats").number("sync_full")).isOne();
                assertThat(Long.parseLong(target.ask("MEMORY", "USAGE", key))).isCloseTo(valueBytes, withinPercentage(15));
                assertThat(Deadline.inSeconds(MOVE_SECONDS).await(() -> hasRewritten(target, value))).isTrue();
                requirePeak("source", source, valueBytes);
                requirePeak("replica", replica, valueBytes);
                // a snapshot merges a copy of a t-digest
                requirePeak("target", target, value == LargeValue.T_DIGEST ? 2 * valueBytes : valueBytes);
                syncAgain(value, key, valueBytes, target, replica);
            }
        }
    }

    /** The first rewrite has created the file. */
    private static boolean hasRewritten(TrialNode node, LargeValue value) throws IOException {
        InfoText info = node.info("persistence");
        return info.number("aof_rewrites") > 1 && (value == LargeValue.T_DIGEST || info.number("aof_rewrite_in_progress") == 0);
    }

    private static void syncAgain(LargeValue value, String key, long valueBytes, TrialNode target, TrialNode replica) throws IOException {
        // A digest needs memory of its own, so it comes after the peak.
        String moved = digest(replica, value, key);
        if (value != LargeValue.T_DIGEST) {
            replica.kill();
            replica.start();
            assertThat(Deadline.inSeconds(MOVE_SECONDS).await(() -> replica.answers() && replica.ask("DBSIZE").equals("1"))).isTrue();
            requirePeak("target in a full sync", target, valueBytes);
            // a document is parsed from its whole text
            requirePeak("replica in a full sync", replica, value == LargeValue.JSON ? 2 * valueBytes : valueBytes);
            assertThat(digest(replica, value, key)).isEqualTo(moved);
        }
        assertThat(digest(target, value, key)).isEqualTo(moved);
    }

    private static void requirePeak(String role, TrialNode node, long dataBytes) throws IOException {
        long peak = bytes(node, "VmHWM");
        System.out.printf(Locale.ROOT, "  %s: %d MB%n", role, peak / 1_000_000);
        assertThat(peak).as(role).isLessThan(dataBytes + dataBytes / 10 + PROCESS_BYTES);
    }

    /** Changes the value until it has moved. Returns the number of changes. */
    private static int move(LargeValue value, String key, Connection source, TrialNode target) throws IOException {
        String slot = Integer.toString(Slot.of(key.getBytes(StandardCharsets.US_ASCII)));
        String id = target.ask("CLUSTER", "MYID");
        assertThat(source.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", id).text()).isEqualTo("OK");
        Deadline deadline = Deadline.inSeconds(MOVE_SECONDS);
        for (int changes = 0; ; changes++) {
            Frame reply = value.change(source, key, changes + 1);
            if (reply.isError()) {
                assertThat(reply.text()).startsWith("MOVED");
                return changes;
            }
            assertThat(CliText.of(source.ask("CLUSTER", "GETSLOTMIGRATIONS"))).doesNotContain("failed");
            assertThat(deadline.passed()).as("the move takes too long").isFalse();
            LockSupport.parkNanos(WRITE_NANOS);
        }
    }

    /** The digest of a t-digest would first merge all its centroids, which takes minutes. So does a snapshot. */
    private static String digest(TrialNode node, LargeValue value, String key) throws IOException {
        try (Connection client = Connection.to(node.address().port())) {
            client.ask("READONLY");
            Frame reply = value == LargeValue.T_DIGEST ? client.ask("TDIGEST.INFO", key) : client.ask("DEBUG", "DIGEST-VALUE", key);
            assertThat(reply.isError()).as("%s", reply).isFalse();
            return CliText.of(reply);
        }
    }

    private static Path proc(TrialNode node, String file) {
        return Path.of("/proc", Long.toString(node.pid()), file);
    }

    private static long bytes(TrialNode node, String field) throws IOException {
        return 1024 * Files.readAllLines(proc(node, "status")).stream().filter(line -> line.startsWith(field + ":"))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", ""))).findFirst().orElseThrow();
    }
}
