package io.granary.node.aof;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.ClusterConnection;
import io.granary.node.kit.EitherServer;
import io.granary.node.kit.LiveServer;
import io.granary.node.kit.LiveServer.Kind;
import io.granary.node.kit.TestNode;
import io.granary.node.kit.Writer;
import io.granary.node.process.StartFailure;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** All changes are in the append-only file. Granary and redis-server can read each other's files. */
@Timeout(60)
class AppendOnlyFileTest {

    private static final String ON = "--appendonly";

    @TempDir
    private Path folder;

    private LiveServer start(Kind kind, String... more) {
        String[] directives = Stream.concat(
                Stream.of("--dir", folder.toString(), ON, "yes"), Arrays.stream(more)).toArray(String[]::new);
        LiveServer server = kind.start(directives);
        try (Connection client = server.connect()) {
            // while redis-server is loading, it would return a digest of incomplete data
            await().until(() -> info(client, "loading").equals("0"));
        }
        return server;
    }

    private static String info(Connection client, String field) {
        return client.ask("INFO", "persistence").text().lines().filter(line -> line.startsWith(field + ":"))
                .map(line -> line.substring(field.length() + 1)).findFirst().orElse("");
    }

    private static String digest(LiveServer server) {
        try (Connection client = server.connect()) {
            return client.ask("DEBUG", "DIGEST").text();
        }
    }

    /** Changes several databases, partly in transactions, and lets keys expire. */
    private static void change(Connection client, long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        for (int i = 0; i < 200; i++) {
            client.ask("SELECT", Integer.toString(random.nextInt(3)));
            String key = "k" + random.nextInt(50);
            switch (random.nextInt(5)) {
                case 0 -> client.ask("SET", key, Long.toString(random.nextLong()), "PXAT", "4000000000000");
                case 1 -> client.ask("APPEND", key, "x".repeat(random.nextInt(3000)));
                case 2 -> client.ask("DEL", key);
                case 3 -> client.ask("INCRBYFLOAT", "f" + key, "0.1");
                default -> {
                    client.ask("MULTI");
                    client.ask("SET", key, "1");
                    client.ask("INCR", key);
                    client.ask("EXEC");
                }
            }
        }
        client.ask("SELECT", "0");
    }

    private Path manifest() {
        return folder.resolve("appendonlydir/appendonly.aof.manifest");
    }

    /** The manifest without comments. */
    private String parts() throws IOException {
        return Files.readString(manifest()).replaceAll("(?m)^#.*\n", "");
    }

    private Path increment(int number) {
        return folder.resolve("appendonlydir/appendonly.aof." + number + ".incr.aof");
    }

    // ---- exchange with redis-server ----

    @ParameterizedTest
    @EitherServer({"GRANARY, GRANARY", "GRANARY, REDIS", "REDIS, GRANARY"})
    @Tag("system")
    void anotherServerGoesOnWithTheFiles(Kind first, Kind second) {
        String digest;
        try (LiveServer server = start(first); Connection client = server.connect()) {
            change(client, 1);
            digest = digest(server);
        }
        try (LiveServer server = start(second); Connection client = server.connect()) {
            assertThat(digest(server)).isEqualTo(digest);
            change(client, 2);
            digest = digest(server);
        }
        try (LiveServer server = start(first); Connection client = server.connect()) {
            assertThat(digest(server)).isEqualTo(digest);
            client.ask("BGREWRITEAOF");
            await().until(() -> info(client, "aof_rewrite_in_progress").equals("0") && !Files.exists(increment(1)));
            change(client, 3);
            digest = digest(server);
        }
        try (LiveServer server = start(second)) {
            assertThat(digest(server)).isEqualTo(digest);
        }
    }

    @Test
    void theSingleFileOfAnOlderRedisIsTakenOver() throws IOException {
        Files.writeString(folder.resolve("appendonly.aof"), "*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n*3\r\n$3\r\nSET\r\n$1\r\na\r\n$1\r\n1\r\n");
        for (int i = 1; i <= 2; i++) {
            try (LiveServer server = start(Kind.GRANARY); Connection client = server.connect()) {
                assertThat(client.ask("INCR", "a").text()).isEqualTo(Integer.toString(i + 1));
            }
        }
        assertThat(parts()).startsWith("file appendonly.aof seq 1 type b\n");
    }

    @ParameterizedTest
    @EitherServer({"GRANARY, GRANARY, yes", "GRANARY, REDIS, yes", "REDIS, GRANARY, yes",
            "GRANARY, GRANARY, no", "GRANARY, REDIS, no", "REDIS, GRANARY, no"})
    @Tag("system")
    void filesWithTimestampsAreLoaded(Kind writer, Kind reader, String snapshotBase) throws IOException {
        String digest;
        try (LiveServer server = start(writer, "--aof-timestamp-enabled", "yes", "--aof-use-rdb-preamble", snapshotBase);
                Connection client = server.connect()) {
            change(client, 1);
            await().until(() -> {
                // the server writes the time with the first command of a second
                client.ask("INCR", "counter");
                return Files.readString(increment(1), StandardCharsets.ISO_8859_1).contains("\n#TS:");
            });
            client.ask("BGREWRITEAOF");
            await().until(() -> info(client, "aof_rewrite_in_progress").equals("0") && !Files.exists(increment(1)));
            change(client, 2);
            digest = digest(server);
        }
        try (LiveServer server = start(reader)) {
            assertThat(digest(server)).isEqualTo(digest);
        }
    }

