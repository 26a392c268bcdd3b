package io.granary.node.aof;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.Node;
import io.granary.node.Surroundings;
import io.granary.node.config.Configuration;
import io.granary.node.embedded.NodePorts;
import io.granary.node.kit.TestNode;
import io.granary.node.log.NodeLog;
import io.granary.node.process.Shutdown;
import io.granary.node.process.StartFailure;
import io.granary.node.simulation.Simulated;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.disk.FileDisk;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/**
 * A node loses its power after any operation on its files. It then starts with all writes that it had promised to be on disk. Each test
 * runs once, and starts a new node for each of its {@link CrashImages}.
 */
@Tag("system")
class PowerLossTest {

    private static final String APPEND_ONLY = "--appendonly yes";
    private static final String SNAPSHOTS = "--appendonly no --save 3600 1";

    @TempDir
    private Path folder;
    private CrashImages crashes;
    private Node node;
    private int port;
    private Connection client;
    private long writes;

    @BeforeEach
    void createDisk() throws IOException {
        crashes = new CrashImages(Files.createDirectory(folder.resolve("node")));
    }

    @Simulated
    void anAcknowledgedWriteSurvivesARewriteWithAppendfsyncAlways() throws IOException, StartFailure {
        start(APPEND_ONLY + " --appendfsync always");
        crashes.promise(write());

        beginRewrite();
        crashes.promise(write());
        endRewrite();
        crashes.promise(write());

        requirePromisedWrites(APPEND_ONLY);
    }

    /** The old file has a write without an fsync when the new file begins. */
    @Simulated
    void aWriteThatWaitaofConfirmsSurvivesARewrite() throws IOException, StartFailure {
        start(APPEND_ONLY + " --appendfsync everysec");
        writeToDisk();
        write();

        beginRewrite();
        writeToDisk();
        endRewrite();

        requirePromisedWrites(APPEND_ONLY);
    }

    /** The new process reads a write that only the operating system has. */
    @Simulated
    void aWriteOfAKilledProcessSurvivesWithTheLaterOnes() throws IOException, StartFailure {
        start(APPEND_ONLY + " --appendfsync no");
        write();
        kill();

        start(APPEND_ONLY + " --appendfsync always");
        beginRewrite();
        crashes.promise(write());

        requirePromisedWrites(APPEND_ONLY);
    }

    @Simulated
    void aFileThatIsTurnedOnHasAllDataWhenWaitaofSaysSo() throws IOException, StartFailure {
        start("--appendonly no");
        write();

        client.configure("appendonly", "yes");
        writeToDisk();

        requirePromisedWrites(APPEND_ONLY);
    }

    @Simulated
    void anAcknowledgedWriteSurvivesTheRewriteOfACompressedBase() throws IOException, StartFailure {
        start(APPEND_ONLY + " --appendfsync always --rdbcompression zstd");
        crashes.promise(write());
        beginRewrite();
        crashes.promise(write());
        endRewrite();
        requirePromisedWrites(APPEND_ONLY);
    }

    @Simulated
    void aSavedWriteSurvivesTheNextSave() throws IOException, StartFailure {
        saveTwice("--appendonly no");
    }

    @Simulated
    void aSavedWriteSurvivesTheNextSaveOfACompressedFile() throws IOException, StartFailure {
        saveTwice("--appendonly no --rdbcompression lz4");
    }

    @Simulated
    void aSavedWriteSurvivesBesideAnAppendOnlyFileWithoutFsyncs() throws IOException, StartFailure {
        start(APPEND_ONLY + " --appendfsync no");
        save();
        save();
        client.configure("appendfsync", "everysec");
        writeToDisk();

        requireNewestFile();
    }

    @Simulated
    void theNewestFileCountsWhileTheAppendOnlyFileIsTurnedOnAndOff() throws IOException, StartFailure {
        start(SNAPSHOTS);
        save();
        for (String preamble : List.of("no", "yes")) {
            client.configure("aof-use-rdb-preamble", preamble);
            client.configure("appendonly", "yes");
            writeToDisk();
            write();
            client.configure("appendonly", "no");
            save();
        }

        requireNewestFile();
    }

    @Simulated
    void theNewestFileCountsWhileTheDirectiveChangesWithEachRestart() throws IOException, StartFailure {
        start(APPEND_ONLY + " --appendfsync no");
        write();
        kill();
        start(SNAPSHOTS);
        save();
        kill();
        start(APPEND_ONLY);
        assertThat(client.ask("SAVE").text()).isEqualTo("OK");
        kill();
        start(APPEND_ONLY);
        writeToDisk();

        requireNewestFile();
    }

    @Simulated
    void aRewriteWithoutTheAppendOnlyFileCountsUntilTheNextSave() throws IOException, StartFailure {
        start(SNAPSHOTS);
        save();
        write();
        client.ask("BGREWRITEAOF");
        await().until(() -> !isRewriting());
        crashes.promise(writes);
        save();

        requireNewestFile();
    }

    @Simulated
    void aSaveCountsWhileTheAppendOnlyFileCannotBeWritten() throws IOException, StartFailure {
        start(APPEND_ONLY);
        writeToDisk();
        crashes.refuseAppends(true);
        try (Connection unanswered = Connection.to(port)) {
            unanswered.send("INCR writes\r\n");
            writes++;
            await().until(() -> client.ask("INFO", "persistence").text().contains("aof_last_write_status:err"));
            assertThat(client.ask("SAVE").text()).isEqualTo("OK");
            crashes.promise(writes);
        }
        crashes.refuseAppends(false);
        await().until(() -> client.ask("INFO", "persistence").text().contains("aof_last_write_status:ok"));
        writeToDisk();

        requireNewestFile();
    }

