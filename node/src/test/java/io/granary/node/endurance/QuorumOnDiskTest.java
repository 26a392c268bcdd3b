package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.ClusterPlan;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.trial.Machines;
import io.granary.node.trial.Shards;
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

    private final Machines machines = new Machines();
    /** The disks of the machines have only the incremental files, so that a slow one delays no election. These have the other files. */
    private final Map<Integer, TrialDisk> otherDisks = new TreeMap<>();
    private EmbeddedCluster cluster;
    private EmbeddedNode primary;
    private EmbeddedNode replica;
    private Connection client;

    @BeforeEach
    void start() {
        cluster = machines.start(ClusterPlan.of(2, 1, "--appendonly", "yes", "--appendfsync", "always",
                "--cluster-write-quorum", "majority", "--cluster-node-timeout", "3000", "--logfile", "log"), this::disk);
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
    void aReplicaThatTakesOverAfterALossOfPowerHasTheLastWrite() {
        machines.of(replica).disk().syncMs(SYNC_MS);
        assertThat(client.cli("SET", "{b}", "last")).isEqualTo("OK");
        List.of(replica, primary).forEach(node -> machines.of(node).kill(true));

        machines.of(replica).start();
        assertThat(PlayCluster.ask(replica.port(), "CLUSTER", "FAILOVER", "TAKEOVER")).isEqualTo("OK");
        await().untilAsserted(() -> assertThat(PlayCluster.ask(replica.port(), "GET", "{b}")).isEqualTo("last"));
    }

    @Simulated
    void aReplyWaitsForTheDiskOfTheReplicaAndNoLonger() {
        machines.of(replica).disk().syncMs(SYNC_MS);
        Thread others = Thread.startVirtualThread(this::writeWithoutWaiting);
        for (int i = 0; i < 5; i++) {
            // a write may just miss a sync
            assertThat(msOfWrite()).isBetween(SYNC_MS_LEAST, 2L * SYNC_MS + 50 + STALL_MS_MAX);
        }
        await().until(() -> !others.isAlive());
    }

    @Simulated
    void theSettingsOfTheReplicaDecide() {
        machines.of(replica).disk().syncMs(SYNC_MS);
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
    void aReplicaWithAFullDiskConfirmsNoWrite() {
        machines.of(replica).disk().full(true);
        assertThat(client.cli("SET", "{b}", "1")).startsWith("(error) UNCONFIRMED");
        assertThat(client.cli("SET", "{b}", "2")).startsWith("(error) NOREPLICAS");

        machines.of(replica).disk().full(false);
        await().until(() -> client.cli("SET", "{b}", "3").equals("OK"));
    }

    @Simulated
    void aNewReplicaCountsWhenItsFileHasAllData() {
        EmbeddedNode added = node(16000, 1);
        otherDisks.get(added.port()).syncMs(SYNC_MS);
        assertThat(PlayCluster.ask(added.port(), "CLUSTER", "REPLICATE", primary.id().hex())).isEqualTo("OK");
        await().until(() -> PlayCluster.ask(added.port(), "CLUSTER", "COUNTKEYSINSLOT", "3300").equals("1"));
        Pause.ms(SYNC_MS);
        assertThat(client.cli("INFO", "replication")).contains("connected_slaves:2", "write_quorum_replicas:1");
        assertThat(client.cli("SET", "{b}", "1")).isEqualTo("OK");
        awaitCounted(primary, 2);
    }

    /** The files of the new replica still have the data of its former shard, at a higher offset than the primary's. */
    @Simulated
    @Tag("system")
    void aReplicaFromAnotherShardIsNotElectedWithItsOldFiles() {
        EmbeddedNode added = node(16000, 1);
        assertThat(PlayCluster.ask(node(16000, 0).port(), "SET", "{a}", "x".repeat(10_000))).isEqualTo("OK");
        assertThat(PlayCluster.ask(replica.port(), "CLUSTER", "REPLICATE", node(16000, 0).id().hex())).isEqualTo("OK");
        configure(added, "rdb-key-save-delay", "10000000");
        assertThat(PlayCluster.ask(added.port(), "CLUSTER", "REPLICATE", primary.id().hex())).isEqualTo("OK");
        await().until(() -> keysIn(added, 3300) == 1);
        Pause.ms(2000);
        List.of(primary, added).forEach(node -> machines.of(node).kill(false));

        startAgain(added);
        assertThat(keysIn(added, 15495)).isOne();
        startAgain(primary);
        assertThat(PlayCluster.ask(primary.port(), "GET", "{b}")).isEqualTo("0");
    }

    @Simulated
    void aPlannedFailoverConfirmsNoWriteBeforeTheSuccessorHasItOnDisk() {
        machines.of(replica).disk().syncMs(SYNC_MS);
        Thread.startVirtualThread(() -> {
            Pause.ms(20);
            PlayCluster.ask(replica.port(), "CLUSTER", "FAILOVER");
        });
        assertThat(msOfWrite()).isGreaterThan(SYNC_MS_LEAST);
        await().until(() -> replica.view().isMine(3300));
    }

    @Simulated
    void theTargetOfAMoveTakesTheSlotWhenItsReplicaHasTheKeysOnDisk() {
        EmbeddedNode target = node(16000, 0);
        TrialDisk ofReplica = machines.of(node(16000, 1)).disk();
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

    private EmbeddedNode node(int slot, int rank) {
        int port = new Shards(cluster).ofSlot(slot).get(rank);
        return cluster.nodes().stream().filter(node -> node.port() == port).findFirst().orElseThrow();
    }

    /** Returns when the node has had the time for an election. */
    private void startAgain(EmbeddedNode node) {
        machines.of(node).start();
        Pause.ms(5000);
    }

    private static int keysIn(EmbeddedNode node, int slot) {
        return Integer.parseInt(PlayCluster.ask(node.port(), "CLUSTER", "COUNTKEYSINSLOT", Integer.toString(slot)));
    }

    private static void awaitCounted(EmbeddedNode primary, int replicas) {
        await().until(() -> PlayCluster.ask(primary.port(), "INFO", "replication").contains("write_quorum_replicas:" + replicas));
    }

    private static void configure(EmbeddedNode node, String directive, String value) {
        assertThat(PlayCluster.ask(node.port(), "CONFIG", "SET", directive, value)).isEqualTo("OK");
    }

    private long msOfWrite() {
        long begun = System.nanoTime();
        assertThat(client.cli("SET", "{b}", "1")).isEqualTo("OK");
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begun);
    }

    /** Lets the primary ask its replica for new offsets faster than the disk of the replica reaches them. */
    private void writeWithoutWaiting() {
        for (int i = 0; i < 60; i++) {
            Thread.startVirtualThread(() -> PlayCluster.ask(primary.port(), "INCR", "{b}others"));
            Pause.ms(50);
        }
    }
}
