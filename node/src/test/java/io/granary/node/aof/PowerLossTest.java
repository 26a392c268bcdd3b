package io.granary.node.aof;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.Node;
import io.granary.node.Surroundings;
import io.granary.node.config.Configuration;
import io.granary.node.embedded.NodePorts;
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

    @TempDir
    private Path folder;
    private CrashImages crashes;
    private Node node;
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

    private void saveTwice(String directives) throws IOException, StartFailure {
        start(directives);
        for (int i = 0; i < 2; i++) {
            write();
            assertThat(client.ask("SAVE").text()).isEqualTo("OK");
            crashes.promise(writes);
        }

        requirePromisedWrites("--appendonly no");
    }

    private void start(String directives) throws IOException, StartFailure {
        start(folder.resolve("node"), crashes.disk(), directives);
    }

    private void start(Path directory, Disk disk, String directives) throws IOException, StartFailure {
        int port = NodePorts.next();
        Configuration configuration = Configuration.of(Stream.concat(Stream.of(directives.split(" ")), Stream.of("--bind", "127.0.0.1",
                "--port", Integer.toString(port), "--dir", directory.toString(), "--save", "", "--io-threads", "1"))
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
        int number = 0;
        for (Map.Entry<Map<Path, String>, Long> image : crashes.images().entrySet()) {
            Path copy = Files.createDirectory(folder.resolve("image-" + number++));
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
            assertThat(Long.parseLong(client.ask("INCRBY", "writes", "0").text())).as(files).isBetween(image.getValue(), writes);
            client.close();
            node.stop();
        }
    }
}
