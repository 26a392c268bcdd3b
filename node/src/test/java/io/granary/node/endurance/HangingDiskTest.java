package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.kit.OneRequest;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.JvmNode;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

/** With the promise, a shard goes on while one of its disks hangs. That node can save neither its data nor its nodes file. */
@Tag("system")
class HangingDiskTest {

    private static final int NODE_TIMEOUT_MS = 3000;

    private DurableCluster cluster;
    private JvmNode primary;
    private JvmNode replica;
    private KeyWriters writers;

    private void start(String appendfsync) throws IOException {
        cluster = new DurableCluster(NODE_TIMEOUT_MS, "--cluster-promise", "on", "--appendfsync", appendfsync);
        primary = cluster.p1;
        replica = cluster.newReplica("R1", primary);
        cluster.awaitCountedReplicas();
        writers = new KeyWriters(cluster);
        writers.trickle();
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Simulated
    void aPrimaryHandsOverAfterANodeTimeout() throws IOException {
        start("always");
        primary.disk().hang(false);
        assertThat(msUntilTakeOver()).isBetween(NODE_TIMEOUT_MS * 9L / 10, NODE_TIMEOUT_MS + 1500L);
        goesOnWithout(primary, replica);
    }

    @Simulated
    void aPrimaryThatSyncsEachSecondHandsOver() throws IOException {
        start("everysec");
        primary.disk().hang(false);
        assertThat(msUntilTakeOver()).isLessThan(2L * NODE_TIMEOUT_MS);
        goesOnWithout(primary, replica);
    }

    /** The replica and the witness are a majority without the vote that the primary cannot store. */
    @Simulated
    void theOnlyPrimaryHandsOverIfTheVotersAreNamed() throws IOException {
        cluster = Shape.WITNESS.start(NODE_TIMEOUT_MS);
        primary = cluster.p1;
        replica = cluster.nodes().get(1);
        writers = new KeyWriters(cluster);
        writers.trickle();
        primary.disk().hang(false);
        assertThat(msUntilTakeOver()).isLessThan(2L * NODE_TIMEOUT_MS);
        goesOnWithout(primary, replica);
    }

    /** Without a sync for each write, the event loop writes to the file itself. */
    @Simulated
    void aPrimaryWhoseEventLoopWaitsForTheDiskIsReplaced() throws IOException {
        start("no");
        primary.disk().hang(true);
        assertThat(msUntilTakeOver()).isLessThan(4L * NODE_TIMEOUT_MS);
        goesOnWithout(primary, replica);
    }

    /** Such a primary would give no vote when another one fails. */
    @Simulated
    void aPrimaryThatWaitsOnlyForItsNodesFileHandsOver() throws IOException {
        start("no");
        primary.disk().hang(false);
        cluster.newNode("N").ask("CLUSTER", "MEET", "127.0.0.1", Integer.toString(primary.port()));
        assertThat(msUntilTakeOver()).isLessThan(2L * NODE_TIMEOUT_MS);
        writers.check();
    }

    @Simulated
    void aPrimaryGoesOnWithoutAReplicaWhoseDiskHangs() throws IOException {
        start("always");
        replica.disk().hang(true);
        goesOnWithout(replica, primary);
    }

    @Simulated
    void aPrimaryStaysWhileItsReplicaIsUnfit() throws IOException {
        start("always");
        primary.disk().hang(false);
        staysWith("cluster-replica-no-failover", "yes", "has cluster-replica-no-failover yes");
        staysWith("maxmemory", "1", "has too little maxmemory");
        assertThat(replica.accepts("CONFIG", "SET", "cluster-replica-no-failover", "no", "replica-priority", "0")).isTrue();
        Pause.ms(NODE_TIMEOUT_MS);
        staysWith("maxmemory", "0", "has replica-priority 0");

        assertThat(replica.accepts("CONFIG", "SET", "replica-priority", "1")).isTrue();
        assertThat(msUntilTakeOver()).isLessThan(2L * NODE_TIMEOUT_MS);
    }

    private void staysWith(String directive, String value, String reason) {
        assertThat(replica.accepts("CONFIG", "SET", directive, value)).isTrue();
        Pause.ms(3L * NODE_TIMEOUT_MS / 2);
        assertThat(primary.view().isMine(DurableCluster.SLOT)).isTrue();
        assertThat(OneRequest.cli(primary.port(), "PROBLEMS")).contains(reason);
    }

    /** The disks take turns, so the other node looks healthy each time. */
    @Simulated
    void aPrimaryHandsBackOnlyAfterTwiceTheStallOfItsPredecessor() throws IOException {
        start("everysec");
        primary.disk().hang(false);
        msUntilTakeOver();
        primary.disk().recover();
        cluster.awaitCountedReplicas();

        replica.disk().hang(false);
        Pause.ms(7L * NODE_TIMEOUT_MS / 4);
        assertThat(replica.view().isMine(DurableCluster.SLOT)).isTrue();
        assertThat(OneRequest.cli(replica.port(), "PROBLEMS")).contains("has no better disk");
        Pause.ms(NODE_TIMEOUT_MS);
        assertThat(primary.view().isMine(DurableCluster.SLOT)).isTrue();
    }

    @Simulated
    void thePauseBetweenFailedAttemptsDoubles() throws IOException {
        start("always");
        assertThat(replica.accepts("ACL", "SETUSER", "default", "-cluster|failover")).isTrue();
        primary.disk().hang(false);
        Pause.ms(7L * NODE_TIMEOUT_MS);
        assertThat(Simulation.lines()).filteredOn(line -> line.text().contains("to take over because the disk hangs")).hasSize(3);
    }

    private long msUntilTakeOver() {
        long begunNanos = Simulation.nowNanos();
        cluster.await("the replica takes over", () -> replica.view().isMine(DurableCluster.SLOT));
        return TimeUnit.NANOSECONDS.toMillis(Simulation.nowNanos() - begunNanos);
    }

    private void goesOnWithout(JvmNode hanging, JvmNode healthy) throws IOException {
        cluster.await("the shard takes a write", () -> healthy.accepts("SET", "{b}", "1"));
        for (int second = 0; second < 5; second++) {
            Pause.ms(1000);
            assertThat(healthy.ask("SET", "{b}", "2")).isEqualTo("OK");
        }
        hanging.disk().recover();
        cluster.awaitCountedReplicas();
        writers.checkWholeCluster();
    }
}
