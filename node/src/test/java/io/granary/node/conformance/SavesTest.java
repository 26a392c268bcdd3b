package io.granary.node.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.EitherServer;
import io.granary.node.kit.LiveServer;
import io.granary.node.kit.TestNode;
import io.granary.node.process.Shutdown.Wish;
import io.granary.node.simulation.Folders;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import io.granary.slots.tier.Programs;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;

/** Granary saves its data to an RDB file and loads it again. Granary and redis-server can load each other's files. */
@Timeout(60)
class SavesTest {

    private static final String MISCONF = "MISCONF Redis is configured to save RDB snapshots, but it's currently unable to "
            + "persist to disk. Commands that may modify the data set are disabled, because this instance is configured to "
            + "report errors during writes if RDB snapshotting fails (stop-writes-on-bgsave-error option). Please check the "
            + "Redis logs for details about the RDB error.";

    @TempDir
    private Path folder;

    private static String persistence(Connection client, String field) {
        for (String line : client.ask("INFO", "persistence").text().split("\r\n")) {
            if (line.startsWith(field + ":")) {
                return line.substring(field.length() + 1);
            }
        }
        return "";
    }

    private static void fill(Connection client, long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        for (int i = 0; i < 120; i++) {
            client.ask("SELECT", Integer.toString(random.nextInt(4)));
            String key = "k" + random.nextInt(60);
            client.ask("SET", key, random.nextInt(3) == 0 ? Long.toString(random.nextLong() >> random.nextInt(64))
                    : ("v" + random.nextInt(3)).repeat(random.nextInt(200)));
            if (random.nextInt(3) == 0) {
                client.ask("PEXPIREAT", key, Long.toString(4_000_000_000_000L + random.nextInt(1000)));
            }
        }
        client.ask("SELECT", "0");
    }

    private LiveServer start(LiveServer.Kind kind, String... more) {
        String[] directives = new String[more.length + 2];
        directives[0] = "--dir";
        directives[1] = folder.toString();
        System.arraycopy(more, 0, directives, 2, more.length);
        return kind.start(directives);
    }

    private static String digest(LiveServer server) {
        try (Connection client = server.connect()) {
            return client.ask("DEBUG", "DIGEST").text();
        }
    }

    private String saved(LiveServer.Kind kind, long seed) {
        try (LiveServer server = start(kind); Connection client = server.connect()) {
            fill(client, seed);
            assertThat(client.ask("SAVE").text()).isEqualTo("OK");
            return digest(server);
        }
    }

    @Test
    void whatIsSavedIsThereAfterTheNextStart() {
        String digest = saved(LiveServer.Kind.GRANARY, 1);
        try (LiveServer again = start(LiveServer.Kind.GRANARY)) {
            assertThat(digest(again)).isEqualTo(digest);
        }
    }

    @ParameterizedTest
    @EitherServer
    void withSavePointsTheFileDoesNotOutliveAFlushall(LiveServer.Kind kind) {
        try (LiveServer server = start(kind, "--save", "3600 1000000"); Connection client = server.connect()) {
            fill(client, 1);
            client.ask("SAVE");
            Path file = folder.resolve("dump.rdb");
            long full = file.toFile().length();
            client.ask("FLUSHALL");
            await().untilAsserted(() -> assertThat(file.toFile().length()).isPositive().isLessThan(Math.min(full, 300)));
            assertThat(client.ask("DBSIZE").text()).isEqualTo("0");
        }
    }

    @Test
    void aCancelledSaveLeavesTheFormerFile() throws IOException {
        try (LiveServer server = start(LiveServer.Kind.GRANARY, "--save", ""); Connection client = server.connect()) {
            client.ask("SET", "k", "saved");
            assertThat(client.ask("SAVE").text()).isEqualTo("OK");
            byte[] saved = Files.readAllBytes(folder.resolve("dump.rdb"));
            client.ask("SET", "k", "later");
            client.ask("CONFIG", "SET", "rdb-key-save-delay", "10000000");
            assertThat(client.ask("BGSAVE").text()).isEqualTo("Background saving started");
            assertThat(client.ask("BGSAVE", "CANCEL").text()).isEqualTo("Background saving cancelled");
            await().until(() -> persistence(client, "rdb_bgsave_in_progress").equals("0"));
            assertThat(client.ask("BGSAVE", "cancel").text())
                    .isEqualTo("ERR Background saving is currently not in progress or scheduled");
            assertThat(folder.resolve("dump.rdb")).hasBinaryContent(saved);
            assertThat(persistence(client, "rdb_last_bgsave_status")).isEqualTo("ok");
        }
    }