    /** redis-server would start empty here, and its next save would replace the only copy of the data. */
    @Test
    void theFirstStartWithAnAppendOnlyFileTakesTheDataOfTheRdbFile() {
        try (LiveServer server = start(Kind.GRANARY, ON, "no"); Connection client = server.connect()) {
            client.ask("SET", "a", "1");
            client.ask("SAVE");
        }
        for (int i = 1; i <= 2; i++) {
            try (LiveServer server = start(Kind.GRANARY); Connection client = server.connect()) {
                assertThat(client.ask("INCR", "a").text()).isEqualTo(Integer.toString(i + 1));
            }
        }
    }

    // ---- acknowledged writes ----

    @ParameterizedTest
    @ValueSource(strings = {"always", "everysec", "no"})
    @Tag("system")
    void whatWasAcknowledgedIsThereAfterAStopInTheMiddle(String sync) {
        for (int round = 0; round < 3; round++) {
            List<Writer> writers = Stream.of("a", "b", "c").map(key -> new Writer(0, number -> List.of("SET", key, number))).toList();
            try (LiveServer server = start(Kind.GRANARY, "--appendfsync", sync)) {
                writers.forEach(writer -> writer.start(ClusterConnection.to(server.port())));
                await().until(() -> writers.stream().allMatch(writer -> writer.count() > 100));
            } finally {
                writers.forEach(Writer::stop);
            }
            try (LiveServer again = start(Kind.GRANARY); Connection client = again.connect()) {
                for (Writer writer : writers) {
                    int last = writer.history().acknowledged().getLast();
                    assertThat(Integer.valueOf(client.ask("GET", writer.key(0)).text())).isBetween(last, last + 1);
                }
            }
        }
    }

    @Test
    void clientsMayWaitForTheDisk() {
        try (LiveServer server = start(Kind.GRANARY, "--appendfsync", "always"); Connection client = server.connect()) {
            client.ask("SET", "a", "1");
            assertThat(client.ask("WAITAOF", "1", "0", "0").toString()).contains("1", "0");
            assertThat(client.ask("WAITAOF", "0", "1", "1").toString()).contains("1", "0");
            assertThat(client.ask("WAITAOF", "2", "0", "0").text())
                    .isEqualTo("ERR value is out of range, value must between 0 and 1");
            client.configure("appendonly", "no");
            assertThat(client.ask("WAITAOF", "1", "0", "0").text())
                    .isEqualTo("ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled.");
        }
    }

    // ---- damaged files ----

    private void write(String... keys) {
        try (LiveServer server = start(Kind.GRANARY); Connection client = server.connect()) {
            for (String key : keys) {
                client.ask("SET", key, "value");
            }
        }
    }

    @ParameterizedTest
    @EitherServer
    void aTornEndIsCutOff(Kind reader) throws IOException {
        write("a", "b");
        byte[] content = Files.readAllBytes(increment(1));
        Files.write(increment(1), Arrays.copyOf(content, content.length - 3));
        try (TestNode node = (TestNode) start(Kind.GRANARY); Connection client = node.connect()) {
            assertThat(client.ask("DBSIZE").text()).isEqualTo("1");
            assertThat(node.log()).contains("!!! Truncating the AOF appendonly.aof.1.incr.aof at offset ", "Removed ");
            client.ask("SET", "c", "1");
        }
        try (LiveServer server = start(reader); Connection client = server.connect()) {
            assertThat(client.ask("EXISTS", "a", "b", "c").text()).isEqualTo("2");
        }
    }

    @Test
    void aTornEndKeepsTheNodeFromStartingIfSoConfigured() throws IOException {
        write("a", "b");
        byte[] content = Files.readAllBytes(increment(1));
        Files.write(increment(1), Arrays.copyOf(content, content.length - 3));
        assertThatThrownBy(() -> start(Kind.GRANARY, "--aof-load-truncated", "no")).hasCauseInstanceOf(StartFailure.class)
                .hasMessageContaining("Unexpected end of file reading the append only file appendonly.aof.1.incr.aof.");
        assertThat(increment(1)).hasSize(content.length - 3);
    }

    @Test
    void aChangedByteIsToldWithItsPlace() throws IOException {
        write("a", "b");
        byte[] content = Files.readAllBytes(increment(1));
        int at = new String(content, StandardCharsets.ISO_8859_1).indexOf("value");
        content[at] ^= 1;
        Files.write(increment(1), content);
        assertThatThrownBy(() -> start(Kind.GRANARY)).hasCauseInstanceOf(StartFailure.class)
                .hasMessageContaining("Bad file format reading the append only file appendonly.aof.1.incr.aof")
                .hasMessageContaining("at offset ");
    }

