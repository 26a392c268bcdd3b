package io.granary.node.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.kit.InfoText;
import io.granary.node.problem.Effect;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.Reported;
import io.granary.node.simulation.Simulated;
import io.granary.node.trial.FolderCopy;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** Without cluster mode, a replica destroys no acknowledged write by itself, keeps its promotion, and serves no keys before it has some. */
@Tag("system")
class LastCopyTest {

    private static final List<String> DURABLE = List.of("--appendonly", "yes", "--appendfsync", "always");
    private static final List<String> SAVING = List.of("--appendonly", "no", "--save", "3600 1");
    private static final List<String> CACHE = List.of("--appendonly", "no", "--save", "");
    /** Long enough for a commit notice of all writes. */
    private static final int NOTICE_MS = 4000;
    private static final int FILL_BYTES = 4 << 20;

    private final List<SimulatedServer> servers = new ArrayList<>();
    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path folder;
    @SuppressWarnings("NullAway.Init")
    private SimulatedServer primary;
    @SuppressWarnings("NullAway.Init")
    private SimulatedServer replica;

    private void start(List<String> files) throws IOException {
        primary = server(files, "--repl-ping-replica-period", "1");
        primary.start();
        replica = replicaOf(primary, files);
        replica.start();
        write("1");
        awaitBaseFile();
    }

    /** Until then, the files of the replica have the data from before its full sync. */
    private void awaitBaseFile() {
        await().until(() -> info(replica, "aof_rewrite_scheduled").equals("0") && info(replica, "aof_rewrite_in_progress").equals("0"));
    }

    @AfterEach
    void stop() {
        servers.forEach(SimulatedServer::close);
    }

    private SimulatedServer server(List<String> files, String... directives) throws IOException {
        servers.add(new SimulatedServer(folder, Stream.of(
                files, List.of("--repl-diskless-sync-delay", "0", "--enable-debug-command", "yes"), List.of(directives))
                .flatMap(List::stream).toList()));
        return servers.getLast();
    }

    private SimulatedServer replicaOf(SimulatedServer other, List<String> files) throws IOException {
        return server(files, "--replicaof", "127.0.0.1 " + other.port());
    }

    private static String ask(SimulatedServer server, String command) {
        try (Connection client = Connection.raw(server.port())) {
            return client.cli(command.split(" "));
        }
    }

    private static String info(SimulatedServer server, String field) {
        try (Connection client = Connection.raw(server.port())) {
            return InfoText.of(client, "everything").text(field);
        }
    }

    private void write(String value) {
        assertThat(ask(primary, "SET k " + value)).isEqualTo("OK");
        awaitValue(replica, value);
    }

    private static void awaitValue(SimulatedServer server, String value) {
        await().untilAsserted(() -> assertThat(ask(server, "GET k")).isEqualTo('"' + value + '"'));
    }

    private static void save(SimulatedServer server) {
        await().until(() -> ask(server, "SAVE").equals("OK"));
    }

    private void replacePrimary() {
        primary.kill();
        primary.eraseDisk();
        primary.start();
    }

    private String follow(SimulatedServer other) {
        return ask(replica, "REPLICAOF 127.0.0.1 " + other.port());
    }

    private List<Path> filesSetAside() throws IOException {
        try (Stream<Path> files = Files.list(replica.folder())) {
            return files.filter(file -> file.toString().contains(".set-aside-")).sorted().toList();
        }
    }

    /** Requires that the replica follows its primary, and has a file with each of these values. */
    private void requireSetAside(String... values) throws IOException {
        write("later");
        List<String> found = new ArrayList<>();
        for (Path file : filesSetAside()) {
            assertThat(Reported.await(() -> Reported.by(replica.port()), ProblemCode.DATA_SET_ASIDE, Effect.AT_RISK).cause())
                    .contains(file.toString());
            SimulatedServer reader = server(DURABLE);
            Files.copy(file, reader.folder().resolve("dump.rdb"));
            reader.start();
            found.add(ask(reader, "GET k").replace("\"", ""));
        }
        assertThat(found).containsExactly(values);
    }

    private void requireNothingSetAside() throws IOException {
        requireSetAside();
        assertThat(Reported.by(replica.port())).isEmpty();
    }

    // ---- a primary that has lost acknowledged writes ----

    @Simulated
    void aReplicaSetsItsDataAsideForEachEmptyPrimary() throws IOException {
        start(DURABLE);
        replacePrimary();
        write("2");
        replacePrimary();
        requireSetAside("1", "2");

        awaitBaseFile();
        replica.losePower(ThreadLocalRandom.current());
        replica.start();
        requireSetAside("1", "2");

        for (Path file : filesSetAside()) {
            Files.delete(file);
        }
        await().until(() -> Reported.by(replica.port()).isEmpty());
    }