    /** The thread that begins the save waits for the locks of the transaction. */
    @Test
    void aTransactionDoesNotWaitForASaveThatWaitsForIt() {
        try (LiveServer server = start(LiveServer.Kind.GRANARY, "--save", "", "--io-threads", "2");
                Connection client = server.connect(); Connection other = server.connect()) {
            client.ask("MULTI");
            client.ask("SET", "k", "v");
            client.ask("DEBUG", "SLEEP", "0.5");
            client.ask("BGSAVE", "CANCEL");
            CompletableFuture<Frame> transaction = CompletableFuture.supplyAsync(() -> client.ask("EXEC"));
            await().until(() -> other.ask("CLIENT", "LIST").text().contains("cmd=exec"));
            assertThat(other.ask("BGSAVE").text()).isEqualTo("Background saving started");
            assertThat(transaction.join().items().get(2).text())
                    .isEqualTo("ERR Background saving is currently not in progress or scheduled");
        }
    }

    /** Granary's save after FLUSHALL runs in the background. The delay lets it last until the next request arrives. */
    @ParameterizedTest
    @EitherServer
    @Tag("system")
    void aSaveMayFollowAFlushallAtOnce(LiveServer.Kind kind) {
        try (LiveServer server = start(kind, "--save", "3600 1000000"); Connection client = server.connect()) {
            client.ask("CONFIG", "SET", "rdb-key-save-delay", "100000");
            for (String request : List.of("SAVE", "BGSAVE", "BGSAVE SCHEDULE")) {
                long before = Long.parseLong(persistence(client, "rdb_saves"));
                client.request("FLUSHALL").request("SET", "k", "v");
                assertThat(List.of(client.reply(), client.reply())).containsOnly("OK");
                await().pollDelay(Duration.ZERO).until(
                        () -> kind != LiveServer.Kind.GRANARY || Long.parseLong(persistence(client, "rdb_saves")) > before);
                client.ask("SET", "last", request);
                assertThat(client.cli(request.split(" "))).isIn("OK", "Background saving started");
                await().until(() -> persistence(client, "rdb_bgsave_in_progress").equals("0"));
                assertThat(folder.resolve("dump.rdb")).content(StandardCharsets.ISO_8859_1).contains(request);
            }
        }
    }

    /** After a crash, the former file would bring the keys back. */
    @Test
    void theSaveAfterAFlushallCannotBeCancelled() {
        try (LiveServer server = start(LiveServer.Kind.GRANARY, "--save", "3600 1000000"); Connection client = server.connect()) {
            fill(client, 1);
            client.ask("SAVE");
            Path file = folder.resolve("dump.rdb");
            long full = file.toFile().length();
            client.ask("MULTI");
            client.ask("FLUSHALL");
            client.ask("BGSAVE", "CANCEL");
            assertThat(client.ask("EXEC").items().get(1).isError()).isTrue();
            await().untilAsserted(() -> assertThat(file.toFile().length()).isPositive().isLessThan(Math.min(full, 300)));
        }
    }

    @ParameterizedTest
    @EitherServer
    void flushallGivesUpWhatIsBeingSaved(LiveServer.Kind kind) {
        try (LiveServer server = start(kind, "--save", ""); Connection client = server.connect()) {
            for (int i = 0; i < 100; i++) {
                client.ask("SET", "k" + i, "v");
            }
            assertThat(client.ask("CONFIG", "SET", "rdb-key-save-delay", "1000000").text()).isEqualTo("OK");
            client.ask("BGSAVE");
            assertThat(persistence(client, "rdb_bgsave_in_progress")).isEqualTo("1");
            assertThat(client.ask("FLUSHALL").text()).isEqualTo("OK");
            await().until(() -> persistence(client, "rdb_bgsave_in_progress").equals("0"));
            assertThat(folder.resolve("dump.rdb")).doesNotExist();
            assertThat(Integer.parseInt(persistence(client, "rdb_changes_since_last_save"))).isGreaterThanOrEqualTo(200);
            assertThat(client.ask("SET", "k", "v").text()).isEqualTo("OK");
            client.ask("CONFIG", "SET", "rdb-key-save-delay", "0");
            assertThat(client.ask("SAVE").text()).isEqualTo("OK");
        }
    }

