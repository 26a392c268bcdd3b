package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.node.slotmigration.SlotMigrations;
import io.granary.node.trial.JvmNode;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;

@Tag("system")
class AbandonedImportTest {

    /** The target gets the end of the data and the end of the connection at once. It must not become ready after it has cleaned up. */
    @Simulated(seeds = 8)
    void aMoveCanBeRepeatedIfItsSourceIsKilledAfterTheLastData() throws IOException {
        try (DurableCluster cluster = new DurableCluster(1000)) {
            cluster.awaitCountedReplicas();
            KeyWriters writers = new KeyWriters(cluster);
            writers.burst(2);
            cluster.moveUntil(cluster.p2, "-> failover-paused");

            cluster.p1.kill(false);
            cluster.p1.start();

            cluster.await("the slot has moved", () -> cluster.movesTo(cluster.p2));
            writers.checkWholeCluster();
        }
    }

    @Simulated
    void aTargetThatIsReplacedHidesTheIncompleteKeysUntilTheyAreRemoved() {
        replaceTargetTwice(_ -> { });
    }

    /** The target is killed before it has told its replica of the end of the import. It can do so only if its files name the import. */
    @Simulated(seeds = 4)
    void aReplicaShowsTheKeysOfAnImportDuringWhichItsPrimaryHasRewrittenItsAof() {
        try (DurableCluster cluster = new DurableCluster(5000, "--aof-use-rdb-preamble", "no")) {
            JvmNode replica = cluster.newReplica("R2", cluster.p2);
            cluster.awaitCountedReplicas();
            assertThat(replica.accepts("CONFIG", "SET", "cluster-replica-no-failover", "yes")).isTrue();
            assertThat(cluster.p1.ask("MSET", "{b}1", "1", "{b}2", "2")).isEqualTo("OK");
            assertThat(cluster.p1.accepts("CONFIG", "SET", "rdb-key-save-delay", "50000")).isTrue();
            cluster.moveUntil(cluster.p2, "-> snapshotting");

            int index = Simulation.lines().size();
            assertThat(cluster.p2.ask("BGREWRITEAOF")).contains("started");
            Simulation.awaitLogged("AOF rewrite finished successfully", index);
            Simulation.awaitLogged("Claiming slots", index);
            assertThat(cluster.p2.accepts("CLIENT", "PAUSE", "3000", "WRITE")).isTrue();
            cluster.await("the slot has moved", () -> !cluster.p1.view().isMine(DurableCluster.SLOT));
            // a restarted primary would wait for a replica that is ahead of its file, and this one may not take over
            cluster.await("the file has the log", () -> cluster.p2.ask("INFO", "persistence").contains("aof_buffer_length:0"));
            cluster.p2.kill(false);
            cluster.p2.start();

            cluster.await("both nodes show the keys", () -> cluster.p2.ask("DBSIZE").equals("2") && replica.ask("DBSIZE").equals("2"));
        }
    }

    /** The import times out while writes are paused, so its deletion waits. */
    @Simulated
    void aTargetThatIsReplacedDuringItsCleanUpHidesTheIncompleteKeys() {
        replaceTargetTwice(target -> {
            assertThat(target.accepts("CLIENT", "PAUSE", "1000", "WRITE")).isTrue();
            assertThat(target.accepts("CONFIG", "SET", "repl-timeout", "1")).isTrue();
            Pause.ms(2 * SlotMigrations.PERIOD_MS);
        });
    }

    /** The successor removes no keys while the cluster is down. So the first target has to remember them until it leads again. */
    private static void replaceTargetTwice(Consumer<JvmNode> beforeFailover) {
        try (DurableCluster cluster = new DurableCluster(1000)) {
            JvmNode replica = cluster.newReplica("R2", cluster.p2);
            cluster.awaitCountedReplicas();
            assertThat(cluster.p1.ask("SET", "{b}moved", "1")).isEqualTo("OK");
            cluster.moveUntil(cluster.p2, "-> waiting-to-pause");
            cluster.p1.kill(true);
            cluster.awaitAbsenceOf(List.of(cluster.p1));

            int index = Simulation.lines().size();
            beforeFailover.accept(cluster.p2);
            assertThat(replica.accepts("CLUSTER", "FAILOVER")).isTrue();
            Simulation.awaitLogged("finished. State: ", index);
            assertThat(keysOfSlot(cluster.p2)).isEqualTo("1");
            assertThat(cluster.p2.ask("DBSIZE")).isEqualTo("0");

            cluster.await("P2 is in sync", () -> !cluster.p2.view().myself().isPrimary() && cluster.p2.isInSync());
            assertThat(cluster.p2.accepts("CLUSTER", "FAILOVER")).isTrue();
            cluster.await("P2 leads again", () -> cluster.p2.view().myself().isPrimary());
            cluster.p1.start();
            cluster.await("the keys are removed", () -> keysOfSlot(cluster.p2).equals("0") && keysOfSlot(replica).equals("0"));
        }
    }

