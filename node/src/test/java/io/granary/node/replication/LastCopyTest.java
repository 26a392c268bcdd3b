package io.granary.node.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.kit.InfoText;
import io.granary.node.simulation.Simulated;
import io.granary.node.trial.FolderCopy;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** Without cluster mode, a replica loses no write by itself, keeps its promotion, and serves no keys before it has some. */
@Tag("system")
class LastCopyTest {

    private final List<SimulatedServer> servers = new ArrayList<>();
    @TempDir
    private Path folder;
    private SimulatedServer primary;
    private SimulatedServer replica;

    @BeforeEach
    void start() throws IOException {
        primary = server("--repl-ping-replica-period", "1");
        primary.start();
        replica = replicaOf(primary);
        replica.start();
        write("1");
    }

    @AfterEach
    void stop() {
        servers.forEach(SimulatedServer::close);
    }

    private SimulatedServer server(String... directives) throws IOException {
        servers.add(new SimulatedServer(folder, Stream.concat(
                Stream.of("--appendonly", "no", "--save", "3600 1", "--repl-diskless-sync-delay", "0", "--enable-debug-command", "yes"),
                Stream.of(directives)).toList()));
        return servers.getLast();
    }

    private SimulatedServer replicaOf(SimulatedServer other) throws IOException {
        return server("--replicaof", "127.0.0.1 " + other.port());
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

    private void requireRefusal(String value) {
        await().untilAsserted(() -> assertThat(ask(replica, "PROBLEMS"))
                .contains("replica-link", "lacks writes", "REPLICAOF NO ONE", "REPLICAOF 127.0.0.1 " + primary.port()));
        Pause.ms(3000);
        awaitValue(replica, value);
    }

    private String followPrimary() {
        return ask(replica, "REPLICAOF 127.0.0.1 " + primary.port());
    }

    // ---- a primary that has lost writes ----

    @Simulated
    void aReplicaKeepsItsDataUntilAnOperatorRepeatsReplicaof() {
        replacePrimary();
        requireRefusal("1");
        replica.terminate();
        replica.start();
        requireRefusal("1");

        assertThat(followPrimary()).isEqualTo("OK");
        write("2");

        replacePrimary();
        requireRefusal("2");
    }

    @Simulated
    void aReplicaThatLoadsThroughAFileKeepsItsData() {
        replica.terminate();
        replacePrimary();
        for (int i = 0; i < 200; i++) {
            ask(primary, "SET other:" + i + " " + i);
        }
        replica.startWith("--repl-diskless-load", "disabled", "--loading-process-events-interval-bytes", "1024");
        requireRefusal("1");
    }

    @Simulated
    void aReplicaKeepsTheWritesAfterThePrimarysLastSave() {
        save(primary);
        write("2");
        primary.kill();
        primary.start();
        requireRefusal("2");
    }

    /** The primary's file and the replica have the same offset. */
    @Simulated
    void aReplicaKeepsTheWritesFromTheTimeWithoutABacklog() {
        save(primary);
        ask(primary, "CONFIG SET repl-backlog-ttl 1");
        replica.terminate();
        await().until(() -> info(primary, "repl_backlog_active").equals("0"));
        ask(primary, "INCR k");
        replica.start();
        awaitValue(replica, "2");

        primary.kill();
        primary.start();
        requireRefusal("2");
    }

    @Simulated
    void aReplicaofWhileTheLinkIsUpReleasesNothing() {
        assertThat(followPrimary()).startsWith("OK Already connected");
        replacePrimary();
        requireRefusal("1");
    }

    @Simulated
    void theReplicationResumesWhenThePrimaryHasItsFilesBack() {
        save(primary);
        primary.kill();
        FolderCopy files = primary.copyFolder();
        primary.eraseDisk();
        primary.start();
        requireRefusal("1");

        primary.kill();
        files.restore();
        primary.start();
        write("2");
    }

    @Simulated
    void aRefusingReplicaCostsThePrimaryFewSnapshots() {
        replacePrimary();
        Pause.ms(600_000);
        assertThat(Long.parseLong(info(primary, "sync_full"))).isBetween(1L, 8L);
    }

    // ---- a primary that has all writes ----

    @Simulated
    void lostPingsStopNoReplica() {
        save(primary);
        for (int i = 0; i < 2; i++) {
            Pause.ms(3000);
            primary.kill();
            primary.start();
            await().until(() -> info(primary, "sync_full").equals("1") && info(replica, "master_link_status").equals("up"));
        }
        write("2");
    }

    @Simulated
    void aReplicaReturnsAfterThePrimaryHasRestartedTwice() {
        replica.terminate();
        for (int i = 0; i < 2; i++) {
            ask(primary, "INCR k");
            primary.terminate();
            primary.start();
        }
        replica.start();
        awaitValue(replica, "3");
    }

    @Simulated
    void aChangedReplicationIdStopsNoReplica() {
        for (SimulatedServer node : List.of(primary, replica)) {
            String before = info(primary, "sync_full");
            ask(node, "DEBUG CHANGE-REPL-ID");
            ask(primary, "CLIENT KILL TYPE replica");
            await().until(() -> !info(primary, "sync_full").equals(before) && info(replica, "master_link_status").equals("up"));
        }
        write("2");
    }

    // ---- a promotion ----

    @Simulated
    void aPromotionSurvivesAPowerFailureUntilTheNextReplicaof() {
        save(replica);
        assertThat(ask(replica, "REPLICAOF NO ONE")).isEqualTo("OK");
        replica.losePower(ThreadLocalRandom.current());
        replica.start();
        assertThat(ask(replica, "INCR k")).endsWith("2");
        replica.terminate();
        replica.start();
        assertThat(ask(replica, "INCR k")).endsWith("3");
        assertThat(ask(replica, "CONFIG GET replicaof")).doesNotContain("127.0.0.1");

        followPrimary();
        write("4");
        save(replica);
        replica.losePower(ThreadLocalRandom.current());
        replica.start();
        write("5");
    }

    @Simulated
    void aPlannedFailoverSurvivesARestartOfTheNewPrimary() {
        await().until(() -> ask(primary, "FAILOVER").equals("OK"));
        await().until(() -> info(replica, "role").equals("master") && info(primary, "master_failover_state").equals("no-failover"));
        replica.terminate();
        replica.start();
        assertThat(ask(replica, "SET k 2")).isEqualTo("OK");
        awaitValue(primary, "2");
    }

    @Simulated
    void anotherPrimaryInTheConfigurationCountsAfterAPromotion() throws IOException {
        SimulatedServer other = replicaOf(primary);
        other.start();
        awaitValue(other, "1");
        ask(replica, "REPLICAOF NO ONE");
        replica.terminate();
        replica.startWith("--replicaof", "127.0.0.1 " + other.port());
        assertThat(info(replica, "role")).isEqualTo("slave");
        assertThat(replica.folder().resolve("dump.rdb.promoted")).doesNotExist();
    }

    // ---- the first sync ----

    @Simulated
    void aNewReplicaServesNoKeysBeforeItsFirstSync() throws IOException {
        primary.terminate();
        SimulatedServer configured = replicaOf(primary);
        configured.start();
        SimulatedServer commanded = server();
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