    @Test
    @Tag("system")
    void aFileOfRedisIsLoaded() {
        String digest = saved(LiveServer.Kind.REDIS, 2);
        try (LiveServer ours = start(LiveServer.Kind.GRANARY); Connection client = ours.connect()) {
            assertThat(digest(ours)).isEqualTo(digest);
            assertThat(persistence(client, "rdb_last_load_keys_loaded")).isNotEqualTo("0");
        }
    }

    /** Redis 7.0 refuses version 11, although it could read everything in this file. So the test changes only the version number. */
    @Test
    @Tag("system")
    void redisLoadsOurFile() throws IOException {
        String digest = saved(LiveServer.Kind.GRANARY, 3);
        Path file = folder.resolve("dump.rdb");
        byte[] content = Files.readAllBytes(file);
        assertThat(new String(content, 0, 9)).isEqualTo("REDIS0011");
        content[8] = '0';
        ByteBuffer.wrap(content).order(ByteOrder.LITTLE_ENDIAN).putLong(content.length - Long.BYTES, 0);
        Files.write(file, content);
        Process check = new ProcessBuilder(Programs.find("redis-check-rdb").toString(), file.toString()).redirectErrorStream(true).start();
        try (var output = check.inputReader()) {
            assertThat(output.lines()).anyMatch(line -> line.contains("RDB looks OK!"));
        }
        try (LiveServer theirs = start(LiveServer.Kind.REDIS)) {
            assertThat(digest(theirs)).isEqualTo(digest);
        }
    }

    /** Redis versions before 7.4 refuse such a file because of its version. */
    @Test
    void onlyAFileWithFieldsThatExpireHasALaterVersion() throws IOException {
        String digest;
        try (LiveServer node = start(LiveServer.Kind.GRANARY); Connection client = node.connect()) {
            client.ask("HSET", "small", "late", "1", "early", "2", "stays", "3");
            for (int i = 0; i < 600; i++) {
                client.ask("HSET", "hashtable", "f" + i, "v");
            }
            for (String key : List.of("small", "hashtable")) {
                client.ask("HPEXPIREAT", key, "4000000000000", "FIELDS", "2", "late", "f1");
                client.ask("HPEXPIREAT", key, "3000000000000", "FIELDS", "2", "early", "f2");
            }
            assertThat(version(client)).isEqualTo("REDIS0012");
            digest = digest(node);
        }
        try (LiveServer node = start(LiveServer.Kind.GRANARY); Connection client = node.connect()) {
            assertThat(digest(node)).isEqualTo(digest);
            assertThat(client.ask("HPEXPIRETIME", "hashtable", "FIELDS", "2", "f1", "f3").toString())
                    .contains("4000000000000").contains("-1");
            client.ask("HPERSIST", "small", "FIELDS", "2", "late", "early");
            client.ask("HDEL", "hashtable", "f1", "f2");
            // "small" still has the encoding listpackex, which older versions do not know
            assertThat(version(client)).isEqualTo("REDIS0012");
            client.ask("DEL", "small");
            client.ask("HSET", "small", "early", "2");
            assertThat(version(client)).isEqualTo("REDIS0011");
        }
        try (LiveServer node = start(LiveServer.Kind.GRANARY); Connection client = node.connect()) {
            assertThat(client.ask("HGET", "small", "early").text()).isEqualTo("2");
            assertThat(client.ask("HLEN", "hashtable").text()).isEqualTo("598");
        }
    }

    @Test
    void encodingsAreThoseOfRedisAfterAReload() {
        try (LiveServer node = start(LiveServer.Kind.GRANARY, "--enable-debug-command", "yes"); Connection client = node.connect()) {
            client.ask("HSET", "hash", "f", "v");
            client.ask("HEXPIRE", "hash", "1000", "FIELDS", "1", "f");
            client.ask("HPERSIST", "hash", "FIELDS", "1", "f");
            client.ask("PFADD", "sparse", "a");
            assertThat(client.ask("DEBUG", "RELOAD").text()).isEqualTo("OK");
            assertThat(client.ask("OBJECT", "ENCODING", "hash").text()).isEqualTo("listpackex");
            assertThat(client.ask("OBJECT", "ENCODING", "sparse").text()).isEqualTo("embstr");
            client.ask("PFCOUNT", "sparse");
            assertThat(client.ask("OBJECT", "ENCODING", "sparse").text()).isEqualTo("raw");
        }
    }

