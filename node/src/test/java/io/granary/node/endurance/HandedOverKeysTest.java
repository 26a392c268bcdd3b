package io.granary.node.endurance;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.gossip.MessageType;
import io.granary.node.embedded.ClusterPlan;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.trial.JvmCluster;
import io.granary.node.trial.JvmNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

/** The files of a move's source may still have the keys of the slot. They belong to the target's shard. Slot 3300 has the tag {b}. */
@Tag("system")
class HandedOverKeysTest {

    private static final String SLOT = "3300";
    /** Longer than a node takes to notice that its files have the deletions. */
    private static final int SETTLE_MS = 3000;
    /** Longer than a node waits before it saves slots that have arrived. */
    private static final int SAVE_MS = 10_000;

    private JvmCluster cluster;
    private JvmNode source;
    private JvmNode target;

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Simulated
    void aSourceThatStartsFromAnOldSnapshotDeletesTheKeysAgain() throws IOException {
        start(0);
        assertThat(source.ask("SAVE")).isEqualTo("OK");
        move(source, target);
        for (int restarts = 0; restarts < 2; restarts++) {
            Pause.ms(SETTLE_MS);
            restart(source);
            assertThatKeysAreGone(source);
        }
    }

    @Simulated
    void aSourceThatNeverSyncsItsFileDeletesTheKeysAgain() throws IOException {
        start(0, "--appendonly", "yes", "--appendfsync", "no");
        source.ask("BGREWRITEAOF");
        Pause.ms(1000);
        move(source, target);
        Pause.ms(100);
        restart(source);
        assertThatKeysAreGone(source);
    }

    /** The target has not saved, so the snapshot of the source is the only copy. */
    @Simulated
    void aSourceKeepsTheSnapshotWhoseKeysItDeletes() throws IOException {
        start(0);
        assertThat(source.ask("SAVE")).isEqualTo("OK");
        byte[] snapshot = Files.readAllBytes(file(source, "dump.rdb"));
        move(source, target);
        restart(target);
        restart(source);
        assertThatKeysAreGone(source);
        assertThat(source.ask("SAVE")).isEqualTo("OK");
        restart(source);

        assertThat(file(source, "dump.rdb.moved")).hasBinaryContent(snapshot);
        assertThat(Files.readString(file(source, "log"))).containsOnlyOnce("dump.rdb.moved --ranges 3300");
    }

    @Simulated
    void theShardOfTheTargetSavesOnceAfterSeveralMoves() throws IOException {
        // with the promise, the target would wait for its replica at the end
        start(1, "--save", "3600 1", "--cluster-promise", "off");
        JvmNode replica = node(16000, 1);
        // a replica also saves after its full sync
        await().until(() -> Files.exists(file(replica, "dump.rdb")));
        assertThat(replica.ask("CONFIG", "RESETSTAT")).isEqualTo("OK");
        move(source, target);
        move(target, source);
        move(source, target);
        Pause.ms(SAVE_MS);
        for (JvmNode node : List.of(replica, target)) {
            assertThat(node.ask("INFO", "persistence")).containsPattern("rdb_saves:1\\b");
        }
        replica.kill(true);
        restart(target);
        assertThat(target.ask("DBSIZE")).isEqualTo("1");
    }

    @Simulated
    void aTargetWithoutSavePointsDoesNotSave() {
        start(0, "--save", "");
        move(source, target);
        Pause.ms(SAVE_MS);
        assertThat(file(target, "dump.rdb")).doesNotExist();
    }

    /** The replica is down while the slot is opened, and gets a full sync. */
    @Simulated
    void aPromotedReplicaKeepsKeysThatHaveComeBackOneByOne() throws IOException {
        start(1, "--enable-debug-command", "yes");
        JvmNode replica = node(3300, 1);
        await().until(() -> replica.ask("DBSIZE").equals("2"));
        assertThat(replica.ask("SAVE")).isEqualTo("OK");
        move(source, target);
        Pause.ms(SETTLE_MS);
        replica.kill(true);
        bringKeyBack();
        assertThat(source.ask("DEBUG", "CHANGE-REPL-ID")).isEqualTo("OK");
        replica.start();
        assertThatKeyStaysAfterPromotion(replica);
    }

    @Simulated
    void aReplicaThatWasPausedKeepsKeysThatHaveComeBackInAFullSync() {
        JvmNode replica = startWithReplica();
        move(source, target);
        Pause.ms(SETTLE_MS);
        replica.pauseWhile(() -> {
            source.ask("CLIENT", "KILL", "TYPE", "replica");
            bringKeyBack();
            assertThat(source.ask("DEBUG", "CHANGE-REPL-ID")).isEqualTo("OK");
        });
        assertThatKeyStaysAfterPromotion(replica);
    }

