package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.JvmNode;
import io.granary.slots.kit.Connection;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

/** A primary has less memory left than its data take, while a replica, a snapshot or the target of a move lets it wait. */
@Tag("system")
class SpoolingTest {

    private static final int MB = 1 << 20;
    private static final int VALUE_BYTES = 20_000;
    private static final int KEYS = 200;
    private static final int DATA_BYTES = KEYS * VALUE_BYTES;

    private DurableCluster cluster;
    private JvmNode primary;
    private JvmNode replica;

    @BeforeEach
    void start() {
        cluster = new DurableCluster(600_000, "--appendonly", "no", "--cluster-promise", "off",
                "--rdbcompression", "no", "--repl-timeout", "600");
        primary = cluster.p1;
        replica = cluster.newReplica("R1", primary);
        cluster.awaitWhole();
        cluster.await("P1 takes a write", () -> primary.accepts("SET", "{b}0", ""));
        overwrite("a");
        awaitEqualReplica();
        configure("memory-limit", Long.toString(figure("allocator_active") + 5 * MB / 2));
    }

    @AfterEach
    void stop() {
        try {
            cluster.await("the files are gone", () -> figure("spool_disk_bytes") == 0);
            cluster.requireNoLeakedBuffers();
        } finally {
            cluster.close();
        }
    }

    private void configure(String directive, String value) {
        assertThat(primary.ask("CONFIG", "SET", directive, value)).isEqualTo("OK");
    }

    private long figure(String name) {
        return primary.ask("INFO", "everything").lines().filter(line -> line.startsWith(name + ":"))
                .mapToLong(line -> Long.parseLong(line.substring(name.length() + 1))).findFirst().orElseThrow();
    }

    /** Changes each key, at up to 20 MB a second. No write may be refused. */
    private void change(IntFunction<String[]> request) {
        try (Connection client = Connection.raw(primary.port())) {
            for (int i = 0; i < KEYS; i++) {
                assertThat(client.ask(request.apply(i)).text()).matches("OK|\\d+");
                Pause.ms(1);
            }
        }
    }

    private void overwrite(String letter) {
        change(i -> new String[] {"SET", "{b}" + i, letter.repeat(VALUE_BYTES)});
    }

    private void awaitEqualReplica() {
        cluster.await("R1 has all writes", () -> replica.isInSync()
                && replica.ask("INFO", "replication").contains("slave_repl_offset:" + figure("master_repl_offset") + "\r"));
        assertThat(replica.ask("DEBUG", "DIGEST")).isEqualTo(primary.ask("DEBUG", "DIGEST"));
    }

    private void stallReplica() {
        assertThat(replica.host().pause()).isTrue();
        overwrite("b");
    }

    private void assertFullSyncsAfterStall(int count) {
        replica.host().resume();
        awaitEqualReplica();
        assertThat(figure("sync_full") - 1).isEqualTo(count);
    }

    @Simulated
    void aStalledReplicaCatchesUpFromDisk() {
        stallReplica();
        assertThat(figure("spool_disk_bytes")).isGreaterThan(DATA_BYTES / 3);
        assertFullSyncsAfterStall(0);
    }

    /** The disk is only a little faster than the throttled writers. A stall of its thread would make it slower than they are. */
    @Simulated(seeds = 3)
    void writersWaitForASlowDisk() {
        Simulation.useFastMachines();
        primary.disk().syncMs(25);
        stallReplica();
        // two values per round trip outrun the disk also if the network is slow
        change(i -> new String[] {"MSET", "{b}" + i, "c".repeat(VALUE_BYTES), "{b}" + (KEYS - 1 - i), "d".repeat(VALUE_BYTES)});
        assertThat(figure("repl_throttled_ms")).isPositive();
        assertFullSyncsAfterStall(0);
    }

    @Simulated
    void aFullDiskCostsOnlyAFullSync() {
        primary.disk().full(true);
        stallReplica();
        Simulation.awaitLogged("stay in memory: the disk has 0B free", 0);
        assertFullSyncsAfterStall(1);
    }

