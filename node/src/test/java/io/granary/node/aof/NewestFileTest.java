package io.granary.node.aof;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.LiveServer;
import io.granary.node.kit.LiveServer.Kind;
import io.granary.node.kit.TestNode;
import io.granary.node.simulation.Folders;
import io.granary.slots.kit.Connection;
import io.granary.slots.kit.RedisServer;
import io.granary.slots.tier.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node loads the newer of its RDB file and its append-only file, also if {@code appendonly} changes. No node saves at its end. */
class NewestFileTest {

    /** An RDB states its time in whole seconds. */
    private static final String NEXT_SECOND = "DEBUG SLEEP 1.1";

    @TempDir
    private Path folder;
    @TempDir
    private Path backup;

    /** Runs a server with one client. */
    private void run(Kind kind, String appendOnly, String... commands) {
        try (LiveServer server = kind.start("--dir", folder.toString(), "--appendonly", appendOnly, "--appendfsync", "always",
                "--enable-protected-configs", "yes"); Connection client = server.connect()) {
            for (String command : commands) {
                await().until(() -> client.ask("INFO", "persistence").text().contains("\nloading:0"));
                assertThat(client.cli(command.split(" "))).doesNotContain("error");
                await().untilAsserted(() -> assertThat(client.ask("INFO", "persistence").text())
                        .contains("aof_rewrite_in_progress:0", "aof_rewrite_scheduled:0"));
            }
        }
    }

    private void run(String appendOnly, String... commands) {
        run(Kind.GRANARY, appendOnly, commands);
    }

    private String loaded(String appendOnly) {
        try (TestNode node = TestNode.start("--dir", folder.toString(), "--appendonly", appendOnly); Connection client = node.connect()) {
            return client.ask("GET", "k").text();
        }
    }

    /** Leaves what release 0.7.0 leaves without cluster mode. */
    private void removeMarks() throws IOException {
        for (String name : List.of("appendonlydir.order", "appendonlydir.own", "dump.rdb.own")) {
            Files.deleteIfExists(folder.resolve(name));
        }
    }

    /** As if the clock had jumped back after the last write to the append-only file. */
    private void backdateAof() throws IOException {
        try (Stream<Path> files = Files.walk(folder.resolve("appendonlydir"))) {
            for (Path file : files.toList()) {
                Files.setLastModifiedTime(file, FileTime.from(Instant.now().minusSeconds(3600)));
            }
        }
    }

