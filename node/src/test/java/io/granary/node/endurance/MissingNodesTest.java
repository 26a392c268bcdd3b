package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.FolderCopy;
import io.granary.node.trial.JvmNode;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

/**
 * A shard waits for a missing node only if serving could lose an acknowledged write. No operator removes a dead node. P1 has the slot of
 * the tag {b}, and R1 is its replica.
 */
@Tag("system")
class MissingNodesTest {

    private static final int NODE_TIMEOUT_MS = 2000;
    private static final String KEY = "{b}key";

    private DurableCluster cluster;
    private JvmNode p1;
    private JvmNode r1;

    private void start(String... directives) {
        cluster = new DurableCluster(NODE_TIMEOUT_MS,
                Stream.concat(Stream.of("--cluster-shared", ""), Stream.of(directives)).toArray(String[]::new));
        p1 = cluster.p1;
        r1 = cluster.newReplica("R1", p1);
        cluster.awaitCountedReplicas();
        write(p1, "old");
    }

    @AfterEach
    void stop() {
        cluster.close();
        DurableCluster.requireNoLoggedFault();
    }

    @Simulated
    void aPrimaryWithIntactFilesServesWithoutItsOnlyReplica() {
        start();
        cutThePower();
        cluster.startAllBut(List.of(r1));

        awaitValue(p1, "old");
        write(p1, "new");
    }

    @Simulated
    void aReplicaWithIntactFilesReplacesItsMissingPrimary() {
        start();
        cutThePower();
        cluster.startAllBut(List.of(p1));

        awaitValue(r1, "old");
        write(r1, "new");
    }

    @Simulated
    void aReplicaConfirmsNothingThatTheFilesOfItsShutdownLack() throws IOException, InterruptedException {
        start("--appendonly", "no", "--save", "3600 1");
        // P1 cannot exclude R1
        assertThat(p1.accepts("CONFIG", "SET", "min-replicas-to-write", "1")).isTrue();
        KeyWriters writers = new KeyWriters(cluster);
        writers.steady();
        r1.disk().syncMs(50);
        int seen = Simulation.lines().size();
        Thread shutdown = Thread.startVirtualThread(r1::terminate);
        Simulation.awaitLogged("DB saved on disk", seen);
        p1.kill(true);
        shutdown.join();
        r1.start();

        awaitValue(r1, "old");
        writers.check();
    }

    /** The replica applies the stream of its primary until its process ends. */
    @Simulated
    void aReplicaThatIsShutDownUnderLoadStaysIntact() throws InterruptedException {
        start("--appendfsync", "everysec");
        // P1 cannot exclude R1
        assertThat(p1.accepts("CONFIG", "SET", "min-replicas-to-write", "1")).isTrue();
        r1.disk().syncMs(50);
        int seen = Simulation.lines().size();
        Thread shutdown = Thread.startVirtualThread(r1::terminate);
        Simulation.awaitLogged("Calling fsync() on the AOF file", seen);
        for (int i = 0; i < 20; i++) {
            Thread.startVirtualThread(() -> p1.ask("INCR", "{b}unconfirmed"));
            Pause.ms(10);
        }
        shutdown.join();
        p1.kill(true);
        r1.start();

        awaitValue(r1, "old");
    }

    @Simulated
    void aVoterWhoseUnsyncedSaveWasTornElectsASuccessor() throws IOException {
        start();
        tearNodesFile(cluster.p2);
        p1.kill(true);
        cluster.p2.start();

        awaitValue(r1, "old");
    }

    @Simulated
    void aVoterWhoseCopyMayLackAVoteNeedsAMajorityWithoutItself() throws IOException {
        start();
        tearNodesFile(cluster.p2);
        Files.createFile(cluster.p2.folder().resolve("nodes.conf.bak.tmp"));
        p1.kill(true);
        cluster.p2.start();

        assertNoService(r1);
    }

    private static void tearNodesFile(JvmNode node) throws IOException {
        Pause.ms(NODE_TIMEOUT_MS);
        node.kill(true);
        Files.writeString(node.folder().resolve("nodes.conf"), "");
    }

    @Simulated
    void aCrashedPrimaryWithoutSyncedFilesWaitsForItsInSyncReplica() {
        start("--appendfsync", "everysec");
        Pause.ms(2000);
        cutThePower();
        cluster.startAllBut(List.of(r1));

        assertNoService(p1);
        r1.start();
        awaitValue("old");
    }

    @Simulated
    void aReplacedReplicaBlocksNoRestart() {
        start("--appendonly", "no", "--save", "");
        r1.kill(true);
        write(p1, "alone");
        addInSyncReplica();
        cutThePower();
        cluster.startAllBut(List.of(r1));

        cluster.await("the shard takes a write", () -> cluster.running().stream().anyMatch(node -> node.accepts("SET", KEY, "new")));
    }