    /** No regular check of the import sees the target as a replica. The primary in between removes the keys that have arrived. */
    @Simulated(seeds = 8)
    void aTargetThatLeadsAgainAtOnceDoesNotGoOnWithItsImport() throws IOException {
        try (DurableCluster cluster = new DurableCluster(1000)) {
            JvmNode replica = cluster.newReplica("R2", cluster.p2);
            cluster.awaitCountedReplicas();
            KeyWriters writers = new KeyWriters(cluster);
            assertThat(cluster.p1.accepts("CONFIG", "SET", "rdb-key-save-delay", "50000")).isTrue();
            cluster.moveUntil(cluster.p2, "-> snapshotting");
            cluster.await("keys have arrived", () -> !keysOfSlot(cluster.p2).equals("0"));

            leadQuickly(replica);
            assertThat(replica.ask("SET", "{c}between", "1")).isEqualTo("OK");
            leadQuickly(cluster.p2);

            assertThat(cluster.p1.accepts("CONFIG", "SET", "rdb-key-save-delay", "0")).isTrue();
            cluster.await("the slot has moved", () -> cluster.movesTo(cluster.p2));
            writers.checkWholeCluster();
        }
    }

    private static void leadQuickly(JvmNode node) {
        for (int ms = 0; !node.view().myself().isPrimary(); ms++) {
            assertThat(ms).as("milliseconds until %s leads", node).isLessThan(10_000);
            if (ms % 20 == 0) {
                node.ask("CLUSTER", "FAILOVER");
            }
            Pause.ms(1);
        }
    }

    @Simulated
    void aTargetThatRestartsAfterItsClaimShowsTheSameKeysAsItsReplica() {
        restartTargetsShard("Claiming slots", 100);
    }

    /** The nodes file still has the import. */
    @Simulated
    void aTargetThatRestartsAfterItsSuccessShowsTheSameKeysAsItsReplica() {
        restartTargetsShard("finished. State: success", 0);
    }

    /** The import ends in the replication stream only when the cluster is ok again. With a quorum, R2 would not sync before. */
    private static void restartTargetsShard(String moment, int aloneMs) {
        try (DurableCluster cluster = new DurableCluster(1000, "--cluster-promise", "off")) {
            JvmNode replica = cluster.newReplica("R2", cluster.p2);
            cluster.awaitWhole();
            assertThat(cluster.p1.ask("SET", "{b}moved", "1")).isEqualTo("OK");
            cluster.moveUntil(cluster.p2, moment);
            if (aloneMs > 0) {
                DurableCluster.fail(List.of(cluster.p1, cluster.p3), false);
                Pause.ms(aloneMs);
            }
            DurableCluster.fail(cluster.running(), true);

            cluster.startAllBut(List.of(cluster.p1, cluster.p3));
            cluster.await("R2 is in sync", replica::isInSync);
            assertThat(keysOfSlot(cluster.p2)).isEqualTo("1");
            assertThat(cluster.p2.ask("DEBUG", "DIGEST")).hasSize(40).isEqualTo(replica.ask("DEBUG", "DIGEST"));
            assertThat(cluster.p2.ask("INFO", "keyspace").contains("keys=1")).as("P2 shows the key")
                    .isEqualTo(cluster.p2.view().handOvers().frozen().isEmpty());
            assertThat(Simulation.lines()).noneMatch(line -> line.text().contains("is not forgotten"));

            cluster.startAllBut(List.of());
            cluster.await("both show the key", () -> cluster.p2.ask("DBSIZE").equals("1") && replica.ask("DBSIZE").equals("1"));
        }
    }

    @Simulated
    void aTargetRemovesTheKeysAgainIfItLosesItsPowerBeforeTheDeletionIsOnDisk() {
        try (DurableCluster cluster = new DurableCluster(1000, "--appendfsync", "everysec")) {
            cluster.awaitCountedReplicas();
            assertThat(cluster.p1.ask("SET", "{b}moved", "1")).isEqualTo("OK");
            cluster.moveUntil(cluster.p2, "-> waiting-to-pause");
            cluster.p1.kill(true);
            int index = Simulation.lines().size();
            assertThat(cluster.p2.ask("BGREWRITEAOF")).contains("started");
            Simulation.awaitLogged("Background AOF rewrite finished", index);
            // the next sync is due a second after that of this write
            assertThat(cluster.p2.ask("SET", "{c}", "1")).isEqualTo("OK");
            Pause.ms(10);
            assertThat(cluster.p2.ask("CLUSTER", "MIGRATION", "CANCEL", "ALL")).isEqualTo("1");
            cluster.await("P2 has forgotten the import", () -> cluster.p2.view().handOvers().none());
            cluster.p2.kill(true);

            cluster.startAllBut(List.of());
            cluster.await("the key is removed", () -> keysOfSlot(cluster.p2).equals("0"));
            assertThat(cluster.p2.view().importing()).isEmpty();
        }
    }