    @Simulated
    void aReplicaThatHearsOfTheMoveAfterAFullSyncKeepsKeysThatHaveComeBack() {
        bringKeyBackBeforeReplicaHearsOfMove(true);
    }

    @Simulated
    void aReplicaThatHearsOfTheMoveAfterAPartialSyncKeepsKeysThatHaveComeBack() {
        bringKeyBackBeforeReplicaHearsOfMove(false);
    }

    private void bringKeyBackBeforeReplicaHearsOfMove(boolean fullSync) {
        JvmNode replica = startWithReplica();
        cluster.nodes().forEach(node -> cluster.cutOneWay(node.port(), replica.port()));
        // the source answers each ping with the new owner
        assertThat(replica.ask("DEBUG", "DROP-CLUSTER-PACKET-FILTER", Integer.toString(MessageType.UPDATE.code()))).isEqualTo("OK");
        move(source, target);
        source.ask("CLIENT", "KILL", "TYPE", "replica");
        bringKeyBack();
        if (fullSync) {
            assertThat(source.ask("DEBUG", "CHANGE-REPL-ID")).isEqualTo("OK");
        }
        cluster.heal(source.port(), replica.port());
        Pause.ms(SETTLE_MS);
        assertThat(replica.view().isOfMyShard(3300)).isTrue();
        assertThat(replica.ask("DEBUG", "DROP-CLUSTER-PACKET-FILTER", "-1")).isEqualTo("OK");
        cluster.heal(replica);
        assertThatKeyStaysAfterPromotion(replica);
    }

    @Simulated
    void aReplicaThatWasNotConnectedLearnsOfAnOpenSlot() {
        JvmNode replica = startWithReplica();
        move(source, target);
        replica.pauseWhile(() -> {
            source.ask("CLIENT", "KILL", "TYPE", "replica");
            bringKeyBack();
        });
        assertThatKeyStaysAfterPromotion(replica);
        assertThat(replica.view().importing()).containsOnlyKeys(3300);
    }

    @Simulated
    void aReplicaThatHasRestartedWithoutTheDeletionsDeletesTheKeysAsAPrimary() throws IOException {
        JvmNode replica = startWithReplica();
        assertThat(replica.ask("SAVE")).isEqualTo("OK");
        move(source, target);
        Pause.ms(SETTLE_MS);
        source.kill(true);
        restart(replica);
        await().until(() -> replica.ask("DBSIZE").equals("2"));
        assertThat(replica.ask("CLUSTER", "FAILOVER", "TAKEOVER")).isEqualTo("OK");
        assertThatKeysAreGone(replica);
        restart(replica);
        Pause.ms(SETTLE_MS);
        assertThat(replica.view().importing()).isEmpty();
    }

    /** The replica hears of the new owner, but the deletions do not reach it. */
    @Simulated
    void aPromotedReplicaDeletesWhatItsPrimaryHasLeft() {
        JvmNode replica = startWithReplica();
        cluster.cutOneWay(source.port(), replica.port());
        move(source, target);
        source.kill(true);
        await().until(() -> !replica.view().isOfMyShard(3300));
        assertThat(replica.ask("DBSIZE")).isEqualTo("2");
        assertThat(replica.ask("CLUSTER", "FAILOVER", "FORCE")).isEqualTo("OK");
        assertThatKeysAreGone(replica);
    }

    /** Only the snapshot tells the replica that the keys are there because its primary owned the slot. */
    @Simulated
    void aPromotedReplicaDeletesWhatHasMovedRightAfterItsFullSync() {
        JvmNode replica = startWithReplica();
        assertThat(replica.ask("DEBUG", "DROP-CLUSTER-PACKET-FILTER", "-2")).isEqualTo("OK");
        assertThat(source.ask("DEBUG", "CHANGE-REPL-ID")).isEqualTo("OK");
        source.ask("CLIENT", "KILL", "TYPE", "replica");
        assertThat(source.ask("SET", "{06S}stays", "2")).isEqualTo("OK");
        await().until(() -> replica.ask("DEBUG", "DIGEST").equals(source.ask("DEBUG", "DIGEST")));
        assertThat(source.ask("INFO", "stats")).contains("sync_full:2");
        cluster.cutOneWay(source.port(), replica.port());
        move(source, target);
        source.kill(true);
        assertThat(replica.ask("DEBUG", "DROP-CLUSTER-PACKET-FILTER", "-1")).isEqualTo("OK");
        await().until(() -> !replica.view().isOfMyShard(3300));
        assertThat(replica.ask("DBSIZE")).isEqualTo("2");
        assertThat(replica.ask("CLUSTER", "FAILOVER", "FORCE")).isEqualTo("OK");
        assertThatKeysAreGone(replica);
    }