    @Simulated
    void theOldestTheLargestAndTheNewestFileStay() throws IOException {
        start(DURABLE);
        for (int i = 2; i <= 5; i++) {
            replacePrimary();
            if (i == 3) {
                fill();
            }
            write(Integer.toString(i));
        }
        awaitBaseFile();
        Path copy = Files.writeString(replica.folder().resolve("dump.rdb.set-aside-1.copy"), "of an operator");
        replica.terminate();
        replacePrimary();
        replica.start();
        write("6");

        assertThat(copy).exists();
        Files.delete(copy);
        requireSetAside("1", "3", "5");
        assertThat(Files.readAllLines(replica.folder().resolve("log")))
                .filteredOn(line -> line.contains("Deleted") && line.contains(".set-aside-")).hasSize(2);
    }

    /** Gives the primary values that no file compresses. */
    private void fill() {
        Random random = new Random(1);
        byte[] bytes = new byte[FILL_BYTES / 64 * 3 / 4];
        for (int i = 0; i < 64; i++) {
            random.nextBytes(bytes);
            assertThat(ask(primary, "SET fill:" + i + " " + Base64.getEncoder().encodeToString(bytes))).isEqualTo("OK");
        }
    }

    /** Leaves the replica so many times the size of its data as free space, and replaces its primary. The link stays down. */
    private void replacePrimaryOfCrowdedReplica(double free) throws IOException {
        start(DURABLE);
        fill();
        write("2");
        replica.disk().capacity(replica.folder(), (long) ((1 + free) * FILL_BYTES));
        ask(replica, "CONFIG SET masteruser nobody masterauth wrong");
        replacePrimary();
    }

    private void allowLink() {
        try (Connection client = Connection.raw(replica.port())) {
            assertThat(client.cli("CONFIG", "SET", "masteruser", "", "masterauth", "")).isEqualTo("OK");
        }
    }

    @Simulated
    void anEmptyPrimaryNeedsNoSpace() throws IOException {
        replacePrimaryOfCrowdedReplica(1.7);
        allowLink();
        requireSetAside("2");
    }

    @Simulated
    void aReceivedFileNeedsItsSpaceOnce() throws IOException {
        replacePrimaryOfCrowdedReplica(2.7);
        fill();
        ask(replica, "CONFIG SET repl-diskless-load disabled");
        allowLink();
        requireSetAside("2");
    }

    @Simulated
    void aReplicaWithoutSpaceForBothSnapshotsAsksForNoFurtherOne() throws IOException {
        replacePrimaryOfCrowdedReplica(1.7);
        fill();
        ask(replica, "CONFIG SET repl-diskless-load disabled");
        allowLink();
        Pause.ms(60_000);
        assertThat(info(primary, "sync_full")).isEqualTo("1");
        awaitValue(replica, "2");
    }

    @Simulated
    void aReplicaThatLoadsThroughAFileSetsItsDataAside() throws IOException {
        start(DURABLE);
        replica.terminate();
        replacePrimary();
        for (int i = 0; i < 200; i++) {
            ask(primary, "SET other:" + i + " " + i);
        }
        replica.startWith("--repl-diskless-load", "disabled", "--loading-process-events-interval-bytes", "1024");
        requireSetAside("1");
    }

    @Simulated
    void aCommitNoticeProvesARollbackAlsoAfterARestartOfTheReplica() throws IOException {
        start(DURABLE);
        Pause.ms(NOTICE_MS);
        FolderCopy older = primary.copyFolder();
        write("2");
        Pause.ms(NOTICE_MS);
        primary.kill();
        replica.kill();
        older.restore();
        primary.start();
        replica.start();
        requireSetAside("2");
    }

    @Simulated
    void aReplicaKeepsTheWritesAfterThePrimarysLastSave() throws IOException {
        start(SAVING);
        save(primary);
        write("2");
        primary.kill();
        primary.start();
        requireSetAside("2");
    }

    /** The primary acknowledges a write without its disk, loses it, and restarts with {@code appendfsync always}. */
    private void loseWriteAfter(String setting, boolean restartsReplica) throws IOException {
        start(DURABLE);
        Pause.ms(NOTICE_MS);
        FolderCopy synced = primary.copyFolder();
        assertThat(ask(primary, "CONFIG SET " + setting)).isEqualTo("OK");
        write("2");
        primary.kill();
        if (restartsReplica) {
            replica.terminate();
            replica.start();
        }
        synced.restore();
        primary.start();
        requireSetAside("2");
    }