    @Simulated
    void aHangingDiskCostsOnlyAFullSync() {
        primary.disk().hang(true);
        stallReplica();
        assertFullSyncsAfterStall(1);
        primary.disk().recover();
    }

    @Simulated
    void aDiskThatFillsUpEndsTheLinkOfAStalledReplica() {
        stallReplica();
        primary.disk().full(true);
        Simulation.awaitLogged("the bytes that waited on disk were given up", 0);
        assertFullSyncsAfterStall(1);
    }

    @Simulated
    void aLimitOfTheOperatorCountsTheBytesOnDisk() {
        configure("client-output-buffer-limit", "replica 2mb 0 0");
        stallReplica();
        assertThat(figure("spool_written_bytes")).isPositive();
        assertThat(figure("client_output_buffer_limit_disconnections")).isOne();
        assertFullSyncsAfterStall(1);
    }

    /** It allows 64 MB for a minute. */
    @Simulated
    void theDefaultLimitCountsOnlyMemory() {
        configure("memory-limit", "0");
        assertThat(replica.host().pause()).isTrue();
        assertThat(primary.accepts("EVAL", "for i = 1, 3500 do redis.call('SET', KEYS[1], ARGV[1]) end return 'OK'", "1", "{b}0",
                "b".repeat(VALUE_BYTES))).isTrue();
        Pause.ms(62_000);
        assertThat(figure("spool_disk_bytes")).isPositive();
        assertThat(primary.ask("CLIENT", "KILL", "TYPE", "replica")).isEqualTo("1");
        assertFullSyncsAfterStall(1);
    }

    /** The changes are short, so the replica has the right values only if the copies are right. */
    @Simulated
    void aStalledFullSyncEndsAtTheFirstAttempt() {
        configure("rdb-key-save-delay", "10000");
        LoadingReplicaTest.forceFullSync(primary);
        cluster.await("the snapshot begins", () -> figure("current_save_keys_processed") > 0);
        assertThat(replica.host().pause()).isTrue();
        change(i -> new String[] {"SETRANGE", "{b}" + i, "7", Integer.toString(i)});
        assertThat(figure("spool_disk_bytes")).isGreaterThan(DATA_BYTES / 3);
        assertFullSyncsAfterStall(1);
    }

    /** The next attempt would meet as many writes. */
    @Simulated
    void aFullSyncMayExceedTheDiskLimitUntilItHasCaughtUp() {
        configure("rdb-key-save-delay", "10000");
        LoadingReplicaTest.forceFullSync(primary);
        cluster.await("the snapshot begins", () -> figure("current_save_keys_processed") > 0);
        assertThat(replica.host().pause()).isTrue();
        long limit = diskLimit();
        overwriteBytes(limit + limit / 4);
        replica.host().resume();
        cluster.await("R1 acknowledges its snapshot", () -> primary.ask("INFO", "replication").matches("(?s).*online,offset=[1-9].*"));
        assertThat(replica.host().pause()).isTrue();
        overwriteBytes(2L * DATA_BYTES);
        assertThat(figure("spool_disk_bytes")).isGreaterThan(limit);
        assertFullSyncsAfterStall(1);
    }

    @Simulated
    void aReplicaThatHadCaughtUpIsDisconnectedAtTheDiskLimit() {
        cluster.await("R1 has acknowledged all writes", () -> primary.ask("INFO", "replication")
                .contains("online,offset=" + figure("master_repl_offset") + ","));
        assertThat(replica.host().pause()).isTrue();
        long limit = diskLimit();
        overwriteBytes(limit + 2L * DATA_BYTES);
        assertThat(figure("spool_written_bytes")).isBetween(limit, limit + DATA_BYTES);
        assertFullSyncsAfterStall(1);
    }