    private String version(Connection client) throws IOException {
        assertThat(client.ask("SAVE").text()).isEqualTo("OK");
        return new String(Files.readAllBytes(folder.resolve("dump.rdb")), 0, 9, StandardCharsets.ISO_8859_1);
    }

    @ParameterizedTest
    @EitherServer
    void aBackgroundSaveIsToldOf(LiveServer.Kind kind) {
        try (LiveServer server = start(kind, "--rdb-key-save-delay", "20000"); Connection client = server.connect()) {
            for (int i = 0; i < 20; i++) {
                client.ask("SET", "k" + i, "v");
            }
            assertThat(persistence(client, "rdb_changes_since_last_save")).isEqualTo("20");
            try (Connection wire = Connection.raw(server)) {
                // in one piece, so that all of them run during the save
                wire.send("BGSAVE\r\nINFO persistence\r\nBGSAVE\r\nBGSAVE SCHEDULE\r\nSAVE\r\nSET after cut\r\n");
                assertThat(wire.reply()).isEqualTo("Background saving started");
                assertThat(wire.frame().text()).contains("rdb_bgsave_in_progress:1");
                for (int i = 0; i < 3; i++) {
                    assertThat(wire.frame().text()).isEqualTo("ERR Background save already in progress");
                }
                assertThat(wire.reply()).isEqualTo("OK");
            }
            assertThat(client.ask("BGSAVE", "NOSUCH").text()).isEqualTo("ERR syntax error");
            await().until(() -> persistence(client, "rdb_bgsave_in_progress").equals("0"));
            assertThat(persistence(client, "rdb_changes_since_last_save")).isEqualTo("1");
            assertThat(persistence(client, "rdb_last_bgsave_status")).isEqualTo("ok");
            assertThat(persistence(client, "rdb_saves")).isEqualTo("1");
            assertThat(Long.parseLong(client.ask("LASTSAVE").text()))
                    .isEqualTo(Long.parseLong(persistence(client, "rdb_last_save_time")));
            assertThat(folder.resolve("dump.rdb")).exists();
        }
    }

    @ParameterizedTest
    @EitherServer
    void inATransactionABackgroundSaveIsScheduled(LiveServer.Kind kind) {
        try (LiveServer server = start(kind); Connection client = server.connect()) {
            client.ask("MULTI");
            assertThat(client.ask("SAVE").text()).isEqualTo("ERR Command not allowed inside a transaction");
            client.ask("DISCARD");
            client.ask("MULTI");
            client.ask("BGSAVE");
            assertThat(client.ask("EXEC").toString()).contains("Background saving scheduled");
            await().until(() -> Files.exists(folder.resolve("dump.rdb")));
        }
    }

    @ParameterizedTest
    @EitherServer
    @Tag("system")
    void aSavePointSaves(LiveServer.Kind kind) {
        try (LiveServer server = start(kind, "--save", "1 2"); Connection client = server.connect()) {
            client.ask("SET", "a", "1");
            client.ask("SET", "b", "1");
            await().until(() -> Files.exists(folder.resolve("dump.rdb")));
            await().until(() -> persistence(client, "rdb_changes_since_last_save").equals("0"));
        }
    }

    /** The data folder was deleted. Clients get an error, because their writes could not be saved. */
    @ParameterizedTest
    @EitherServer
    void writesAreRefusedWhileSavesFail(LiveServer.Kind kind) throws IOException {
        Path gone = Files.createDirectory(folder.resolve("gone"));
        try (LiveServer server = kind.start("--dir", gone.toString(), "--save", "3600 1000");
                Connection client = server.connect()) {
            Folders.delete(gone);
            assertThat(client.ask("BGSAVE").text()).isEqualTo("Background saving started");
            await().until(() -> persistence(client, "rdb_last_bgsave_status").equals("err"));
            assertThat(client.ask("SET", "a", "1").text()).isEqualTo(MISCONF);
            assertThat(client.ask("PING").text()).isEqualTo(MISCONF);
            assertThat(client.ask("EXISTS", "a").text()).isEqualTo("0");
            client.ask("MULTI");
            assertThat(client.ask("SET", "a", "1").text()).isEqualTo(MISCONF);
            assertThat(client.ask("EXEC").text()).startsWith("EXECABORT");
            client.configure("stop-writes-on-bgsave-error", "no");
            assertThat(client.ask("SET", "a", "1").text()).isEqualTo("OK");
            client.configure("stop-writes-on-bgsave-error", "yes");
            assertThat(client.ask("SET", "a", "1").text()).isEqualTo(MISCONF);
            client.configure("save", "");
            assertThat(client.ask("SET", "a", "1").text()).isEqualTo("OK");
            assertThat(client.ask("SAVE").text()).isEqualTo("ERR");
        }
    }