    /** The replication stream has named the import before the snapshot, and has not repeated it yet. */
    @Simulated
    void aReplicaLearnsOfTheImportFromItsFullSync() {
        try (DurableCluster cluster = new DurableCluster(1000, "--repl-diskless-sync-delay", "0")) {
            JvmNode replica = cluster.newReplica("R2", cluster.p2);
            cluster.awaitCountedReplicas();
            assertThat(cluster.p1.ask("SET", "{b}moved", "1")).isEqualTo("OK");
            cluster.moveUntil(cluster.p2, "-> waiting-to-pause");
            cluster.p1.kill(true);

            int index = Simulation.lines().size();
            assertThat(cluster.p2.accepts("DEBUG", "CHANGE-REPL-ID")).isTrue();
            assertThat(cluster.p2.ask("CLIENT", "KILL", "TYPE", "replica")).isEqualTo("1");
            Simulation.awaitLogged("REPLICA sync: Finished with success", index);
            cluster.p2.kill(true);
            cluster.await("R2 has the key", () -> keysOfSlot(replica).equals("1"));
            assertThat(replica.ask("DBSIZE")).isEqualTo("0");

            assertThat(replica.accepts("CLUSTER", "FAILOVER", "TAKEOVER")).isTrue();
            cluster.startAllBut(List.of());
            cluster.await("the key is removed", () -> keysOfSlot(replica).equals("0"));
            cluster.await("the source serves the key", () -> cluster.p1.ask("GET", "{b}moved").equals("1"));
        }
    }

    /** The target may evict the keys of the slot only when it owns them. */
    @Simulated
    void aWriteToAFullTargetWaitsForTheEndOfTheClaim() {
        try (DurableCluster cluster = new DurableCluster(1000, "--maxmemory-policy", "allkeys-random")) {
            cluster.awaitCountedReplicas();
            assertThat(cluster.p1.ask("SETRANGE", "{b}moved", "2999999", "x")).isEqualTo("3000000");
            cluster.p2.disk().syncMs(10);
            cluster.moveUntil(cluster.p2, "Claiming slots");
            cluster.await("P2 claims the slot", () -> cluster.p2.view().isMine(DurableCluster.SLOT));
            assertThat(cluster.p2.accepts("CONFIG", "SET", "maxmemory", "2mb")).isTrue();

            assertThat(cluster.p2.ask("SET", "{b}new", "1")).isEqualTo("OK");
        }
    }

    /** The target tries for seconds to store its new epoch, so the import fails before its first key. */
    @Simulated
    void anImportThatNeverBeganLeavesNothingOpenAtTheReplica() {
        try (DurableCluster cluster = new DurableCluster(15_000)) {
            JvmNode replica = cluster.newReplica("R2", cluster.p2);
            cluster.awaitCountedReplicas();
            cluster.p2.disk().syncMs(3000);
            int index = Simulation.lines().size();
            assertThat(cluster.p3.accepts("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "16383", "16383", "NODE", cluster.p2.id().hex()))
                    .isTrue();
            Pause.ms(2000);
            cluster.p2.disk().full(true);
            Simulation.awaitLogged("State: failed", index);
            cluster.p2.disk().full(false);
            cluster.p2.disk().syncMs(0);
            cluster.awaitCountedReplicas();
            Pause.ms(4000);

            assertThat(replica.accepts("CLUSTER", "FAILOVER")).isTrue();
            cluster.await("R2 leads", () -> replica.view().myself().isPrimary());
            Pause.ms(2 * SlotMigrations.PERIOD_MS);
            assertThat(Simulation.lines()).noneMatch(line -> line.text().contains("Removing what came"));
        }
    }

    private static String keysOfSlot(JvmNode node) {
        return node.ask("CLUSTER", "COUNTKEYSINSLOT", Integer.toString(DurableCluster.SLOT));
    }

    /** The target is ready, and its connection stays open. The source has not stored the grant, so it knows nothing of the move. */
    @Simulated
    void aReadyTargetGivesUpIfItsSourceHasLostItsPowerBeforeTheGrant() {
        try (DurableCluster cluster = new DurableCluster(1000)) {
            cluster.awaitCountedReplicas();
            cluster.moveUntil(cluster.p2, "-> failover-paused");
            cluster.p1.disk().syncMs(1000);
            Pause.ms(200);

            cluster.p1.kill(true);
            cluster.p1.start();

            cluster.await("the slot has moved", () -> cluster.movesTo(cluster.p2));
        }
    }
}