    @Test
    void aMissingPartIsNotSkipped() throws IOException {
        write("a");
        try (LiveServer server = start(Kind.GRANARY, "--aof-disable-auto-gc", "yes"); Connection client = server.connect()) {
            client.ask("BGREWRITEAOF");
            await().until(() -> Files.exists(folder.resolve("appendonlydir/appendonly.aof.2.base.rdb")));
            client.ask("SET", "b", "1");
        }
        // the manifest now lacks the first incremental file
        Files.writeString(manifest(), """
                file appendonly.aof.1.base.rdb seq 1 type b
                file appendonly.aof.2.incr.aof seq 2 type i
                """);
        assertThatThrownBy(() -> start(Kind.GRANARY)).hasMessageContaining("commands are missing");
        Files.delete(increment(2));
        assertThatThrownBy(() -> start(Kind.GRANARY)).hasMessageContaining(
                "Unable to obtain the AOF file appendonly.aof.2.incr.aof length. stat: No such file or directory");
        Files.writeString(manifest(), "");
        assertThatThrownBy(() -> start(Kind.GRANARY)).hasMessageContaining("Found an empty AOF manifest");
    }

    // ---- rewrites, and CONFIG SET appendonly ----

    @ParameterizedTest
    @EitherServer
    void aRewriteReplacesTheFiles(Kind kind) throws IOException {
        try (LiveServer server = start(kind); Connection client = server.connect()) {
            change(client, 1);
            assertThat(client.ask("BGREWRITEAOF").text()).isEqualTo("Background append only file rewriting started");
            await().until(() -> info(client, "aof_rewrite_in_progress").equals("0") && !Files.exists(increment(1)));
            assertThat(info(client, "aof_last_bgrewrite_status")).isEqualTo("ok");
            // another thread writes the header of the incremental file, before or after the end of the rewrite
            long base = Files.size(folder.resolve("appendonlydir/appendonly.aof.2.base.rdb"));
            assertThat(Long.valueOf(info(client, "aof_base_size"))).isIn(base, base + Files.size(increment(2)));
            await().until(() -> Long.parseLong(info(client, "aof_current_size")) == base + Files.size(increment(2)));
            client.ask("MULTI");
            client.ask("BGREWRITEAOF");
            assertThat(client.ask("EXEC").toString()).contains("Background append only file rewriting scheduled");
            await().until(() -> Files.exists(increment(3)) && !Files.exists(increment(2)));
        }
        assertThat(parts()).isEqualTo("""
                file appendonly.aof.3.base.rdb seq 3 type b
                file appendonly.aof.3.incr.aof seq 3 type i
                """);
    }

    @ParameterizedTest
    @EitherServer
    void theFileIsRewrittenWhenItHasGrown(Kind kind) {
        try (LiveServer server = start(kind, "--auto-aof-rewrite-min-size", "4kb", "--auto-aof-rewrite-percentage", "100");
                Connection client = server.connect()) {
            for (int i = 0; i < 6; i++) {
                client.ask("SET", "a", "x".repeat(1000));
            }
            await().until(() -> Files.exists(folder.resolve("appendonlydir/appendonly.aof.2.base.rdb")));
            if (server instanceof TestNode node) {
                assertThat(node.log()).containsOnlyOnce("Starting automatic rewriting");
            }
        }
    }

    @ParameterizedTest
    @EitherServer
    void itIsTurnedOnAndOffWhileTheServerRuns(Kind kind) {
        String digest;
        try (LiveServer server = start(kind, ON, "no"); Connection client = server.connect()) {
            change(client, 1);
            assertThat(info(client, "aof_enabled")).isEqualTo("0");
            client.configure("appendonly", "yes");
            assertThat(info(client, "aof_enabled")).isEqualTo("1");
            change(client, 2);
            await().until(() -> Files.exists(manifest()) && info(client, "aof_rewrite_in_progress").equals("0"));
            change(client, 3);
            digest = digest(server);
            client.configure("appendonly", "no");
            client.ask("SET", "behind", "the end");
            assertThat(info(client, "aof_enabled")).isEqualTo("0");
        }
        try (LiveServer server = start(Kind.GRANARY)) {
            assertThat(digest(server)).isEqualTo(digest);
        }
    }

    @Test
    void whileTheFileIsOffARewriteLeavesABaseAlone() throws IOException {
        try (LiveServer server = start(Kind.GRANARY, ON, "no"); Connection client = server.connect()) {
            client.ask("SET", "a", "1");
            client.ask("BGREWRITEAOF");
            await().until(() -> Files.exists(manifest()));
        }
        assertThat(parts()).isEqualTo("file appendonly.aof.1.base.rdb seq 1 type b\n");
        try (LiveServer server = start(Kind.GRANARY); Connection client = server.connect()) {
            assertThat(client.ask("GET", "a").text()).isEqualTo("1");
        }
    }
}
