package io.granary.node.endurance;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.gossip.MessageType;
import io.granary.node.embedded.ClusterPlan;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.trial.Machines;
import io.granary.node.trial.Shards;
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

    private final Machines machines = new Machines();
    private EmbeddedCluster cluster;
    private EmbeddedNode source;
    private EmbeddedNode target;

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Simulated
    void aSourceThatStartsFromAnOldSnapshotDeletesTheKeysAgain() throws IOException {
        start(0);
        assertThat(ask(source, "SAVE")).isEqualTo("OK");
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
        ask(source, "BGREWRITEAOF");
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
        assertThat(ask(source, "SAVE")).isEqualTo("OK");
        byte[] snapshot = Files.readAllBytes(file(source, "dump.rdb"));
        move(source, target);
        restart(target);
        restart(source);
        assertThatKeysAreGone(source);
        assertThat(ask(source, "SAVE")).isEqualTo("OK");
        restart(source);

        assertThat(file(source, "dump.rdb.moved")).hasBinaryContent(snapshot);
        assertThat(Files.readString(file(source, "log"))).containsOnlyOnce("dump.rdb.moved --ranges 3300");
    }

    @Simulated
    void theShardOfTheTargetSavesOnceAfterSeveralMoves() throws IOException {
        start(1, "--save", "3600 1");
        EmbeddedNode replica = node(16000, 1);
        // a replica also saves after its full sync
        await().until(() -> Files.exists(file(replica, "dump.rdb")));
        assertThat(ask(replica, "CONFIG", "RESETSTAT")).isEqualTo("OK");
        move(source, target);
        move(target, source);
        move(source, target);
        Pause.ms(SAVE_MS);
        for (EmbeddedNode node : List.of(replica, target)) {
            assertThat(ask(node, "INFO", "persistence")).containsPattern("rdb_saves:1\\b");
        }
        machines.of(replica).kill(true);
        restart(target);
        assertThat(ask(target, "DBSIZE")).isEqualTo("1");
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
        EmbeddedNode replica = node(3300, 1);
        await().until(() -> ask(replica, "DBSIZE").equals("2"));
        assertThat(ask(replica, "SAVE")).isEqualTo("OK");
        move(source, target);
        Pause.ms(SETTLE_MS);
        machines.of(replica).kill(true);
        bringKeyBack();
        assertThat(ask(source, "DEBUG", "CHANGE-REPL-ID")).isEqualTo("OK");
        machines.of(replica).start();
        assertThatKeyStaysAfterPromotion(replica);
    }

    @Simulated
    void aReplicaThatWasPausedKeepsKeysThatHaveComeBackInAFullSync() {
        EmbeddedNode replica = startWithReplica();
        move(source, target);
        Pause.ms(SETTLE_MS);
        machines.of(replica).pauseWhile(() -> {
            ask(source, "CLIENT", "KILL", "TYPE", "replica");
            bringKeyBack();
            assertThat(ask(source, "DEBUG", "CHANGE-REPL-ID")).isEqualTo("OK");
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
        EmbeddedNode replica = startWithReplica();
        cluster.nodes().forEach(node -> machines.cutOneWay(node.port(), replica.port()));
        // the source answers each ping with the new owner
        assertThat(ask(replica, "DEBUG", "DROP-CLUSTER-PACKET-FILTER", Integer.toString(MessageType.UPDATE.code()))).isEqualTo("OK");
        move(source, target);
        ask(source, "CLIENT", "KILL", "TYPE", "replica");
        bringKeyBack();
        if (fullSync) {
            assertThat(ask(source, "DEBUG", "CHANGE-REPL-ID")).isEqualTo("OK");
        }
        machines.heal(source.port(), replica.port());
        Pause.ms(SETTLE_MS);
        assertThat(replica.view().isOfMyShard(3300)).isTrue();
        assertThat(ask(replica, "DEBUG", "DROP-CLUSTER-PACKET-FILTER", "-1")).isEqualTo("OK");
        cluster.nodes().forEach(node -> machines.heal(node.port(), replica.port()));
        assertThatKeyStaysAfterPromotion(replica);
    }

    @Simulated
    void aReplicaThatWasNotConnectedLearnsOfAnOpenSlot() {
        EmbeddedNode replica = startWithReplica();
        move(source, target);
        machines.of(replica).pauseWhile(() -> {
            ask(source, "CLIENT", "KILL", "TYPE", "replica");
            bringKeyBack();
        });
        assertThatKeyStaysAfterPromotion(replica);
        assertThat(replica.view().importing()).containsOnlyKeys(3300);
    }

    @Simulated
    void aReplicaThatHasRestartedWithoutTheDeletionsDeletesTheKeysAsAPrimary() throws IOException {
        EmbeddedNode replica = startWithReplica();
        assertThat(ask(replica, "SAVE")).isEqualTo("OK");
        move(source, target);
        Pause.ms(SETTLE_MS);
        machines.of(source).kill(true);
        restart(replica);
        await().until(() -> ask(replica, "DBSIZE").equals("2"));
        assertThat(ask(replica, "CLUSTER", "FAILOVER", "TAKEOVER")).isEqualTo("OK");
        assertThatKeysAreGone(replica);
        restart(replica);
        Pause.ms(SETTLE_MS);
        assertThat(replica.view().importing()).isEmpty();
    }

    /** The replica hears of the new owner, but the deletions do not reach it. */
    @Simulated
    void aPromotedReplicaDeletesWhatItsPrimaryHasLeft() {
        EmbeddedNode replica = startWithReplica();
        machines.cutOneWay(source.port(), replica.port());
        move(source, target);
        machines.of(source).kill(true);
        await().until(() -> !replica.view().isOfMyShard(3300));
        assertThat(ask(replica, "DBSIZE")).isEqualTo("2");
        assertThat(ask(replica, "CLUSTER", "FAILOVER", "FORCE")).isEqualTo("OK");
        assertThatKeysAreGone(replica);
    }

    /** Only the snapshot tells the replica that the keys are there because its primary owned the slot. */
    @Simulated
    void aPromotedReplicaDeletesWhatHasMovedRightAfterItsFullSync() {
        EmbeddedNode replica = startWithReplica();
        assertThat(ask(replica, "DEBUG", "DROP-CLUSTER-PACKET-FILTER", "-2")).isEqualTo("OK");
        assertThat(ask(source, "DEBUG", "CHANGE-REPL-ID")).isEqualTo("OK");
        ask(source, "CLIENT", "KILL", "TYPE", "replica");
        assertThat(ask(source, "SET", "{06S}stays", "2")).isEqualTo("OK");
        await().until(() -> ask(replica, "DEBUG", "DIGEST").equals(ask(source, "DEBUG", "DIGEST")));
        assertThat(ask(source, "INFO", "stats")).contains("sync_full:2");
        machines.cutOneWay(source.port(), replica.port());
        move(source, target);
        machines.of(source).kill(true);
        assertThat(ask(replica, "DEBUG", "DROP-CLUSTER-PACKET-FILTER", "-1")).isEqualTo("OK");
        await().until(() -> !replica.view().isOfMyShard(3300));
        assertThat(ask(replica, "DBSIZE")).isEqualTo("2");
        assertThat(ask(replica, "CLUSTER", "FAILOVER", "FORCE")).isEqualTo("OK");
        assertThatKeysAreGone(replica);
    }

    @Simulated
    void aSlotThatHasComeBackKeepsItsKeys() throws IOException {
        start(0);
        assertThat(ask(source, "SAVE")).isEqualTo("OK");
        move(source, target);
        move(target, source);
        restart(source);
        Pause.ms(SETTLE_MS);
        assertThat(ask(source, "GET", "{b}moved")).isEqualTo("1");
    }

    /** The operator restores an old backup, so these keys may be the only copy. */
    @Simulated
    void aSnapshotThatIsCopiedInAfterALaterSaveKeepsItsKeys() throws IOException {
        start(0);
        Path snapshot = file(source, "dump.rdb");
        assertThat(ask(source, "SAVE")).isEqualTo("OK");
        Path backup = Files.copy(snapshot, snapshot.resolveSibling("backup.rdb"));
        move(source, target);
        Pause.ms(100);
        assertThat(ask(source, "SAVE")).isEqualTo("OK");
        source.stop();

        Files.move(backup, snapshot, REPLACE_EXISTING);
        machines.of(source).start();
        Pause.ms(SETTLE_MS);
        assertThat(source.view().importing()).containsOnlyKeys(3300);
        assertThat(ask(source, "DBSIZE")).isEqualTo("2");
    }

    private void start(int replicasEach, String... directives) {
        String[] logged = Stream.concat(Stream.of("--logfile", "log"), Stream.of(directives)).toArray(String[]::new);
        cluster = machines.start(ClusterPlan.of(3, replicasEach, logged));
        source = node(3300, 0);
        target = node(16000, 0);
        assertThat(ask(source, "SET", "{b}moved", "1")).isEqualTo("OK");
        assertThat(ask(source, "SET", "{06S}stays", "1")).isEqualTo("OK");
    }

    /** Returns the replica of the source, after it has had the time for a heartbeat. */
    private EmbeddedNode startWithReplica() {
        start(1, "--enable-debug-command", "yes");
        EmbeddedNode replica = node(3300, 1);
        await().until(() -> ask(replica, "DBSIZE").equals("2"));
        Pause.ms(SAVE_MS);
        return replica;
    }

    private void bringKeyBack() {
        assertThat(ask(source, "CLUSTER", "SETSLOT", SLOT, "IMPORTING", target.id().hex())).isEqualTo("OK");
        assertThat(ask(target, "CLUSTER", "SETSLOT", SLOT, "MIGRATING", source.id().hex())).isEqualTo("OK");
        assertThat(ask(target, "MIGRATE", "127.0.0.1", Integer.toString(source.port()), "{b}moved", "0", "5000")).isEqualTo("OK");
    }

    private void assertThatKeyStaysAfterPromotion(EmbeddedNode replica) {
        Pause.ms(SETTLE_MS);
        await().until(() -> ask(replica, "INFO", "replication").contains("master_link_status:up"));
        machines.of(source).kill(true);
        assertThat(ask(replica, "CLUSTER", "FAILOVER", "TAKEOVER")).isEqualTo("OK");
        Pause.ms(SETTLE_MS);
        assertThat(replica.view().myself().isPrimary()).isTrue();
        assertThat(ask(replica, "CLUSTER", "COUNTKEYSINSLOT", SLOT)).isEqualTo("1");
    }

    private EmbeddedNode node(int slot, int rank) {
        int port = new Shards(cluster).ofSlot(slot).get(rank);
        return cluster.nodes().stream().filter(node -> node.port() == port).findFirst().orElseThrow();
    }

    private Path file(EmbeddedNode node, String name) {
        return cluster.directory().resolve(Integer.toString(node.port())).resolve(name);
    }

    private static String ask(EmbeddedNode node, String... words) {
        return PlayCluster.ask(node.port(), words);
    }

    private static void move(EmbeddedNode from, EmbeddedNode to) {
        await().until(() -> ask(from, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", SLOT, SLOT, "NODE", to.id().hex()).equals("OK"));
        await().until(() -> ask(from, "CLUSTER", "COUNTKEYSINSLOT", SLOT).equals("0"));
    }

    private void restart(EmbeddedNode node) {
        machines.of(node).kill(true);
        machines.of(node).start();
    }

    private static void assertThatKeysAreGone(EmbeddedNode node) {
        assertThat(node.view().importing()).isEmpty();
        await().untilAsserted(() -> assertThat(ask(node, "CLUSTER", "COUNTKEYSINSLOT", SLOT)).isEqualTo("0"));
        assertThat(ask(node, "DBSIZE")).isEqualTo("1");
    }
}
