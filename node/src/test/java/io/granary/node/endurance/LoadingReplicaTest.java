package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.kit.OneRequest;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.JvmNode;
import io.granary.resp.CliText;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

/** A replica that has deleted its data to load a file has one complete copy, the file, and claims it. */
@Tag("system")
class LoadingReplicaTest {

    private static final int KEYS = 20;
    private static final String LOADS = "Loading DB in memory";

    private DurableCluster cluster;
    private JvmNode primary;
    private JvmNode replica;
    private int valueBytes = 100;

    /** With these directives, a snapshot of over 1 KB goes through a file, and its load outlasts the restart of a node. */
    static String[] throughAFile(String... further) {
        return Stream.concat(Stream.of("--repl-diskless-load", "disabled", "--loading-process-events-interval-bytes", "1024",
                "--key-load-delay", "50000"), Stream.of(further)).toArray(String[]::new);
    }

    static void forceFullSync(JvmNode primary) {
        assertThat(primary.accepts("DEBUG", "CHANGE-REPL-ID")).isTrue();
        assertThat(primary.ask("CLIENT", "KILL", "TYPE", "replica")).isEqualTo("1");
    }

    /** Returns when a new replica begins to load its first snapshot. */
    private void beginFirstLoad(String... directives) {
        cluster = new DurableCluster(1000, throughAFile(directives));
        primary = cluster.p1;
        cluster.awaitWhole();
        for (int i = 0; i < KEYS; i++) {
            String key = "{b}" + i;
            cluster.await("P1 takes a write", () -> primary.accepts("SET", key, "x".repeat(valueBytes)));
        }
        replica = cluster.newReplica("R1", primary);
        Simulation.awaitLogged(LOADS, 0);
    }

    /** Returns when a replica that has confirmed all writes begins to load a snapshot. */
    private void beginSecondLoad(String... directives) {
        beginFirstLoad(directives);
        cluster.awaitCountedReplicas();
        int index = Simulation.lines().size();
        forceFullSync(primary);
        Simulation.awaitLogged(LOADS, index);
    }

