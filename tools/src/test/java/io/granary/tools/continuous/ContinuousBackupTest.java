package io.granary.tools.continuous;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** A continuous backup, and the restoration of its seconds. */
@Tag("system")
class ContinuousBackupTest {

    private static final int TIMEOUT_MS = 20_000;

    @TempDir
    private Path folder;
    private EmbeddedCluster cluster;

    @BeforeEach
    void start() {
        cluster = EmbeddedCluster.start(2, "--cluster-shared", "users", "--cluster-databases", "3");
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    /** Sends a command to the node that owns all keys of this test. */
    private String tell(Object... words) throws IOException {
        return tellNode(1, words);
    }

    private String tellNode(int node, Object... words) throws IOException {
        try (Connection connection = Connection.open(Address.parse(cluster.node(node).address()), TIMEOUT_MS)) {
            return connection.text(words);
        }
    }

    private String tellIn(int database, Object... words) throws IOException {
        try (Connection connection = Connection.open(Address.parse(cluster.node(1).address()), TIMEOUT_MS)) {
            connection.call("SELECT", database);
            return connection.text(words);
        }
    }

    private Run restore(long second, String... options) {
        String[] words = new String[options.length + 5];
        words[0] = "restore";
        words[1] = cluster.node(0).address();
        words[2] = Path.of("").toAbsolutePath().relativize(folder.toAbsolutePath()).toString();
        words[3] = "--at";
        words[4] = Instant.ofEpochSecond(second).toString();
        System.arraycopy(options, 0, words, 5, options.length);
        return Run.of(words);
    }

    @Simulated
    void eachSecondHasTheValuesOfItsTime() throws IOException {
        tell("SET", "{1}user:1", "first");
        tell("SET", "{1}other", "x", "PX", 100_000_000);
        tell("ACL", "SETUSER", "ann", "on", ">first");
        // the backup asks the other node first
        await().until(() -> tellNode(0, "CLUSTER", "SHARED").contains("ann"));
        long first;
        long second;
        try (RunningBackup backup = RunningBackup.of(folder, Address.parse(cluster.node(0).address()))) {
            first = backup.latest();
            backup.awaitSecond(first + 1);
            tell("SET", "{1}user:1", "second");
            tell("ACL", "SETUSER", "ann", "resetpass", ">second");
            second = Instant.now().getEpochSecond() + 1;
            backup.awaitSecond(second);
            tell("DEL", "{1}user:1");
            backup.awaitSecond(second + 2);
        }

        assertThat(restore(second, "--match", "*user:*", "--prefix", "old:").out()).contains("Restored 1 key");
        assertThat(tell("GET", "old:{1}user:1")).isEqualTo("second");
        assertThat(restore(first, "--replace").out()).contains("Restored 2 keys").contains("Restored on all nodes: user ann");
        // the other nodes fetch the user a moment later
        await().ignoreExceptions().until(() -> tell("AUTH", "ann", "first").equals("OK"));
        assertThat(tell("GET", "{1}user:1")).isEqualTo("first");
        assertThat(Long.parseLong(tell("PTTL", "{1}other"))).isBetween(1L, 100_000_000L);
        assertThat(restore(first - 1000, "--replace").err()).contains("has no data of this second; the nearest: ");
    }

    @Simulated
    void keysReturnToTheirDatabase() throws IOException {
        tellIn(2, "SET", "{1}before", "2");
        long second;
        try (RunningBackup backup = RunningBackup.of(folder, Address.parse(cluster.node(0).address()))) {
            tellIn(1, "SET", "{1}during", "1");
            second = Instant.now().getEpochSecond() + 1;
            backup.awaitSecond(second);
        }
        tell("FLUSHALL");

        assertThat(restore(second).out()).contains("Restored 2 keys");
        assertThat(tellIn(2, "GET", "{1}before")).isEqualTo("2");
        assertThat(tellIn(1, "GET", "{1}during")).isEqualTo("1");
    }

    /** Such a key is at the source, at the target, or for a moment at both. */
    @Simulated
    void keysThatMoveOneByOneAreThere() throws IOException {
        tell("SET", "{1}stays", "a");
        tell("SET", "{1}moves", "b");
        String slot = tell("CLUSTER", "KEYSLOT", "{1}");
        tellNode(0, "CLUSTER", "SETSLOT", slot, "IMPORTING", cluster.node(1).id().hex());
        tell("CLUSTER", "SETSLOT", slot, "MIGRATING", cluster.node(0).id().hex());
        tell("MIGRATE", "127.0.0.1", cluster.node(0).port(), "{1}moves", 0, TIMEOUT_MS);
        long second;
        try (RunningBackup backup = RunningBackup.of(folder, Address.parse(cluster.node(0).address()))) {
            second = backup.latest();
        }
        tellNode(0, "CLUSTER", "SETSLOT", slot, "NODE", cluster.node(0).id().hex());
        // the source refuses the same command as long as it has a key and believes that the slot is its own
        await().until(() -> !cluster.node(1).view().isMine(Integer.parseInt(slot)));
        tellNode(0, "FLUSHALL");
        tell("FLUSHALL");
        await().until(() -> cluster.node(1).view().settled());

        assertThat(restore(second).out()).contains("Restored 2 keys");
        assertThat(tellNode(0, "GET", "{1}stays")).isEqualTo("a");
        assertThat(tellNode(0, "GET", "{1}moves")).isEqualTo("b");
    }

    /** Meanwhile the node tells its slots, but not yet the end of its log. */
    @Simulated
    void aSecondWaitsForAPrimaryThatLoadsItsFiles() throws IOException {
        cluster.close();
        cluster = EmbeddedCluster.start(2, "--appendonly", "yes", "--key-load-delay", "1000000", "--rdbcompression", "zstd");
        long second;
        try (RunningBackup backup = RunningBackup.of(folder, Address.parse(cluster.node(0).address()))) {
            for (int i = 0; i < 3; i++) {
                tell("SET", "{1}" + i, "value");
            }
            // only the keys of a snapshot are delayed
            tell("BGREWRITEAOF");
            backup.awaitSecond(backup.latest() + 2);
            cluster.node(1).stop();
            second = Instant.now().getEpochSecond() + 2;
            cluster.node(1).start();
            assertThat(Instant.now().getEpochSecond()).as("the end of the loading").isGreaterThan(second);
            backup.awaitSecond(second);
        }

        assertThat(restore(second, "--prefix", "old:").out()).contains("Restored 3 keys");
    }

    @Simulated
    void aSecondThatBeginsWhileTheNodesAnswerIsNotASecondLate() throws IOException {
        long second;
        try (RunningBackup backup = RunningBackup.of(folder, Address.parse(cluster.node(0).address()))) {
            second = backup.latest() + 1;
            // the backup asks a little before the second, and has its answers a little after it
            backup.setClockBack(Duration.ofMillis(100));
            Simulation.outside().delayMs(100);
            backup.awaitSecond(second);
            Simulation.outside().delayMs(0);
        }

        try (PointInTime point = PointInTime.of(folder, Instant.ofEpochSecond(second))) {
            assertThat(point.lateMs()).isLessThan(1000);
        }
    }

    /** The log of the new primary may end before a second that is written already. The nodes may forget that before the next backup. */
    @Simulated
    void aFailoverIsWrittenDownWithoutAFurtherSecond() throws IOException {
        cluster.close();
        cluster = EmbeddedCluster.startWithReplicas(2, 1);
        try (RunningBackup _ = RunningBackup.of(folder, Address.parse(cluster.node(0).address()))) {
            cluster.node(2).stop();
            cluster.node(0).stop();
            tellNode(3, "CLUSTER", "FAILOVER", "TAKEOVER");

            await().until(() -> !ContinuousBackup.journal(folder).around(Instant.now()).successions().isEmpty());
        }
    }

    @Simulated
    void secondsThatAreGivenUpAreReportedOnce() throws IOException {
        try (RunningBackup backup = RunningBackup.of(folder, Address.parse(cluster.node(0).address()))) {
            cluster.node(1).stop();
            Pause.ms(125_000);
            cluster.node(1).start();

            await().until(() -> backup.news().stream().anyMatch(line -> line.endsWith("every second can be restored again")));
            assertThat(backup.news()).filteredOn(line -> line.startsWith("The seconds from")).singleElement().asString()
                    .contains("on cannot be restored: for 120 s, a primary with keys of the slots 8192-16383 has not answered");
        }
    }

    /** What a power failure leaves: files with a name, but without content. The older data can be restored, and the backup continues. */
    @Simulated
    void damagedFilesHideNothingElse() throws IOException {
        tell("SET", "{1}key", "first");
        tell("ACL", "SETUSER", "ann", "on");
        long first;
        try (RunningBackup backup = RunningBackup.of(folder, Address.parse(cluster.node(0).address()))) {
            first = backup.latest() + 2;
            backup.awaitSecond(first);
            tell("ACL", "SETUSER", "ben", "on");
            await().until(() -> files("shared").size() == 2);
        }
        Files.write(files("shared").getLast(), new byte[0]);
        Files.write(folder.resolve("continuous.json"), new byte[0]);
        for (Path recording : files("recordings")) {
            Files.write(recording.resolve("appendonly.aof.manifest"), new byte[100]);
            Path other = Files.createDirectory(recording.resolveSibling("9" + recording.getFileName()));
            Files.copy(recording.resolve("appendonly.aof.1.base.rdb"), other.resolve("appendonly.aof.1.base.rdb"));
            Files.createFile(other.resolve("appendonly.aof.1.incr.aof"));
        }

        assertThat(restore(first, "--prefix", "a:").out()).contains("Restored 1 key");
        assertThat(tell("GET", "a:{1}key")).isEqualTo("first");
        long second;
        try (RunningBackup backup = RunningBackup.of(folder, Address.parse(cluster.node(0).address()))) {
            assertThat(backup.news()).anyMatch(line -> line.contains("appendonly.aof.1.incr.aof is damaged: it is empty"));
            tell("SET", "{1}key", "second");
            second = Instant.now().getEpochSecond() + 1;
            backup.awaitSecond(second);
        }
        assertThat(restore(second, "--match", "{1}key", "--prefix", "b:").out()).contains("Restored 1 key");
        assertThat(tell("GET", "b:{1}key")).isEqualTo("second");
        assertThat(restore(first, "--match", "{1}key", "--prefix", "c:").out()).contains("Restored 1 key");
        assertThat(tell("GET", "c:{1}key")).isEqualTo("first");
    }

    private List<Path> files(String name) throws IOException {
        try (Stream<Path> files = Files.list(folder.resolve(name))) {
            return files.sorted().toList();
        }
    }

    @Simulated
    void aClockThatIsSetBackStopsNothing() throws IOException {
        try (RunningBackup backup = RunningBackup.of(folder, Address.parse(cluster.node(0).address()))) {
            long before = backup.latest();
            backup.setClockBack(Duration.ofHours(1));
            await().until(() -> backup.latest() < before);
            assertThat(backup.news()).anyMatch(line -> line.startsWith("The clock of this machine was set back by 3"));
            backup.awaitSecond(backup.latest() + 1);
        }
    }

    @Simulated
    void aFolderThatCannotBeWrittenEndsTheBackupWithTheReason() throws IOException {
        try (RunningBackup _ = RunningBackup.of(folder, Address.parse(cluster.node(0).address()))) {
            assertThat(folder.resolve("recordings")).isDirectory();
        }
        Recording.deleteAll(folder.resolve("recordings"));
        Files.writeString(folder.resolve("recordings"), "in the way");

        Run run = Run.expecting(1, "backup", "--continuous", cluster.node(0).address(), folder.toString());

        assertThat(run.err()).contains("The cluster is not affected. The same command continues the backup");
        assertThat(tell("SET", "{1}key", "value")).isEqualTo("OK");
    }
}