    @Simulated
    void appendfsyncNoRevokesTheCommitNotices() throws IOException {
        loseWriteAfter("appendfsync no", false);
    }

    @Simulated
    void appendonlyNoRevokesTheCommitNoticesAlsoAfterARestartOfTheReplica() throws IOException {
        loseWriteAfter("appendonly no", true);
    }

    @Simulated
    void aRestartWithAppendfsyncNoRevokesTheCommitNotices() throws IOException {
        start(DURABLE);
        Pause.ms(NOTICE_MS);
        primary.terminate();
        FolderCopy synced = primary.copyFolder();
        primary.startWith("--appendfsync", "no");
        write("2");
        primary.kill();
        synced.restore();
        primary.startWith("--appendfsync", "always");
        requireSetAside("2");
    }

    /** The commit notices of the former primary say nothing about the writes of this one. */
    @Simulated
    void aReplicaKeepsTheWritesOfAPromotedPrimaryWithoutAnAppendOnlyFile() throws IOException {
        start(DURABLE);
        SimulatedServer successor = replicaOf(primary, SAVING);
        successor.start();
        awaitValue(successor, "1");
        Pause.ms(NOTICE_MS);
        primary.kill();
        primary = successor;
        ask(primary, "REPLICAOF NO ONE");
        follow(primary);
        write("2");
        save(primary);
        write("3");
        primary.kill();
        primary.start();
        requireSetAside("3");
    }

    @Simulated
    void aReplicaofWhileTheLinkIsUpReleasesNothing() throws IOException {
        start(DURABLE);
        assertThat(follow(primary)).isEqualTo("OK Already connected to specified master");
        replacePrimary();
        requireSetAside("1");
    }

    private void blockSync() throws IOException {
        start(DURABLE);
        primary.kill();
        primary.eraseDisk();
        replica.fullDisk(true);
        primary.start();
        await().untilAsserted(() -> assertThat(ask(replica, "PROBLEMS"))
                .contains("replica-link", "cannot set its data aside", "REPLICAOF NO ONE"));
        Pause.ms(60_000);
        awaitValue(replica, "1");
        assertThat(info(primary, "sync_full")).isEqualTo("1");
    }

    @Simulated
    void aReplicaWithAFullDiskKeepsItsDataUntilItHasSpace() throws IOException {
        blockSync();
        replica.fullDisk(false);
        Pause.ms(60_000);
        requireSetAside("1");
    }

    @Simulated
    void aReplicaWithAFullDiskDiscardsItsDataAfterReplicaof() throws IOException {
        blockSync();
        assertThat(follow(primary)).isEqualTo("OK Already connected to specified master");
        await().until(() -> ask(replica, "DBSIZE").endsWith(" 0"));
        assertThat(filesSetAside()).isEmpty();
    }

    @Simulated
    void aCacheFollowsItsEmptyPrimary() throws IOException {
        start(CACHE);
        replacePrimary();
        requireNothingSetAside();
    }

    @Simulated
    void replicaofDiscardsTheDataOfOneSync() throws IOException {
        start(DURABLE);
        primary = server(DURABLE);
        primary.start();
        follow(primary);
        requireNothingSetAside();

        replacePrimary();
        await().until(() -> ask(replica, "DBSIZE").endsWith(" 0"));
        requireSetAside("later");
    }

    @Simulated
    void aRestartBetweenReplicaofAndItsSyncStopsNoReplica() throws IOException {
        start(DURABLE);
        primary = server(DURABLE);
        follow(primary);
        replica.terminate();
        primary.start();
        replica.startWith("--replicaof", "127.0.0.1 " + primary.port());
        requireSetAside("1");
    }

    // ---- a primary that has all acknowledged writes ----

    @Simulated
    void aWriteThatACrashHasInterruptedNeedsNoOperator() throws IOException {
        start(DURABLE);
        ask(primary, "CONFIG SET appendfsync no");
        ask(primary, "CONFIG SET appendfsync always");
        Pause.ms(NOTICE_MS);
        for (int i = 0; i < 3; i++) {
            primary.disk().hang(true);
            try (Connection client = Connection.raw(primary.port())) {
                client.request("SET", "k", "unacknowledged");
                awaitValue(replica, "unacknowledged");
                Pause.ms((long) i * NOTICE_MS);
                primary.losePower(ThreadLocalRandom.current());
            }
            if (i == 1) {
                replica.kill();
                replica.start();
            }
            primary.start();
            awaitValue(replica, "1");
        }
        requireNothingSetAside();
    }