    private long diskLimit() {
        return Math.max(DATA_BYTES, figure("repl_buffer_limit"));
    }

    private void overwriteBytes(long bytes) {
        for (int round = 0; round < Math.ceilDiv(bytes, DATA_BYTES); round++) {
            overwrite(Integer.toString(round % 10));
        }
    }

    @Simulated
    void aSaveFailsIfNeitherMemoryNorDiskTakeItsCopies() {
        configure("rdb-key-save-delay", "1000000");
        assertThat(primary.ask("BGSAVE")).contains("started");
        Pause.ms(100);
        primary.disk().hang(true);
        overwrite("b");
        primary.disk().recover();
        Simulation.awaitLogged("no memory is left for what writers change", 0);
        cluster.await("the save has failed", () -> primary.ask("INFO", "persistence").contains("rdb_last_bgsave_status:err"));
        // a replica that was behind at the peak has given way, too, and needs a snapshot
        configure("rdb-key-save-delay", "0");
        awaitEqualReplica();
    }

    @Simulated
    void oldPartsOfLargeValuesSlowTheWritersDownAndAnAbandonedSaveIsRepeated() {
        configure("save", "99999 1");
        change(i -> new String[] {"DEL", "{b}" + i});
        change(i -> new String[] {"RPUSH", "{b}list", "a".repeat(VALUE_BYTES)});
        // in an earlier slot, so that the snapshot rests before the list
        assertThat(primary.accepts("SET", "", "a".repeat(4 * VALUE_BYTES))).isTrue();
        configure("rdb-key-save-delay", "60000000");
        assertThat(primary.ask("BGSAVE")).contains("started");
        change(i -> new String[] {"LSET", "{b}list", Integer.toString(i), "b".repeat(VALUE_BYTES)});
        assertThat(figure("repl_throttled_ms")).isPositive();
        Simulation.awaitLogged("no memory is left for what writers change", 0);
        cluster.await("the save has failed", () -> primary.ask("INFO", "persistence").contains("rdb_last_bgsave_status:err"));
        assertThat(primary.ask("SET", "{b}after", "1")).isEqualTo("OK");
        configure("rdb-key-save-delay", "0");
        cluster.await("the save is repeated", () -> primary.ask("INFO", "persistence").contains("rdb_last_bgsave_status:ok"));
    }

    /** The records go to one spool. The changes are held back in another one, and must follow them in their order. */
    private void changeMovingSlot() {
        configure("rdb-key-save-delay", "100000");
        cluster.moveUntil(cluster.p2, "-> snapshotting");
        Pause.ms(500);
        assertThat(cluster.p2.host().pause()).isTrue();
        configure("rdb-key-save-delay", "0");
        change(i -> new String[] {"SETRANGE", "{b}" + i, "7", Integer.toString(i)});
        change(i -> new String[] {"SET", "{b}" + i / 2, Integer.toString(i % 10).repeat(VALUE_BYTES)});
        assertThat(figure("spool_disk_bytes")).isGreaterThan(DATA_BYTES / 2);
    }

    @Simulated
    void aMoveOutlastsAStalledTarget() {
        changeMovingSlot();
        String digest = primary.ask("DEBUG", "DIGEST");
        cluster.p2.host().resume();
        cluster.await("the slot has moved", () -> cluster.p2.ask("EXISTS", "{b}0").equals("1"));
        assertThat(cluster.p2.ask("DEBUG", "DIGEST")).isEqualTo(digest);
    }

    @Simulated
    void aMoveFailsWithoutItsFiles() {
        changeMovingSlot();
        primary.disk().full(true);
        cluster.await("the files are gone", () -> figure("spool_disk_bytes") == 0);
        primary.disk().full(false);
        int line = Simulation.lines().size();
        cluster.p2.host().resume();
        Simulation.awaitLogged("Message: the bytes that waited on disk were given up", line);
        assertThat(primary.ask("DBSIZE")).isEqualTo(Integer.toString(KEYS));
    }
}