    @Simulated
    void aFullSyncInMemoryReplacesBothFiles() throws IOException, StartFailure {
        syncFully("yes", "swapdb");
    }

    @Simulated
    void aFullSyncBecomesTheBaseFile() throws IOException, StartFailure {
        syncFully("yes", "disabled");
    }

    @Simulated
    void aFullSyncBecomesTheRdbFileBesideAStaleAppendOnlyFile() throws IOException, StartFailure {
        syncFully("no", "disabled");
    }

    /** The primary has the higher count at the lower offset. */
    private void syncFully(String appendOnly, String load) throws IOException, StartFailure {
        start(APPEND_ONLY + " --save 3600 1 --loading-process-events-interval-bytes 1024 --repl-diskless-load " + load);
        save();
        writeToDisk();
        client.configure("appendonly", appendOnly);
        try (TestNode primary = TestNode.start("--repl-diskless-sync-delay", "0"); Connection ofPrimary = primary.connect()) {
            ofPrimary.ask("MSET", "writes", Long.toString(++writes), "ballast", "x".repeat(2000));
            client.ask("REPLICAOF", "127.0.0.1", Integer.toString(primary.port()));
            await().until(() -> client.ask("INFO", "replication").text().contains("master_link_status:up"));
            await().until(() -> client.ask("INFO", "persistence").text().contains("rdb_changes_since_last_save:0")
                    && client.ask("SAVE").text().equals("OK"));
            crashes.promise(writes);
            client.ask("REPLICAOF", "NO", "ONE");
        }
        if (appendOnly.equals("yes")) {
            writeToDisk();
        }

        requireNewestFile();
    }

    private void save() {
        write();
        await().until(() -> client.ask("SAVE").text().equals("OK"));
        crashes.promise(writes);
    }

    private void saveTwice(String directives) throws IOException, StartFailure {
        start(directives);
        save();
        save();

        requirePromisedWrites("--appendonly no");
    }

    private void start(String directives) throws IOException, StartFailure {
        start(folder.resolve("node"), crashes.disk(), directives);
    }

    private void start(Path directory, Disk disk, String directives) throws IOException, StartFailure {
        port = NodePorts.next();
        Configuration configuration = Configuration.of(Stream.concat(Stream.of("--bind", "127.0.0.1", "--port", Integer.toString(port),
                "--dir", directory.toString(), "--save", "", "--io-threads", "1"), Stream.of(directives.split(" ")))
                .toArray(String[]::new));
        node = new Node(configuration, NodeLog.open(configuration, System.out), Surroundings.MACHINE.with(disk), new Shutdown());
        node.start();
        client = Connection.to(port);
    }

    private void kill() {
        crashes.kill();
        client.close();
        node.stop();
    }

    /** Returns the number of writes so far. */
    private long write() {
        assertThat(client.ask("INCR", "writes").text()).isEqualTo(Long.toString(++writes));
        return writes;
    }

    private void writeToDisk() {
        write();
        assertThat(client.ask("WAITAOF", "1", "0", "0").items().getFirst().text()).isEqualTo("1");
        crashes.promise(writes);
    }

    /** Returns when changes go to the new incremental file. The base file is not complete before {@link #endRewrite}. */
    private void beginRewrite() {
        client.configure("rdb-key-save-delay", "5000000");
        assertThat(client.ask("BGREWRITEAOF").text()).contains("started");
        await().until(() -> client.ask("INFO", "persistence").text().contains("current_save_keys_total:1"));
    }

    private void endRewrite() {
        assertThat(isRewriting()).isTrue();
        await().until(() -> !isRewriting());
    }

    private boolean isRewriting() {
        return client.ask("INFO", "persistence").text().contains("aof_rewrite_in_progress:1");
    }

    private void requirePromisedWrites(String directives) throws IOException {
        kill();
        startEachImage(directives);
    }

    private void requireNewestFile() throws IOException {
        requirePromisedWrites(APPEND_ONLY);
        startEachImage(SNAPSHOTS);
    }

    private void startEachImage(String directives) throws IOException {
        for (Map.Entry<Map<Path, String>, Long> image : crashes.images().entrySet()) {
            Path copy = Files.createTempDirectory(folder, "image-");
            for (Map.Entry<Path, String> file : image.getKey().entrySet()) {
                Path path = copy.resolve(file.getKey());
                Files.createDirectories(path.getParent());
                Files.writeString(path, file.getValue(), StandardCharsets.ISO_8859_1);
            }
            String files = image.getKey().entrySet().stream().map(file -> file.getKey() + ": " + file.getValue().length() + " bytes")
                    .toList().toString();
            try {
                start(copy, new FileDisk(), directives);
            } catch (StartFailure failure) {
                throw new AssertionError("no node starts with " + files, failure);
            }
            assertThat(Long.parseLong(client.ask("INCRBY", "writes", "0").text())).as("%s with %s", directives, files)
                    .isBetween(image.getValue(), writes);
            assertThat(copy).as("a doubt about %s", files).isDirectoryNotContaining("glob:**.kept-*");
            client.close();
            node.stop();
        }
    }
}