    @Test
    void whoHasSavedMaySaveAgainAtOnce() {
        try (LiveServer server = start(LiveServer.Kind.GRANARY); Connection client = server.connect()) {
            for (int i = 0; i < 50; i++) {
                assertThat(client.ask("SAVE").text()).isEqualTo("OK");
            }
        }
    }

    @Test
    void aNodeThatEndsSavesFirstIfItHasSavePoints() {
        try (TestNode node = (TestNode) start(LiveServer.Kind.GRANARY, "--save", "3600 1");
                Connection client = node.connect()) {
            client.ask("SET", "a", "1");
            assertThat(node.node().conclude(Wish.of("", () -> { }))).isTrue();
            assertThat(folder.resolve("dump.rdb")).exists();
            assertThat(node.log()).contains("Saving the final RDB snapshot before exiting.", "DB saved on disk");
        }
    }

    @Test
    void whatIsNotToBeSavedIsNot() {
        try (TestNode node = (TestNode) start(LiveServer.Kind.GRANARY, "--save", "3600 1");
                Connection client = node.connect()) {
            client.ask("SET", "a", "1");
            assertThat(node.node().conclude(Wish.of("nosave", () -> { }))).isTrue();
            assertThat(folder.resolve("dump.rdb")).doesNotExist();
        }
    }

    @Test
    void aNodeThatCannotSaveGoesOn() throws IOException {
        Path gone = Files.createDirectory(folder.resolve("gone"));
        try (TestNode node = TestNode.start("--dir", gone.toString(), "--save", ""); Connection client = node.connect()) {
            Files.delete(gone);
            assertThat(node.node().conclude(Wish.of("save", () -> { }))).isFalse();
            assertThat(client.ask("SET", "a", "1").text()).isEqualTo("OK");
            assertThat(node.log()).contains("Failed opening the temp RDB file", "No such file or directory",
                    "Error trying to save the DB, can't exit.");
            assertThat(node.node().conclude(Wish.of("save force", () -> { }))).isTrue();
        }
    }

    @Test
    void nothingIsAcknowledgedThatTheLastSaveLacks() throws Exception {
        for (int round = 0; round < 5; round++) {
            Files.deleteIfExists(folder.resolve("dump.rdb"));
            long[] acknowledged = new long[1];
            TestNode node = (TestNode) start(LiveServer.Kind.GRANARY, "--save", "3600 1");
            try (Connection client = node.connect()) {
                CompletableFuture<Void> writing = CompletableFuture.runAsync(() -> {
                    // the loop ends when the connection closes
                    for (long i = 1; client.ask("SET", "a", Long.toString(i)).text().equals("OK"); i++) {
                        acknowledged[0] = i;
                    }
                });
                await().until(() -> acknowledged[0] > 100);
                assertThat(node.node().conclude(Wish.of("", () -> { }))).isTrue();
                node.close();
                assertThatThrownBy(writing::join).isInstanceOf(Exception.class);
            }
            try (LiveServer again = start(LiveServer.Kind.GRANARY); Connection client = again.connect()) {
                assertThat(Long.parseLong(client.ask("GET", "a").text())).isEqualTo(acknowledged[0]);
            }
        }
    }

    /** Each flush requests a save. A save waits for all locks when it begins, and a flush holds one of them. */
    @Test
    @Timeout(20)
    @Tag("system")
    void flushesAndTheSavesThatTheyAskForDoNotWaitForEachOther() {
        try (LiveServer server = start(LiveServer.Kind.GRANARY, "--save", "3600 1"); Connection client = server.connect();
                Connection other = server.connect()) {
            CompletableFuture<Void> flushes = CompletableFuture.runAsync(() -> {
                while (Integer.parseInt(persistence(other, "rdb_saves")) < 20) {
                    for (int i = 0; i < 50; i++) {
                        other.ask("FLUSHALL");
                    }
                }
            });
            while (!flushes.isDone()) {
                client.ask("FLUSHALL");
            }
            flushes.join();
        }
    }
}