    @Simulated
    void anExcludedReplicaBlocksNoRestartOfNodesThatHaveItsWrites() {
        start("--appendfsync", "everysec");
        addInSyncReplica();
        r1.terminate();
        write(p1, "new");
        Pause.ms(2 * NODE_TIMEOUT_MS);
        cutThePower();
        cluster.startAllBut(List.of(r1));

        awaitValue("new");
    }

    /** Each change of the set, and each new primary, raises the floor above the snapshots. */
    @Simulated
    void anExcludedReplicaBlocksNoRestartAfterLaterRecords() {
        start("--appendonly", "no", "--save", "");
        JvmNode successor = addInSyncReplica();
        r1.terminate();
        write(p1, "new");
        Pause.ms(2 * NODE_TIMEOUT_MS);
        assertThat(p1.accepts("SAVE")).isTrue();
        assertThat(successor.accepts("CLUSTER", "FAILOVER")).isTrue();
        write(successor, "unsaved");
        Pause.ms(NODE_TIMEOUT_MS);
        cutThePower();
        cluster.startAllBut(List.of(r1));

        awaitValue("new");
    }

    @Simulated
    void aReplicaThatWasExcludedAgainIsAwaitedForItsLaterWrites() {
        start("--appendonly", "no", "--save", "");
        r1.terminate();
        write(p1, "alone");
        assertThat(p1.accepts("SAVE")).isTrue();
        r1.start();
        cluster.awaitCountedReplicas();
        write(p1, "new");
        assertThat(r1.accepts("SAVE")).isTrue();
        r1.kill(true);
        cluster.await("P1 writes alone", p1::writesAlone);
        p1.kill(true);
        p1.start();

        assertNoService(p1);
        r1.start();
        awaitValue("new");
    }

    @Simulated
    void aPrimaryThatHasLostItsDataWaitsForItsExcludedReplica() {
        start();
        r1.kill(true);
        cluster.await("P1 writes alone", p1::writesAlone);
        p1.loseData();
        p1.start();

        assertNoService(p1);
    }

    @Simulated
    void aShardFailsOverAfterItsOldReplicaWasSwitchedOff() {
        start();
        JvmNode successor = addInSyncReplica();
        r1.terminate();
        write(p1, "new");
        p1.kill(true);

        awaitValue(successor, "new");
        write(successor, "alone");
    }

    @Simulated
    void minReplicasToWriteKeepsTwoCopies() {
        start();
        JvmNode successor = addInSyncReplica();
        assertThat(successor.accepts("CONFIG", "SET", "min-replicas-to-write", "1")).isTrue();
        r1.terminate();
        p1.kill(true);
        cluster.await("the successor leads", () -> successor.view().isMine(DurableCluster.SLOT));
        Pause.ms(4 * NODE_TIMEOUT_MS);
        assertThat(successor.ask("SET", KEY, "alone")).doesNotStartWith("OK");

        r1.start();
        write(successor, "new");
    }

    // ---- a data directory that is an older copy ----

    @Simulated
    void aReplicaKeepsTheWritesThatItsRolledBackPrimaryLacks() throws IOException {
        start();
        serveFromAnOlderCopy(() -> { });
        assertKeepsItsWrites(r1);

        addInSyncReplica();
        p1.kill(true);
        p1.start();
        assertKeepsItsWrites(r1);

        assertThat(r1.accepts("CLUSTER", "FAILOVER", "TAKEOVER")).isTrue();
        cluster.awaitWhole();
        cluster.awaitEqualReplicas();
        awaitValue(r1, "new");
    }

    @Simulated
    void aReplicaProvesARollbackFromARewrittenFile() throws IOException {
        start();
        serveFromAnOlderCopy(() -> {
            assertThat(r1.ask("BGREWRITEAOF")).contains("started");
            cluster.await("the rewrite ends", () -> r1.ask("INFO", "persistence").contains("aof_rewrite_in_progress:0"));
        });
        assertKeepsItsWrites(r1);
    }

    @Simulated
    void aChangedReplicationIdHidesNoRollback() throws IOException {
        start();
        assertThat(p1.accepts("DEBUG", "CHANGE-REPL-ID")).isTrue();
        serveFromAnOlderCopy(() -> { });
        assertKeepsItsWrites(r1);
    }

    /** The replica stays connected, and gets the later writes under the old ID. */
    @Simulated
    void aChangedReplicationIdIsNoRollback() {
        start();
        assertThat(p1.accepts("DEBUG", "CHANGE-REPL-ID")).isTrue();
        writeAndSettle();
        cutThePower();
        cluster.startAllBut(List.of(r1));
        awaitValue(p1, "new");
        r1.start();

        cluster.awaitWhole();
        cluster.awaitEqualReplicas();
    }