    @Simulated
    void lostPingsAreNoWrites() throws IOException {
        start(SAVING);
        save(primary);
        for (int i = 0; i < 2; i++) {
            Pause.ms(3000);
            primary.kill();
            primary.start();
            await().until(() -> info(primary, "sync_full").equals("1") && info(replica, "master_link_status").equals("up"));
        }
        requireNothingSetAside();
    }

    @Simulated
    void aReplicaReturnsAfterThePrimaryHasRestartedTwice() throws IOException {
        start(SAVING);
        replica.terminate();
        for (int i = 0; i < 2; i++) {
            ask(primary, "INCR k");
            primary.terminate();
            primary.start();
        }
        replica.start();
        requireNothingSetAside();
    }

    /** A replica that cannot apply the stream changes its replication ID in the same way. */
    @Simulated
    void aReplicaThatHasLeftTheHistoryStillKnowsItAfterARestart() throws IOException {
        start(SAVING);
        primary.terminate();
        ask(replica, "DEBUG CHANGE-REPL-ID");
        replica.terminate();
        primary.start();
        replica.start();
        requireNothingSetAside();
        assertThat(info(primary, "sync_full")).isEqualTo("1");
    }

    /** Nothing shows that the new history continues the old one, as after a restart of Redis from its append-only file. */
    @Simulated
    void aFreedBacklogStopsNoReplica() throws IOException {
        start(SAVING);
        ask(primary, "CONFIG SET repl-backlog-ttl 1");
        replica.terminate();
        await().until(() -> info(primary, "repl_backlog_active").equals("0"));
        primary.terminate();
        primary.start();
        replica.start();
        requireSetAside("1");
    }

    // ---- a promotion ----

    @Simulated
    void aPromotionSurvivesAPowerFailureUntilTheNextReplicaof() throws IOException {
        start(DURABLE);
        assertThat(ask(replica, "REPLICAOF NO ONE")).isEqualTo("OK");
        replica.losePower(ThreadLocalRandom.current());
        replica.start();
        assertThat(ask(replica, "INCR k")).endsWith("2");
        replica.terminate();
        replica.start();
        assertThat(ask(replica, "INCR k")).endsWith("3");
        assertThat(ask(replica, "CONFIG GET replicaof")).doesNotContain("127.0.0.1");

        follow(primary);
        write("4");
        replica.losePower(ThreadLocalRandom.current());
        replica.start();
        write("5");
    }

    @Simulated
    void aPlannedFailoverSurvivesARestartOfTheNewPrimary() throws IOException {
        start(DURABLE);
        await().until(() -> ask(primary, "FAILOVER").equals("OK"));
        await().until(() -> info(replica, "role").equals("master") && info(primary, "master_failover_state").equals("no-failover"));
        replica.terminate();
        replica.start();
        assertThat(ask(replica, "SET k 2")).isEqualTo("OK");
        awaitValue(primary, "2");
    }

    @Simulated
    void anotherPrimaryInTheConfigurationCountsAfterAPromotion() throws IOException {
        start(SAVING);
        ask(replica, "REPLICAOF NO ONE");
        replica.terminate();
        replica.startWith("--replicaof", "127.0.0.1 " + server(SAVING).port());
        assertThat(info(replica, "role")).isEqualTo("slave");
        assertThat(replica.folder().resolve("dump.rdb.promoted")).doesNotExist();
    }

    // ---- the first sync ----

    @Simulated
    void aNewReplicaServesNoKeysBeforeItsFirstSync() throws IOException {
        start(DURABLE);
        primary.terminate();
        SimulatedServer configured = replicaOf(primary, DURABLE);
        configured.start();
        SimulatedServer commanded = server(DURABLE);
        commanded.start();
        ask(commanded, "REPLICAOF 127.0.0.1 " + primary.port());
        replica.terminate();
        replica.start();

        assertThat(ask(replica, "GET k")).isEqualTo("\"1\"");
        for (SimulatedServer node : List.of(configured, commanded)) {
            assertThat(ask(node, "GET k")).contains("MASTERDOWN");
            assertThat(ask(node, "EVAL return(redis.call('GET','k')) 0")).contains("MASTERDOWN");
            assertThat(ask(node, "PING")).isEqualTo("PONG");
        }
        ask(commanded, "REPLICAOF NO ONE");
        assertThat(ask(commanded, "GET k")).isEqualTo("(nil)");
        primary.start();
        awaitValue(configured, "1");
    }
}