    private void requireAllKeys() {
        cluster.awaitWhole();
        assertThat(List.of(primary.ask("DBSIZE"), replica.ask("DBSIZE"))).containsOnly(Integer.toString(KEYS));
        DurableCluster.requireNoLoggedFault();
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Simulated
    void itReplacesAPrimaryThatReturnsEmpty() {
        beginSecondLoad("--appendonly", "no");
        primary.kill();
        primary.start();

        requireAllKeys();
        assertThat(replica.folder()).isDirectoryNotContaining("glob:**.rdb");
    }

    @Simulated
    void itDoesNotLeadIfTheLoadFailsAfterItsElection() throws IOException {
        valueBytes = 20_000;
        beginSecondLoad("--appendonly", "no", "--rdbcompression", "no", "--key-load-delay", "300000");
        primary.kill();
        primary.start();
        Simulation.awaitLogged("becomes a primary when it has loaded", 0);

        emptyTheReceivedFile();

        Simulation.awaitLogged("elected with a snapshot that it could not load", 0);
        assertThat(replica.view().myself().isPrimary()).isFalse();
    }

    @Simulated
    void itDoesNotLeadIfTheLoadFailsBeforeTheVotesArrive() {
        valueBytes = 20_000;
        beginFirstLoad("--appendonly", "no", "--rdbcompression", "no", "--key-load-delay", "300000",
                "--cluster-promise", "off", "--cluster-replica-validity-factor", "0");
        cluster.p2.pauseWhile(() -> {
            primary.kill();
            assertThatNoException().isThrownBy(this::emptyTheReceivedFile);
            cluster.await("the load has failed", () -> replica.ask("INFO", "persistence").contains("\nloading:0"));
        });

        Simulation.awaitLogged("Failover election won", 0);
        Pause.ms(1000);
        assertThat(replica.view().myself().isPrimary()).isFalse();
        Simulation.awaitLogged("elected with a snapshot that it could not load", 0);
    }

    @Simulated
    void aLoadWithoutMemoryKeepsItsClaimAndWaits() {
        valueBytes = 50_000;
        beginSecondLoad("--appendonly", "no", "--rdbcompression", "no");
        assertThat(replica.accepts("CONFIG", "SET", "memory-limit", "256kb")).isTrue();
        awaitProblem("cannot finish loading");
        primary.kill();
        primary.start();
        Simulation.awaitLogged("becomes a primary when it has loaded", 0);

        assertThat(replica.accepts("CONFIG", "SET", "memory-limit", "0")).isTrue();
        requireAllKeys();
    }

    @Simulated
    void itWarnsBeforeASyncFindsNoRoom() {
        valueBytes = 250_000;
        beginFirstLoad("--appendonly", "no", "--repl-diskless-load", "auto");
        cluster.awaitCountedReplicas();
        assertThat(replica.accepts("CONFIG", "SET", "memory-limit", "9mb")).isTrue();
        replica.disk().full(true);
        awaitProblem("its disk has no space");

        replica.disk().full(false);
        cluster.await("the warning ends", () -> !problems().contains("sync-no-room"));
    }

    private void awaitProblem(String text) {
        cluster.await("R1 says: " + text, () -> problems().contains(text));
    }

    private String problems() {
        return CliText.of(OneRequest.reply(replica.port(), "PROBLEMS"));
    }

    private void emptyTheReceivedFile() throws IOException {
        Files.write(replica.folder().resolve("temp-sync-" + ProcessHandle.current().pid() + ".rdb"), new byte[0]);
    }

    /** The primary has written its keys without a replication log. */
    @Simulated
    void itAlsoClaimsItsFirstCopy() {
        beginFirstLoad("--appendonly", "no");
        primary.kill();
        primary.start();

        requireAllKeys();
    }

    @Simulated
    void ordersToTakeOverWait() {
        beginSecondLoad();

        assertThat(replica.ask("CLUSTER", "FAILOVER", "FORCE")).startsWith("LOADING");
        assertThat(replica.ask("CLUSTER", "FAILOVER", "TAKEOVER")).startsWith("LOADING");
        requireAllKeys();
    }

    @Simulated
    void itEndsTheLoadBeforeItFollowsAnotherPrimary() {
        beginFirstLoad();
        JvmNode successor = cluster.newReplica("R2", primary);
        cluster.awaitCountedReplicas();
        int index = Simulation.lines().size();
        replica.loseData();
        replica.start();
        Simulation.awaitLogged(LOADS, index);

        assertThat(successor.accepts("CLUSTER", "FAILOVER")).isTrue();

        cluster.await("R2 leads", () -> successor.view().isMine(DurableCluster.SLOT));
        requireAllKeys();
        assertThat(successor.ask("INFO", "stats")).contains("sync_full:0");
    }

    @Simulated
    void aRestartFindsTheFileAsTheBaseOfTheAppendOnlyFile() {
        restartDuringTheLoad();
    }

    @Simulated
    void aRestartFindsTheFileAsTheSnapshot() {
        restartDuringTheLoad("--appendonly", "no", "--save", "3600 1");
    }

    private void restartDuringTheLoad(String... directives) {
        beginFirstLoad(directives);
        Pause.ms(500);
        assertThat(replica.ask("PING")).startsWith("LOADING");
        replica.kill(true);
        primary.loseData();
        cluster.startAllBut(List.of());

        requireAllKeys();
    }

    @Simulated
    void aFileThatCannotBeRenamedIsLoadedAllTheSame() throws IOException {
        beginFirstLoad("--appendonly", "no");
        cluster.awaitCountedReplicas();
        Files.createDirectories(replica.folder().resolve("dump.rdb/in-the-way"));
        forceFullSync(primary);
        Simulation.awaitLogged("The snapshot cannot be kept", 0);

        requireAllKeys();
    }

    @Simulated
    void aFullDiskLeavesTheOldData() {
        beginFirstLoad("--appendonly", "no");
        cluster.awaitCountedReplicas();
        replica.disk().full(true);
        forceFullSync(primary);
        Simulation.awaitLogged("No space left on device; the data stay as they are", 0);

        assertThat(replica.ask("DBSIZE")).isEqualTo(Integer.toString(KEYS));
        replica.disk().full(false);
        requireAllKeys();
    }
}