    private void serveFromAnOlderCopy(Runnable beforeThePowerCut) {
        FolderCopy older = copyWhileRunning(p1);
        writeAndSettle();
        beforeThePowerCut.run();
        cutThePower();
        older.restore();
        cluster.startAllBut(List.of(r1));
        awaitValue(p1, "old");
        write(p1, "forked");
        r1.start();
    }

    @Simulated
    void aFormerPrimaryKeepsTheWritesThatItsRolledBackSuccessorLacks() throws IOException {
        start();
        FolderCopy older = copyWhileRunning(r1);
        writeAndSettle();
        cutThePower();
        older.restore();
        cluster.startAllBut(List.of(p1));
        awaitValue(r1, "old");
        p1.start();

        assertKeepsItsWrites(p1);
    }

    /** The primary sends a write before its own fsync, so a replica that is ahead proves nothing by itself. */
    @Simulated
    void aReplicaGivesUpAWriteThatWasNeverAcknowledged() {
        start();
        p1.disk().hang(true);
        Thread.startVirtualThread(() -> p1.ask("SET", "{b}unconfirmed", "yes"));
        Pause.ms(1500);
        assertThat(r1.ask("DBSIZE")).isEqualTo("2");
        cutThePower();
        p1.disk().recover();
        cluster.startAllBut(List.of(r1));
        awaitValue(p1, "old");
        r1.start();

        cluster.awaitWhole();
        cluster.awaitEqualReplicas();
    }

    /** A lagging replica takes the next replication ID at its own offset, so it does not know where the previous history has ended. */
    @Simulated
    void aFormerPrimaryRejoinsAReplicaThatLaggedAtTheFailover() {
        start();
        JvmNode lagging = addInSyncReplica();
        lagging.kill(false);
        writeAndSettle();
        p1.kill(false);
        awaitValue(r1, "new");
        lagging.start();
        cluster.await("R1b is in the set", () -> lagging.ask("INFO", "promise").contains("write_quorum_counted:1"));
        r1.kill(false);
        awaitValue(lagging, "new");

        cluster.startAllBut(List.of());
        cluster.awaitWhole();
        cluster.awaitEqualReplicas();
    }

    @Simulated
    void aForcedFailoverDiscardsTheWritesOfAReachablePrimary() {
        start();
        cluster.cut(p1, r1);
        writeAndSettle();
        assertThat(r1.accepts("CLUSTER", "FAILOVER", "TAKEOVER")).isTrue();
        awaitValue(r1, "old");
        write(r1, "forced");
        r1.kill(true);
        r1.start();
        cluster.heal();

        cluster.awaitWhole();
        cluster.awaitEqualReplicas();
    }

    private static FolderCopy copyWhileRunning(JvmNode node) {
        Pause.ms(2000);
        return node.copyFolder();
    }

    /** The primary announces its commit offset within about a second. */
    private void writeAndSettle() {
        write(p1, "new");
        assertThat(p1.accepts("SET", "{b}later", "yes")).isTrue();
        Pause.ms(1500);
    }

    private void assertKeepsItsWrites(JvmNode node) throws IOException {
        Pause.ms(5 * NODE_TIMEOUT_MS);
        try (Connection client = Connection.to(node.port())) {
            assertThat(client.cli("KEYS", "*")).contains("{b}later");
            assertThat(client.cli("PROBLEMS")).contains("replica-link", "lacks writes that the replica has");
        }
    }

    private JvmNode addInSyncReplica() {
        JvmNode added = cluster.newNode("R1b");
        cluster.include(added);
        assertThat(added.accepts("CLUSTER", "MEET", "127.0.0.1", Integer.toString(p1.port()))).isTrue();
        cluster.await("R1b follows P1", () -> added.accepts("CLUSTER", "REPLICATE", p1.id().hex()));
        cluster.await("R1b is in the set", () -> added.ask("INFO", "promise").contains("write_quorum_counted:1"));
        Pause.ms(NODE_TIMEOUT_MS);
        return added;
    }

    private void cutThePower() {
        DurableCluster.fail(cluster.running(), true);
    }

    private void write(JvmNode primary, String value) {
        cluster.await(primary + " takes a write", () -> primary.accepts("SET", KEY, value));
    }

    private void awaitValue(JvmNode primary, String value) {
        cluster.await(primary + " serves " + value, () -> primary.ask("GET", KEY).equals(value));
    }

    private void awaitValue(String value) {
        cluster.await("a node serves " + value, () -> cluster.running().stream().anyMatch(node -> node.ask("GET", KEY).equals(value)));
    }

    private static void assertNoService(JvmNode primary) {
        Pause.ms(10 * NODE_TIMEOUT_MS);
        assertThat(primary.ask("GET", KEY)).contains("CLUSTERDOWN");
    }
}
