package io.granary.node.aof;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.LiveServer;
import io.granary.node.kit.LiveServer.Kind;
import io.granary.node.kit.RedisCli;
import io.granary.node.kit.TestNode;
import io.granary.node.simulation.Folders;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A disk of 4 MB that becomes full while each kind of file is written. Only root can mount it. */
@Timeout(60)
@Tag("system")
@EnabledOnOs(OS.LINUX)
class FullDiskTest {

    private static final String VALUE = "x".repeat(10_000);

    @TempDir(cleanup = CleanupMode.ALWAYS)
    private Path folder;

    @BeforeEach
    void mount() throws IOException, InterruptedException {
        run("mount", "-t", "tmpfs", "-o", "size=4m", "tmpfs", folder.toString());
    }

    @AfterEach
    void unmount() throws IOException, InterruptedException {
        run("umount", "-l", folder.toString());
    }

    private static void run(String... words) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(words).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as("%s, which needs root: %s", words[0], output).isZero();
    }

    /** Fills the disk except for this number of bytes. */
    private void fill(long left) throws IOException {
        try (OutputStream file = Files.newOutputStream(folder.resolve("filler"))) {
            byte[] some = new byte[4096];
            while (true) {
                file.write(some);
            }
        } catch (IOException full) {
            assertThat(full).hasMessageContaining("No space left on device");
        }
        try (FileChannel file = FileChannel.open(folder.resolve("filler"), StandardOpenOption.WRITE)) {
            file.truncate(file.size() - left);
        }
    }

    private void free() throws IOException {
        Files.delete(folder.resolve("filler"));
    }

    private TestNode start(String... directives) {
        String[] all = new String[directives.length + 2];
        all[0] = "--dir";
        all[1] = folder.toString();
        System.arraycopy(directives, 0, all, 2, directives.length);
        return (TestNode) Kind.GRANARY.start(all);
    }

    private static String info(Connection client, String field) {
        return client.ask("INFO", "persistence").text().lines().filter(line -> line.startsWith(field + ":"))
                .map(line -> line.substring(field.length() + 1)).findFirst().orElse("");
    }

    @ParameterizedTest
    @ValueSource(strings = {"always", "everysec", "no"})
    void whatTheAppendOnlyFileCannotTakeIsNotAcknowledged(String sync) throws IOException {
        int acknowledged = 0;
        try (TestNode node = start("--appendonly", "yes", "--appendfsync", sync); Connection client = node.connect()) {
            fill(100_000);
            String reply = client.ask("SET", "k0", VALUE).text();
            while (reply.equals("OK")) {
                acknowledged++;
                reply = client.ask("SET", "k" + acknowledged, VALUE).text();
            }
            assertThat(acknowledged).isPositive();
            // this write has run, and later ones have not
            assertThat(reply).isEqualTo("UNCONFIRMED The command has run, but its changes may be lost: Errors writing to the AOF file: "
                    + "No space left on device");
            assertThat(client.ask("EXISTS", "k" + acknowledged).text()).isEqualTo("1");
            assertThat(client.ask("SET", "refused", "1").text())
                    .isEqualTo("MISCONF Errors writing to the AOF file: No space left on device");
            assertThat(client.ask("EXISTS", "none").text()).isEqualTo("0");
            assertThat(info(client, "aof_last_write_status")).isEqualTo("err");
            assertThat(info(client, "aof_last_write_error")).isEqualTo("No space left on device");
            free();
            await().until(() -> client.ask("SET", "behind", "1").text().equals("OK"));
            assertThat(info(client, "aof_last_write_status")).isEqualTo("ok");
        }
        try (TestNode node = start("--appendonly", "yes"); Connection client = node.connect()) {
            assertThat(client.ask("GET", "behind").text()).isEqualTo("1");
            for (int i = 0; i < acknowledged; i++) {
                assertThat(client.ask("STRLEN", "k" + i).text()).isEqualTo(Integer.toString(VALUE.length()));
            }
        }
    }

    @Test
    void aNewBaseThatDoesNotFitLeavesTheFilesAsTheyAre() throws IOException {
        try (TestNode node = start("--appendonly", "yes"); Connection client = node.connect()) {
            for (int i = 0; i < 100; i++) {
                client.ask("SET", "k" + i, VALUE + i);
            }
            fill(0);
            client.ask("BGREWRITEAOF");
            await().until(() -> info(client, "aof_last_bgrewrite_status").equals("err"));
            free();
            assertThat(client.ask("GET", "k99").text()).isEqualTo(VALUE + 99);
            await().until(() -> client.ask("SET", "behind", "1").text().equals("OK"));
        }
        try (TestNode node = start("--appendonly", "yes"); Connection client = node.connect()) {
            assertThat(client.ask("DBSIZE").text()).isEqualTo("101");
        }
    }

    /** "Rebuild the files from memory" of the manual. */
    @Test
    void anAppendOnlyFileThatHasFilledTheDiskIsRebuiltFromMemory(@TempDir Path otherDisk) throws IOException {
        int acknowledged = 0;
        try (TestNode node = start("--appendonly", "yes", "--auto-aof-rewrite-percentage", "0", "--repl-diskless-sync-delay", "0");
                Connection client = node.connect()) {
            while (client.ask("MSET", "overwritten", VALUE, "k" + acknowledged, "1").text().equals("OK")) {
                acknowledged++;
            }
            assertThat(client.ask("DEL", "k0").text()).startsWith("MISCONF");

            assertThat(client.ask("CLIENT", "PAUSE", "3600000", "WRITE").text()).isEqualTo("OK");
            RedisCli.run("-p", Integer.toString(node.port()), "--rdb", otherDisk.resolve("dump.rdb").toString());
            client.configure("appendonly", "no");
            await().until(() -> info(client, "aof_last_write_status").equals("ok"));
            Folders.delete(folder.resolve("appendonlydir"));
            client.configure("appendonly", "yes");
            await().untilAsserted(() -> assertThat(client.ask("INFO", "persistence").text())
                    .contains("aof_rewrite_in_progress:0", "aof_rewrite_scheduled:0", "aof_last_bgrewrite_status:ok"));
            assertThat(client.ask("CLIENT", "UNPAUSE").text()).isEqualTo("OK");
            assertThat(client.ask("SET", "overwritten", VALUE).text()).isEqualTo("OK");
        }
        for (Path copy : List.of(folder, otherDisk)) {
            try (TestNode node = start("--dir", copy.toString(), "--appendonly", "yes"); Connection client = node.connect()) {
                // the overwritten key, and that of the unconfirmed write
                assertThat(client.ask("DBSIZE").text()).isEqualTo(Integer.toString(acknowledged + 2));
            }
        }
    }

    /** The primary does not notice the full disk of its replica, and sends more than the replica may keep for its file. */
    @Test
    void aReplicaDoesNotKeepWhatItsDiskCannotTake() throws IOException {
        try (LiveServer primary = Kind.GRANARY.start("--repl-diskless-sync-delay", "0"); Connection writer = primary.connect();
                TestNode replica = start("--appendonly", "yes", "--repl-backlog-size", "16kb",
                        "--client-output-buffer-limit", "replica 1mb 0 0"); Connection client = replica.connect()) {
            client.ask("REPLICAOF", "127.0.0.1", Integer.toString(primary.port()));
            await().until(() -> client.ask("INFO", "replication").text().contains("master_link_status:up"));
            assertThat(writer.ask("WAITAOF", "0", "1", "0").toString()).contains("1");
            fill(0);
            for (int i = 0; i < 1000; i++) {
                writer.ask("SET", "k", VALUE + i);
            }
            writer.ask("WAIT", "1", "0");
            await().until(() -> Long.parseLong(client.ask("INFO", "memory").text().lines()
                    .filter(line -> line.startsWith("mem_total_replication_buffers:"))
                    .map(line -> line.substring(line.indexOf(':') + 1)).findFirst().orElseThrow()) < 2 << 20);
            free();
            assertThat(((Frame.Array) writer.ask("WAITAOF", "0", "1", "0")).items().getLast().text()).isEqualTo("1");
        }
        try (TestNode again = start("--appendonly", "yes"); Connection client = again.connect()) {
            assertThat(client.ask("GET", "k").text()).isEqualTo(VALUE + 999);
        }
    }

    @Test
    void aSnapshotThatDoesNotFitLeavesTheLastOneAsItIs() throws IOException {
        try (TestNode node = start(); Connection client = node.connect()) {
            client.ask("SET", "old", "1");
            assertThat(client.ask("SAVE").text()).isEqualTo("OK");
            client.ask("SET", "new", VALUE);
            fill(0);
            assertThat(client.ask("SAVE").isError()).isTrue();
            client.ask("BGSAVE");
            await().until(() -> info(client, "rdb_last_bgsave_status").equals("err"));
            assertThat(info(client, "rdb_last_bgsave_error")).isEqualTo("No space left on device");
            assertThat(client.ask("GET", "new").text()).isEqualTo(VALUE);
        }
        free();
        try (TestNode node = start(); Connection client = node.connect()) {
            assertThat(client.ask("KEYS", "*").toString()).contains("old").doesNotContain("new");
        }
    }

    @Test
    void aNodeThatCannotStoreItsClusterGoesOnServing() throws IOException {
        try (TestNode node = start("--cluster-enabled", "yes"); Connection client = node.connect()) {
            client.ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            await().until(() -> client.ask("SET", "a", "1").text().equals("OK"));
            fill(0);
            client.ask("CLUSTER", "BUMPEPOCH");
            assertThat(client.ask("SET", "a", "2").text()).isEqualTo("OK");
            assertThat(client.ask("GET", "a").text()).isEqualTo("2");
            free();
            await().until(() -> client.ask("CLUSTER", "SAVECONFIG").text().equals("OK"));
        }
        try (TestNode node = start("--cluster-enabled", "yes"); Connection client = node.connect()) {
            assertThat(client.ask("CLUSTER", "INFO").text()).contains("cluster_slots_assigned:16384");
        }
    }
}
