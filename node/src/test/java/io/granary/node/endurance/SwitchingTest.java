package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.simulation.Simulated;
import io.granary.node.trial.JvmServer;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The moments in which the append-only file is turned on, off or rewritten. */
@Tag("system")
class SwitchingTest {

    private static final int KEYS = 200;
    private static final int SLOW_SYNC_MS = 500;

    @TempDir
    private Path folder;

    private JvmServer node;

    @BeforeEach
    void make() {
        node = new JvmServer(folder, List.of("--save", "", "--logfile", "log"));
    }

    @AfterEach
    void end() {
        node.close();
    }

    private static List<byte[]> request(String... words) {
        return Arrays.stream(words).map(word -> word.getBytes(StandardCharsets.ISO_8859_1)).toList();
    }

    private static String info(Connection client, String field) {
        return client.ask("INFO", "everything").text().lines().filter(line -> line.startsWith(field + ":"))
                .map(line -> line.substring(field.length() + 1)).findFirst().orElse("");
    }

    /** Makes the next base file take about 40 seconds, or until {@link #speedUp}. */
    private static void slowDown(Connection client) {
        for (int i = 0; i < KEYS; i++) {
            client.ask("SET", "key:" + i, "1");
        }
        client.ask("CONFIG", "SET", "rdb-key-save-delay", "200000");
    }

    private static void speedUp(Connection client) {
        client.ask("CONFIG", "SET", "rdb-key-save-delay", "0");
    }

    private Path manifest() {
        return folder.resolve("appendonlydir/appendonly.aof.manifest");
    }

    @Simulated
    void theFileGoesOnIfItIsTurnedOffAndOnInOnePipeline() throws IOException {
        node.startWith("--appendonly", "yes");
        try (Connection client = node.connect()) {
            assertThat(client.askAll(List.of(request("CONFIG", "SET", "appendonly", "no"), request("CONFIG", "SET", "appendonly", "yes"))))
                    .extracting(Frame::text).containsExactly("OK", "OK");
            assertThat(client.ask("SET", "behind", "1").text()).isEqualTo("OK");
            assertThat(client.ask("WAITAOF", "1", "0", "0").toString()).contains("1");
            assertThat(info(client, "aof_enabled")).isEqualTo("1");
        }
        node.kill();
        node.startWith("--appendonly", "yes");
        try (Connection client = node.connect()) {
            assertThat(client.ask("GET", "behind").text()).isEqualTo("1");
        }
    }

    @Simulated
    void waitaofWaitsForTheFirstBase() throws IOException {
        node.start();
        try (Connection client = node.connect()) {
            slowDown(client);
            client.ask("CONFIG", "SET", "appendonly", "yes");
            client.ask("SET", "important", "1");
            assertThat(client.ask("WAITAOF", "1", "0", "10")).hasToString("Array[items=[IntegerFrame[value=0], IntegerFrame[value=0]]]");
            assertThat(manifest()).doesNotExist();
            speedUp(client);
            assertThat(client.ask("WAITAOF", "1", "0", "0")).hasToString("Array[items=[IntegerFrame[value=1], IntegerFrame[value=0]]]");
        }
        node.kill();
        node.startWith("--appendonly", "yes");
        try (Connection client = node.connect()) {
            assertThat(client.ask("GET", "important").text()).isEqualTo("1");
        }
    }

    @Simulated
    void theNodeDoesNotShutDownBeforeTheFirstBaseIsComplete() throws IOException {
        node.start();
        try (Connection client = node.connect()) {
            slowDown(client);
            client.ask("CONFIG", "SET", "appendonly", "yes");
            assertThat(node.concludes("now")).isFalse();
            assertThat(folder.resolve("log")).content().contains("Writing initial AOF, can't exit.");
            speedUp(client);
            await().until(() -> info(client, "aof_rewrite_in_progress").equals("0"));
        }
        assertThat(node.concludes("now")).isTrue();
        node.kill();
        node.startWith("--appendonly", "yes");
        try (Connection client = node.connect()) {
            assertThat(client.ask("DBSIZE").text()).isEqualTo(Integer.toString(KEYS));
        }
    }

    private List<String> namedFiles() throws IOException {
        return Files.readAllLines(manifest()).stream()
                .filter(line -> line.endsWith("type i") || line.endsWith("type b")).map(line -> line.split(" ")[1]).toList();
    }

    @Simulated
    void aRewriteThatIsBeatenByASaveLeavesNoNameOfAMissingFile() throws IOException {
        node.startWith("--appendonly", "yes");
        try (Connection one = node.connect(); Connection other = node.connect()) {
            long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(2);
            while (System.nanoTime() - end < 0) {
                Thread save = Thread.ofVirtual().start(() -> other.ask("BGSAVE"));
                one.ask("BGREWRITEAOF");
                save.join();
                List<String> missing = namedFiles().stream().filter(name -> !Files.exists(manifest().resolveSibling(name))).toList();
                // a rewrite that has ended meanwhile deletes only files that the manifest names no more
                assertThat(namedFiles()).isNotEmpty().noneMatch(missing::contains);
                await().until(() -> info(one, "aof_rewrite_in_progress").equals("0") && info(one, "rdb_bgsave_in_progress").equals("0")
                        && info(one, "aof_rewrite_scheduled").equals("0"));
            }
        } catch (InterruptedException stopped) {
            throw new IOException(stopped);
        }
        node.kill();
        node.startWith("--appendonly", "yes");
    }

    /** The heap of a node is small. The replication log has the message, so the file has to have it, too. */
    @Test
    void aLongMessageGoesIntoTheFileWithoutItsLengthOnTheHeap() throws IOException {
        node.startWith("--appendonly", "yes");
        String offset;
        try (Connection client = node.connect()) {
            client.ask("PUBLISH", "channel", "\u00ff\n\\".repeat(7_000_000));
            client.ask("SET", "behind", "1");
            offset = info(client, "master_repl_offset");
        }
        assertThat(Files.size(folder.resolve("appendonlydir/appendonly.aof.1.incr.aof"))).isLessThan(50_000_000);
        node.kill();
        node.startWith("--appendonly", "yes");
        try (Connection client = node.connect()) {
            assertThat(client.ask("GET", "behind").text()).isEqualTo("1");
            assertThat(info(client, "master_repl_offset")).isEqualTo(offset);
        }
    }

    /** The first process has synced nothing, and the second one writes only the last file. */
    @Simulated
    void aPowerFailureAfterAKillCutsNoFileThatHasSuccessors() throws IOException {
        node.startWith("--appendonly", "yes", "--appendfsync", "no");
        try (Connection client = node.connect()) {
            slowDown(client);
            node.disk().syncMs(SLOW_SYNC_MS);
            assertThat(client.ask("BGREWRITEAOF").text()).startsWith("Background");
            await().until(() -> Files.readString(manifest()).contains("appendonly.aof.2.incr.aof"));
        }
        node.kill();
        node.startWith("--appendonly", "yes", "--appendfsync", "always");
        try (Connection client = node.connect()) {
            assertThat(client.ask("SET", "late", "1").text()).isEqualTo("OK");
        }
        RandomGenerator leastIsLeft = () -> 0;
        node.losePower(leastIsLeft);
        node.startWith("--appendonly", "yes");
        try (Connection client = node.connect()) {
            assertThat(client.ask("DBSIZE").text()).isEqualTo(Integer.toString(KEYS + 1));
        }
    }
}