    private List<String> copies() throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.map(file -> file.getFileName().toString()).filter(name -> name.contains(".kept-"))
                    .map(name -> name.substring(0, name.indexOf(".kept-"))).toList();
        }
    }

    @Test
    void writesSurviveWhileTheDirectiveChangesBackAndForth() throws IOException {
        run("no", "SET k 1", "SAVE", "CONFIG SET appendonly yes", "INCR k");
        backdateAof();
        run("no", "INCR k", "SAVE");
        run("yes", "INCR k");

        assertThat(loaded("no")).isEqualTo("4");
        assertThat(loaded("yes")).isEqualTo("4");
        assertThat(copies()).isEmpty();
    }

    @Test
    void anAppendOnlyFileAloneIsLoadedAlthoughItIsOff() {
        run("no", "CONFIG SET appendonly yes", "SET k 1");
        assertThat(loaded("no")).isEqualTo("1");
    }

    @Test
    void aBaseOfCommandsIsNewerThanTheSaveOfAnEarlierProcess() throws IOException {
        run("yes", "SET k 1", "SAVE");
        run("yes", "INCR k", "CONFIG SET aof-use-rdb-preamble no", "BGREWRITEAOF");
        backdateAof();
        assertThat(loaded("no")).isEqualTo("2");
    }

    /**
     * A restarted primary of a cluster renames its history once more when it begins to serve. The append-only file never gets the ID that a
     * save had before that, so the two files have no ID in common.
     */
    @Test
    void aSaveUnderAnIdWithoutWritesDoesNotHideLaterWrites() throws IOException {
        run("yes", "SET k 1", "CONFIG SET aof-use-rdb-preamble no", "BGREWRITEAOF");
        run("yes", "SAVE", "DEBUG CHANGE-REPL-ID", "INCR k");
        backdateAof();
        assertThat(loaded("yes")).isEqualTo("2");
        assertThat(copies()).isEmpty();
    }

    @Test
    void aNewBaseCountsAlthoughItEqualsAStaleOne() {
        String ofCommands = "CONFIG SET aof-use-rdb-preamble no";
        run("no", ofCommands, "SET k 1", "BGREWRITEAOF", "INCR k", "SAVE");
        Folders.delete(folder.resolve("appendonlydir"));
        run("no", ofCommands, "DECR k", "BGREWRITEAOF");
        assertThat(loaded("no")).isEqualTo("1");
    }

    @Test
    void aSaveUnderAnotherNameOrInAnotherDirectoryChangesNoOrder() throws IOException {
        run("yes", "SET k 1", "CONFIG SET appendonly no", "CONFIG SET dir " + backup, "SAVE", "CONFIG SET dir " + folder, "INCR k", "SAVE",
                "CONFIG SET dbfilename copy.rdb", "INCR k", "SAVE");
        assertThat(loaded("yes")).isEqualTo("2");
        assertThat(copies()).isEmpty();
    }

    @Test
    void anOperatorCanCutAFlushOffTheAppendOnlyFile() throws IOException {
        Path increment = folder.resolve("appendonlydir/appendonly.aof.1.incr.aof");
        byte[] beforeTheFlush;
        try (TestNode node = TestNode.start("--dir", folder.toString(), "--appendonly", "yes", "--appendfsync", "no");
                Connection client = node.connect()) {
            client.ask("SET", "k", "1");
            beforeTheFlush = Files.readAllBytes(increment);
            client.ask("FLUSHALL");
            await().until(() -> Files.exists(folder.resolve("dump.rdb")));
        }
        Files.write(increment, beforeTheFlush);
        assertThat(loaded("yes")).isEqualTo("1");
    }

    @Test
    void aStaleAppendOnlyFileCountsOnceAnEarlierReleaseHasContinuedIt() throws IOException {
        run("yes", "SET k 1", "CONFIG SET appendonly no");
        run("no", "INCR k", "SAVE");
        Files.writeString(folder.resolve("appendonlydir/appendonly.aof.1.incr.aof"), "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\n3\r\n", APPEND);
        assertThat(loaded("yes")).isEqualTo("3");
    }

    @Test
    void aDeletedRdbFileDoesNotBringBackOlderData() throws IOException {
        run("yes", "SET k 1", "CONFIG SET appendonly no");
        run("no", "INCR k", "SAVE");
        Files.delete(folder.resolve("dump.rdb"));
        try (TestNode node = TestNode.start("--dir", folder.toString(), "--appendonly", "no"); Connection client = node.connect()) {
            assertThat(client.ask("DBSIZE").text()).isEqualTo("0");
        }
    }

    @Test
    void aNodeWithoutFilesLeavesTheAppendOnlyFileAlone() throws IOException {
        run("yes", "SET k 1");
        for (String save : List.of("", "", "3600 1")) {
            try (TestNode node = TestNode.start("--dir", folder.toString(), "--appendonly", "no", "--save", save);
                    Connection client = node.connect()) {
                assertThat(client.ask("DBSIZE").text()).isEqualTo("0");
                assertThat(node.log()).contains("appendonlydir is not loaded");
            }
        }
        assertThat(loaded("yes")).isEqualTo("1");
        assertThat(copies()).isEmpty();
    }

    @Test
    void aNewerAppendOnlyFileWithADamagedManifestStopsTheStartAlthoughItIsOff() throws IOException {
        run("no", "SET k 1", "SAVE", "CONFIG SET appendonly yes", "INCR k");
        Files.writeString(folder.resolve("appendonlydir/appendonly.aof.manifest"), "damaged\n");

        assertThatThrownBy(() -> loaded("no")).hasStackTraceContaining("has the newest data, but cannot be read");
    }

    @Test
    void aDamagedAppendOnlyFileDoesNotStopANodeWithoutFiles() throws IOException {
        run("yes", "SET k 1");
        Files.writeString(folder.resolve("appendonlydir/appendonly.aof.1.incr.aof"), "damaged\r\n");
        try (TestNode node = TestNode.start("--dir", folder.toString(), "--appendonly", "no", "--save", "");
                Connection client = node.connect()) {
            assertThat(client.ask("DBSIZE").text()).isEqualTo("0");
        }
    }

    @Test
    void aRewriteRemovesTheMarkThatAnEarlierReleaseWouldMisread() throws IOException {
        try (TestNode node = TestNode.start("--dir", folder.toString(), "--appendonly", "yes", "--appendfilename", "1.aof");
                Connection client = node.connect()) {
            Path earlier = Files.move(folder.resolve("appendonlydir.1.aof.own"), folder.resolve("appendonlydir.own"));
            client.ask("BGREWRITEAOF");
            await().until(() -> Files.exists(folder.resolve("appendonlydir.1.aof.own")));
            assertThat(earlier).doesNotExist();
        }
    }

    // ---- without marks ----

    @Test
    void theLogTellsHowToLoadAnAppendOnlyFileThatIsOff() throws IOException {
        run("yes", "SET k 1");
        removeMarks();
        try (TestNode node = TestNode.start("--dir", folder.toString(), "--appendonly", "no"); Connection client = node.connect()) {
            assertThat(node.log()).contains("stop the node, move dump.rdb out of the directory, and start it with 'appendonly yes'");
            assertThat(client.ask("SAVE").text()).isEqualTo("OK");
        }
        Files.delete(folder.resolve("dump.rdb"));
        assertThat(loaded("yes")).isEqualTo("1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"yes", "no"})
    void theHistoryShowsAStaleAppendOnlyFile(String appendOnly) throws IOException {
        run("yes", "SET k 1", "CONFIG SET appendonly no", "INCR k", "SAVE");
        removeMarks();
        assertThat(loaded(appendOnly)).isEqualTo("2");
        assertThat(copies()).isEmpty();
    }

    @Test
    void theHistoryShowsAStaleRdbFile() throws IOException {
        run("yes", "SET k 1");
        run("yes", "SAVE");
        run("yes", "INCR k");
        Files.delete(folder.resolve("appendonlydir.order"));
        backdateAof();
        assertThat(loaded("yes")).isEqualTo("2");
        assertThat(copies()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"yes", "no"})
    void anAppendOnlyFileThatAnEarlierReleaseHasIgnoredIsKept(String atFirst) throws IOException {
        run("yes", "SET k 1", "SAVE", "SET k ignored");
        Files.move(folder.resolve("appendonlydir"), backup.resolve("appendonlydir"));
        run("no", "SET k 2", "SAVE");
        Files.move(backup.resolve("appendonlydir"), folder.resolve("appendonlydir"));
        removeMarks();

        assertThat(loaded(atFirst)).isEqualTo("2");
        assertThat(loaded("yes")).isEqualTo("2");
        assertThat(copies()).containsExactly("appendonlydir");
    }

    @Test
    @Tag("system")
    void aTimeAloneSelectsNoFile() throws IOException {
        run("yes", "SET k stale");
        Files.move(folder.resolve("appendonlydir"), backup.resolve("appendonlydir"));
        run("no", "SET k new", NEXT_SECOND, "SAVE");
        Files.move(backup.resolve("appendonlydir"), folder.resolve("appendonlydir"));
        removeMarks();

        assertThatThrownBy(() -> loaded("yes")).hasMessageContainingAll("cannot tell whether", "To load dump.rdb, move appendonlydir");
        assertThat(loaded("no")).isEqualTo("new");
    }

    @Test
    void anRdbFileFromBeforeTheAppendOnlyFileIsKept() throws IOException {
        run("no", "SET k 1", "SAVE", "CONFIG SET appendonly yes", "INCR k");
        removeMarks();
        backdateAof();
        assertThat(loaded("yes")).isEqualTo("2");
        assertThat(loaded("no")).isEqualTo("2");
        assertThat(copies()).containsExactly("dump.rdb");
    }

    /** Each process ends with a save. After the first one, they ignore the append-only file. */
    @Test
    @Tag("system")
    void aDirectoryOfTheLastReleaseOpensBesideItsStaleAppendOnlyFile() {
        String program = Programs.lastRelease().resolve("bin/granary-server").toString();
        for (String appendOnly : List.of("yes", "no", "no")) {
            try (RedisServer released = RedisServer.run(program, "--dir", folder.toString(), "--appendonly", appendOnly)) {
                await().until(() -> !released.ask("INCR", "k").isError());
                assertThat(released.ask("SAVE").text()).isEqualTo("OK");
            }
        }
        assertThat(loaded("yes")).isEqualTo("3");
    }

    // ---- files of an operator ----

    private void restoreOlder(String name) throws IOException {
        run("yes", "SET k restored", "SAVE");
        Folders.copy(folder, backup);
        run("yes", "SET k later", "BGREWRITEAOF", "SAVE");
        Folders.delete(folder.resolve(name));
        Files.move(backup.resolve(name), folder.resolve(name), REPLACE_EXISTING);
    }

    @Test
    void aRestoredRdbFileBesideAnEnabledAppendOnlyFileStopsTheStart() throws IOException {
        restoreOlder("dump.rdb");
        assertThatThrownBy(() -> loaded("yes")).hasMessageContainingAll("dump.rdb was replaced", "To load dump.rdb, move appendonlydir");

        Folders.delete(folder.resolve("appendonlydir"));
        assertThat(loaded("yes")).isEqualTo("restored");
        assertThat(loaded("yes")).isEqualTo("restored");
    }

    @Test
    void aRestoredRdbFileCountsIfTheAppendOnlyFileIsOff() throws IOException {
        restoreOlder("dump.rdb");
        assertThat(loaded("no")).isEqualTo("restored");
        assertThat(loaded("yes")).isEqualTo("restored");
        assertThat(copies()).containsExactly("appendonlydir");
    }

    @Test
    void aRestoredRdbFileOfAnEarlierReleaseCountsIfTheAppendOnlyFileIsOff() throws IOException {
        restoreOlder("dump.rdb");
        removeMarks();
        assertThat(loaded("no")).isEqualTo("restored");
    }

    @Test
    void aRestoredRdbFileThatLooksLikeAnEarlierSaveIsKept() throws IOException {
        restoreOlder("dump.rdb");
        removeMarks();
        assertThat(loaded("yes")).isEqualTo("later");
        assertThat(loaded("yes")).isEqualTo("later");
        assertThat(copies()).containsExactly("dump.rdb");
    }

    @Test
    void anRdbFileBesideANodeThatHasNeverSavedStopsTheStart() throws IOException {
        run("no", "SET k restored", "SAVE");
        Files.move(folder.resolve("dump.rdb"), backup.resolve("dump.rdb"));
        run("yes", "SET k own");
        Files.move(backup.resolve("dump.rdb"), folder.resolve("dump.rdb"));
        assertThatThrownBy(() -> loaded("yes")).hasMessageContaining("dump.rdb was replaced");
    }

    @Test
    void aRestoredAppendOnlyFileCounts() throws IOException {
        restoreOlder("appendonlydir");
        assertThat(loaded("yes")).isEqualTo("restored");
        assertThat(loaded("yes")).isEqualTo("restored");
        assertThat(copies()).containsExactly("dump.rdb");
    }

    // ---- files of Redis ----

    @Test
    @Tag("system")
    void theDirectiveSelectsAmongFilesOfRedis() throws IOException {
        run(Kind.REDIS, "yes", "SET k 1", NEXT_SECOND, "SAVE", "INCR k");
        backdateAof();
        assertThat(loaded("yes")).isEqualTo("2");
        assertThat(copies()).containsExactly("dump.rdb");
    }

    @Test
    @Tag("system")
    void redisContinuesTheFilesOfANode() {
        run("yes", "SET k 1", "SAVE");
        run(Kind.REDIS, "yes", "INCR k", "SAVE", "INCR k");
        assertThat(loaded("yes")).isEqualTo("3");
    }
}
