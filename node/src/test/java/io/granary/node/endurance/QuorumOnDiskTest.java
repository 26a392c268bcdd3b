package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.ClusterPlan;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.trial.JvmCluster;
import io.granary.node.trial.JvmNode;
import io.granary.node.trial.TrialDisk;
import io.granary.persistence.disk.Disk;
import io.granary.slots.kit.Connection;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

/** With {@code appendfsync always}, the write quorum counts what a replica has on disk. Slot 3300 has the tag {b}. */
class QuorumOnDiskTest {

    private static final int SYNC_MS = 300;
    /** The clocks of the nodes drift. */
    private static final long SYNC_MS_LEAST = SYNC_MS * 9 / 10;
    /** The simulator may stall a thread for so long. */
    private static final int STALL_MS_MAX = 100;

    /** The disks of the machines have only the incremental files, so that a slow one delays no election. These have the other files. */
    private final Map<Integer, TrialDisk> otherDisks = new TreeMap<>();
    private JvmCluster cluster;
    private JvmNode primary;
    private JvmNode replica;
    private Connection client;

    @BeforeEach
    void start() {
        cluster = JvmCluster.start(ClusterPlan.of(2, 1, "--appendonly", "yes", "--cluster-shared", "",
                "--cluster-node-timeout", "3000", "--logfile", "log"), this::disk);
        primary = node(3300, 0);
        replica = node(3300, 1);
        client = Connection.raw(primary.port());
        awaitCounted(primary, 1);
        awaitCounted(node(16000, 0), 1);
        assertThat(client.cli("SET", "{b}", "0")).isEqualTo("OK");
    }

    @AfterEach
    void stop() {
        client.close();
        cluster.close();
    }

    @Simulated
    @Tag("system")
    void aReplicaThatTakesOverAfterALossOfPowerHasTheLastWrite() {
        replica.disk().syncMs(SYNC_MS);
        assertThat(client.cli("SET", "{b}", "last")).isEqualTo("OK");
        List.of(replica, primary).forEach(node -> node.kill(true));

        replica.start();
        assertThat(replica.ask("CLUSTER", "FAILOVER", "TAKEOVER")).isEqualTo("OK");
        await().untilAsserted(() -> assertThat(replica.ask("GET", "{b}")).isEqualTo("last"));
    }

    @Simulated
    @Tag("system")
    void aReplyWaitsForTheDiskOfTheReplicaAndNoLonger() {
        replica.disk().syncMs(SYNC_MS);
        Thread others = Thread.startVirtualThread(this::writeWithoutWaiting);
        for (int i = 0; i < 5; i++) {
            // a write may just miss a sync
            assertThat(msOfWrite()).isBetween(SYNC_MS_LEAST, 2L * SYNC_MS + 50 + STALL_MS_MAX);
        }
        await().until(() -> !others.isAlive());
    }

    @Simulated
    @Tag("system")
    void theSettingsOfTheReplicaDecide() {
        replica.disk().syncMs(SYNC_MS);
        configure(primary, "appendfsync", "no");
        configure(replica, "appendfsync", "always");
        assertThat(msOfWrite()).isGreaterThan(SYNC_MS_LEAST);

        for (List<String> weaker : List.of(List.of("appendfsync", "no"), List.of("appendfsync", "everysec"), List.of("appendonly", "no"))) {
            configure(replica, "appendfsync", "always");
            configure(replica, weaker.getFirst(), weaker.getLast());
            assertThat(msOfWrite()).as("with %s", weaker).isLessThan(SYNC_MS_LEAST);
        }
    }

    @Simulated
    @Tag("system")
    void aReplicaWithAFullDiskConfirmsNoWrite() {
        configure(primary, "min-replicas-to-write", "1");
        replica.disk().full(true);
        assertThat(client.cli("SET", "{b}", "1")).startsWith("(error) UNCONFIRMED");
        assertThat(client.cli("SET", "{b}", "2")).startsWith("(error) NOREPLICAS");

        replica.disk().full(false);
        await().until(() -> client.cli("SET", "{b}", "3").equals("OK"));
    }