    @Simulated
    void aSlotThatHasComeBackKeepsItsKeys() throws IOException {
        start(0);
        assertThat(source.ask("SAVE")).isEqualTo("OK");
        move(source, target);
        move(target, source);
        restart(source);
        Pause.ms(SETTLE_MS);
        assertThat(source.ask("GET", "{b}moved")).isEqualTo("1");
    }

    /** The operator restores an old backup, so these keys may be the only copy. */
    @Simulated
    void aSnapshotThatIsCopiedInAfterALaterSaveKeepsItsKeys() throws IOException {
        start(0);
        Path snapshot = file(source, "dump.rdb");
        assertThat(source.ask("SAVE")).isEqualTo("OK");
        Path backup = Files.copy(snapshot, snapshot.resolveSibling("backup.rdb"));
        move(source, target);
        Pause.ms(100);
        assertThat(source.ask("SAVE")).isEqualTo("OK");
        source.embedded().stop();

        Files.move(backup, snapshot, REPLACE_EXISTING);
        source.start();
        Pause.ms(SETTLE_MS);
        assertThat(source.view().importing()).containsOnlyKeys(3300);
        assertThat(source.ask("DBSIZE")).isEqualTo("2");
    }

    private void start(int replicasEach, String... directives) {
        String[] logged = Stream.concat(Stream.of("--logfile", "log", "--appendonly", "no"), Stream.of(directives))
                .toArray(String[]::new);
        cluster = JvmCluster.start(ClusterPlan.of(3, replicasEach, logged));
        source = node(3300, 0);
        target = node(16000, 0);
        assertThat(source.ask("SET", "{b}moved", "1")).isEqualTo("OK");
        assertThat(source.ask("SET", "{06S}stays", "1")).isEqualTo("OK");
    }

    /** Returns the replica of the source, after it has had the time for a heartbeat. */
    private JvmNode startWithReplica() {
        start(1, "--enable-debug-command", "yes");
        JvmNode replica = node(3300, 1);
        await().until(() -> replica.ask("DBSIZE").equals("2"));
        Pause.ms(SAVE_MS);
        return replica;
    }

    private void bringKeyBack() {
        assertThat(source.ask("CLUSTER", "SETSLOT", SLOT, "IMPORTING", target.id().hex())).isEqualTo("OK");
        assertThat(target.ask("CLUSTER", "SETSLOT", SLOT, "MIGRATING", source.id().hex())).isEqualTo("OK");
        assertThat(target.ask("MIGRATE", "127.0.0.1", Integer.toString(source.port()), "{b}moved", "0", "5000")).isEqualTo("OK");
    }

    private void assertThatKeyStaysAfterPromotion(JvmNode replica) {
        Pause.ms(SETTLE_MS);
        await().until(() -> replica.ask("INFO", "replication").contains("master_link_status:up"));
        source.kill(true);
        assertThat(replica.ask("CLUSTER", "FAILOVER", "TAKEOVER")).isEqualTo("OK");
        Pause.ms(SETTLE_MS);
        assertThat(replica.view().myself().isPrimary()).isTrue();
        assertThat(replica.ask("CLUSTER", "COUNTKEYSINSLOT", SLOT)).isEqualTo("1");
    }

    private JvmNode node(int slot, int rank) {
        return cluster.at(cluster.shardOfSlot(slot).get(rank));
    }

    private Path file(JvmNode node, String name) {
        return node.folder().resolve(name);
    }

    private static void move(JvmNode from, JvmNode to) {
        await().until(() -> from.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", SLOT, SLOT, "NODE", to.id().hex()).equals("OK"));
        await().until(() -> from.ask("CLUSTER", "COUNTKEYSINSLOT", SLOT).equals("0"));
    }

    private void restart(JvmNode node) {
        node.kill(true);
        node.start();
    }

    private static void assertThatKeysAreGone(JvmNode node) {
        assertThat(node.view().importing()).isEmpty();
        await().untilAsserted(() -> assertThat(node.ask("CLUSTER", "COUNTKEYSINSLOT", SLOT)).isEqualTo("0"));
        assertThat(node.ask("DBSIZE")).isEqualTo("1");
    }
}
