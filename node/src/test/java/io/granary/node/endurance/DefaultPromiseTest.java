package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.trial.JvmNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** Which promise a cluster has, depending on the configuration files of its nodes. P1 has the slot of the tag {b}. */
@Tag("system")
class DefaultPromiseTest {

    private static final int NODE_TIMEOUT_MS = 3000;
    private static final int SETTLED_MS = 5000;
    /** So long a restarted primary without the promise waits for a replica. */
    private static final int DEAD_REPLICA_MS = 60_000;
    /** Such nodes store no promise, like Redis and release 0.7. */
    private static final String WITHOUT_PROMISE = "cluster-promise off\ncluster-shared \"\"";

    @TempDir
    private Path folder;
    private DurableCluster cluster;
    private JvmNode r1;

    private void start(String lines) throws IOException {
        configure(lines);
        cluster = new DurableCluster(NODE_TIMEOUT_MS, "--include", folder.resolve("granary.conf").toString());
        r1 = cluster.newReplica("R1", cluster.p1);
    }

    /** For the nodes that start from now on. */
    private void configure(String lines) throws IOException {
        Files.writeString(folder.resolve("granary.conf"), lines + "\n");
    }

    @AfterEach
    void stop() {
        cluster.close();
        DurableCluster.requireNoLoggedFault();
    }

    private static boolean has(JvmNode node, String promise) {
        String info = node.ask("INFO", "promise");
        return info.contains("promise:" + promise + "\r\n") && info.contains("promise_saved:1");
    }

    private void requirePromise(String promise) {
        Pause.ms(SETTLED_MS);
        cluster.await("all nodes have the promise " + promise,
                () -> cluster.nodes().stream().filter(JvmNode::isRunning).allMatch(node -> has(node, promise)));
    }

    private void restart(List<JvmNode> nodes) {
        nodes.forEach(JvmNode::terminate);
        nodes.forEach(JvmNode::start);
    }

    private void write() {
        cluster.await("P1 acknowledges a write", () -> cluster.p1.accepts("SET", "{b}", "acknowledged"));
    }

    @Simulated(seeds = 3)
    void aNewClusterKeepsItsFirstWriteThroughABlackout() throws IOException {
        start("");
        write();
        assertThat(cluster.nodes()).allMatch(node -> node.ask("INFO", "promise").contains("write_quorum:majority"));

        DurableCluster.fail(cluster.nodes(), true);
        cluster.nodes().forEach(JvmNode::start);
        cluster.await("the shard has the write",
                () -> Stream.of(cluster.p1, r1).anyMatch(node -> node.ask("GET", "{b}").equals("acknowledged")));
        assertThat(cluster.owner().ask("INFO", "promise")).contains("write_quorum:majority");
    }

    @Simulated
    void aNewMemberAdoptsThePromiseOfACache() throws IOException {
        start(WITHOUT_PROMISE);
        configure("");
        cluster.newReplica("R2", cluster.p2);
        requirePromise("off");
    }

    @Simulated
    void aNewMemberDoesNotWeakenItsCluster() throws IOException {
        start("");
        Pause.ms(SETTLED_MS);
        cluster.newMember("P4", "--cluster-promise", "off");
        requirePromise("on");
    }

    @Simulated
    void aStoredOffStays() throws IOException {
        start("");
        assertThat(cluster.p1.accepts("CLUSTER", "PROMISE", "OFF")).isTrue();
        requirePromise("off");
        restart(cluster.nodes());
        requirePromise("off");
    }

    @Simulated(seeds = 3)
    void aClusterWithoutAPromiseGetsItAtItsNextStart() throws IOException {
        start(WITHOUT_PROMISE);
        configure("");
        restart(cluster.nodes());
        requirePromise("on");
        cluster.awaitCountedReplicas();

        JvmNode owner = cluster.owner();
        JvmNode replica = owner == r1 ? cluster.p1 : r1;
        assertThat(owner.ask("SET", "{b}", "acknowledged")).isEqualTo("OK");
        owner.kill(true);
        cluster.await("the replica has the write", () -> replica.ask("GET", "{b}").equals("acknowledged"));
    }

    @Simulated(seeds = 3)
    void aDeadReplicaDoesNotStopAClusterThatGetsThePromise() throws IOException {
        start(WITHOUT_PROMISE);
        write();
        r1.kill(true);
        configure("");
        restart(List.of(cluster.p1, cluster.p2, cluster.p3));
        cluster.await("P1 serves", () -> cluster.p1.ask("GET", "{b}").equals("acknowledged"));
        requirePromise("on");
        write();
    }

    @Simulated
    void aDeadReplicaDoesNotStopItAfterACrashEither() throws IOException {
        start(WITHOUT_PROMISE);
        write();
        DurableCluster.fail(cluster.nodes(), true);
        configure("");
        List.of(cluster.p1, cluster.p2, cluster.p3).forEach(JvmNode::start);
        Pause.ms(DEAD_REPLICA_MS);
        cluster.await("P1 serves", () -> cluster.p1.ask("GET", "{b}").equals("acknowledged"));
        requirePromise("on");
    }

    @Simulated
    void aNodeThatIsResetLeavesThePromiseBehind() throws IOException {
        start("");
        assertThat(cluster.p1.accepts("CLUSTER", "PROMISE", "OFF")).isTrue();
        requirePromise("off");
        assertThat(r1.accepts("CLUSTER", "RESET", "HARD")).isTrue();
        cluster.await("R1 has the default", () -> has(r1, "on"));
    }

    @Simulated
    void theQuorumOfAnOlderFileIsALowerBound() throws IOException {
        configure("cluster-write-quorum zones\ncluster-linearizable-reads yes\ncluster-replica-exclusion no");
        cluster = new DurableCluster(NODE_TIMEOUT_MS, "--include", folder.resolve("granary.conf").toString());
        requirePromise("zones");
        assertThat(cluster.p1.ask("CLUSTER", "PROMISE", "ON")).contains("Remove that line");

        configure("");
        restart(cluster.nodes());
        requirePromise("zones");
        assertThat(cluster.p1.accepts("CLUSTER", "PROMISE", "ON")).isTrue();
        requirePromise("on");
    }
}