    @Simulated
    @Tag("system")
    void aNewReplicaCountsWhenItsFileHasAllData() {
        JvmNode added = node(16000, 1);
        otherDisks.get(added.port()).syncMs(SYNC_MS);
        assertThat(added.ask("CLUSTER", "REPLICATE", primary.id().hex())).isEqualTo("OK");
        await().until(() -> added.ask("CLUSTER", "COUNTKEYSINSLOT", "3300").equals("1"));
        Pause.ms(SYNC_MS);
        assertThat(client.cli("INFO", "replication")).contains("connected_slaves:2", "write_quorum_replicas:1");
        assertThat(client.cli("SET", "{b}", "1")).isEqualTo("OK");
        awaitCounted(primary, 2);
    }

    /** The files of the new replica still have the data of its former shard, at a higher offset than the primary's. */
    @Simulated
    @Tag("system")
    void aReplicaFromAnotherShardIsNotElectedWithItsOldFiles() {
        JvmNode added = node(16000, 1);
        assertThat(node(16000, 0).ask("SET", "{a}", "x".repeat(10_000))).isEqualTo("OK");
        assertThat(replica.ask("CLUSTER", "REPLICATE", node(16000, 0).id().hex())).isEqualTo("OK");
        configure(added, "rdb-key-save-delay", "10000000");
        assertThat(added.ask("CLUSTER", "REPLICATE", primary.id().hex())).isEqualTo("OK");
        await().until(() -> keysIn(added, 3300) == 1);
        Pause.ms(2000);
        List.of(primary, added).forEach(node -> node.kill(false));

        startAgain(added);
        assertThat(keysIn(added, 15495)).isOne();
        startAgain(primary);
        assertThat(primary.ask("GET", "{b}")).isEqualTo("0");
    }

    @Simulated
    @Tag("system")
    void aPlannedFailoverConfirmsNoWriteBeforeTheSuccessorHasItOnDisk() {
        replica.disk().syncMs(SYNC_MS);
        Thread.startVirtualThread(() -> {
            Pause.ms(20);
            replica.ask("CLUSTER", "FAILOVER");
        });
        assertThat(msOfWrite()).isGreaterThan(SYNC_MS_LEAST);
        await().until(() -> replica.view().isMine(3300));
    }

    @Simulated
    @Tag("system")
    void theTargetOfAMoveTakesTheSlotWhenItsReplicaHasTheKeysOnDisk() {
        JvmNode target = node(16000, 0);
        TrialDisk ofReplica = node(16000, 1).disk();
        ofReplica.full(true);
        assertThat(client.cli("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "3300", "3300", "NODE", target.id().hex())).isEqualTo("OK");
        Pause.ms(500);
        assertThat(primary.view().isMine(3300)).isTrue();

        ofReplica.full(false);
        await().until(() -> target.view().isMine(3300));
    }

    private Disk disk(int port, Disk ofIncrements) {
        Disk ofOthers = otherDisks.computeIfAbsent(port, _ -> new TrialDisk());
        return (Disk) Proxy.newProxyInstance(Disk.class.getClassLoader(), new Class<?>[] {Disk.class}, (_, method, arguments) -> {
            try {
                return method.invoke(method.getName().equals("append") ? ofIncrements : ofOthers, arguments);
            } catch (InvocationTargetException failure) {
                throw failure.getCause();
            }
        });
    }

    private JvmNode node(int slot, int rank) {
        return cluster.at(cluster.shardOfSlot(slot).get(rank));
    }

    /** Returns when the node has had the time for an election. */
    private void startAgain(JvmNode node) {
        node.start();
        Pause.ms(5000);
    }

    private static int keysIn(JvmNode node, int slot) {
        return Integer.parseInt(node.ask("CLUSTER", "COUNTKEYSINSLOT", Integer.toString(slot)));
    }

    private static void awaitCounted(JvmNode primary, int replicas) {
        await().until(() -> primary.ask("INFO", "replication").contains("write_quorum_replicas:" + replicas));
    }

    private static void configure(JvmNode node, String directive, String value) {
        assertThat(node.ask("CONFIG", "SET", directive, value)).isEqualTo("OK");
    }

    private long msOfWrite() {
        long begun = System.nanoTime();
        assertThat(client.cli("SET", "{b}", "1")).isEqualTo("OK");
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begun);
    }

    /** Lets the primary ask its replica for new offsets faster than the disk of the replica reaches them. */
    private void writeWithoutWaiting() {
        for (int i = 0; i < 60; i++) {
            Thread.startVirtualThread(() -> primary.ask("INCR", "{b}others"));
            Pause.ms(50);
        }
    }
}
