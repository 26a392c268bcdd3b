package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.NodePorts;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.kit.OneRequest;
import io.granary.node.simulation.Simulated;
import io.granary.node.trial.JvmNode;
import io.granary.slots.kit.Connection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

/** Three nodes lose no accepted job ({@link JobQueue}) in a fault, and repeat none in a planned operation. */
@Tag("system")
class JobQueueTest {

    private static final int NODE_TIMEOUT_MS = 1000;
    /** Longer than the timeouts of the nodes, of the write quorum and of the clients. */
    private static final int OUTAGE_MS = 3500;
    /** The latency of the nodes, so that replies are pending at any moment. */
    private static final int DELAY_MS = 2;

    private final Map<JvmNode, Integer> ports = new LinkedHashMap<>();
    private final AtomicInteger connections = new AtomicInteger();
    private DurableCluster cluster;
    private JobQueue queue;

    private void start() {
        cluster = Shape.ONE_SHARD.start(NODE_TIMEOUT_MS, "--repl-backlog-size", "1mb", "--io-threads", "3");
        cluster.nodes().forEach(this::openPorts);
    }

    private void openPorts(JvmNode node) {
        String port = ports.computeIfAbsent(node, _ -> NodePorts.next()).toString();
        assertThat(node.ask("CONFIG", "SET", "standalone-port", port, "sentinel-port", Integer.toString(NodePorts.next()))).isEqualTo("OK");
        node.host().delayMs(DELAY_MS);
    }

    private void startWithDirectClients() {
        start();
        queue = new JobQueue(cluster, () -> ports.get(primary()));
    }

    private void startWithClientsAtEachNode() {
        start();
        List<Integer> all = List.copyOf(ports.values());
        queue = new JobQueue(cluster, () -> all.get(connections.incrementAndGet() % all.size()));
    }

    /** The node that a Sentinel names. */
    private JvmNode primary() {
        return cluster.running().stream().filter(node -> node.view().isMine(0))
                .max(Comparator.comparingLong(node -> node.view().myself().configEpoch())).orElse(cluster.p1);
    }

    private List<JvmNode> replicas() {
        return cluster.nodes().stream().filter(node -> node != primary()).toList();
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    /** The first node is the primary. One of the others is its successor when its turn comes. */
    private void atEachNode(Consumer<JvmNode> event) {
        for (JvmNode node : cluster.nodes()) {
            queue.rush();
            event.accept(node);
            cluster.awaitCountedReplicas();
            Pause.ms(NODE_TIMEOUT_MS);
        }
    }

    private void restart(JvmNode node) {
        cluster.awaitAbsenceOf(List.of(node));
        node.start();
        openPorts(node);
    }

    private void failOver() {
        JvmNode successor = replicas().getFirst();
        assertThat(successor.ask("CLUSTER", "FAILOVER")).isEqualTo("OK");
        cluster.await(successor + " takes over", () -> primary() == successor);
    }

    @Simulated
    void noKillLosesAJob() {
        startWithDirectClients();
        atEachNode(node -> {
            node.kill();
            restart(node);
        });
        queue.finish();
    }

    @Simulated
    void aKillRepeatsAtMostOneJobOfEachWorkerThroughAnyNode() {
        startWithClientsAtEachNode();
        atEachNode(node -> {
            node.kill();
            restart(node);
        });
        assertThat(queue.finish()).as("repeated jobs").isLessThanOrEqualTo(cluster.nodes().size() * JobQueue.WORKERS);
    }

    @Simulated
    void noPauseOrPartitionOfAForwardingNodeLosesAJob() {
        startWithClientsAtEachNode();
        atEachNode(node -> node.pauseWhile(() -> Pause.ms(OUTAGE_MS)));
        atEachNode(node -> {
            cluster.isolate(node);
            Pause.ms(OUTAGE_MS);
            cluster.heal(node);
        });
        queue.finish();
    }

    @Simulated
    void noPauseLosesAJob() {
        startWithDirectClients();
        atEachNode(node -> node.pauseWhile(() -> Pause.ms(OUTAGE_MS)));
        queue.rush();
        List<JvmNode> both = replicas();
        both.getFirst().pauseWhile(() -> both.getLast().pauseWhile(() -> Pause.ms(OUTAGE_MS)));
        queue.finish();
    }

    @Simulated
    void noPartitionLosesAJob() {
        startWithDirectClients();
        atEachNode(node -> {
            cluster.isolate(node);
            Pause.ms(OUTAGE_MS);
            cluster.heal(node);
        });
        queue.finish();
    }

    @Simulated
    void theCrashOfAFormerPrimaryThatForwardsItsWorkersLosesNoJob() {
        startWithDirectClients();
        queue.rush();
        failOver();
        Pause.ms(2 * NODE_TIMEOUT_MS);
        queue.rush();
        cluster.p1.kill();
        assertThat(queue.finish()).as("repeated jobs").isLessThanOrEqualTo(JobQueue.WORKERS);
    }

    /** With some seeds, the news of the failover is read before the first tick. */
    @Simulated(seeds = 12)
    void aStalePopOfAReplacedPrimaryLosesNoJob() {
        start();
        Connection worker = Connection.raw(ports.get(cluster.p1));
        assertThat(worker.cli("LPUSH", "jobs", "mail")).isEqualTo("(integer) 1");
        cluster.p1.pauseWhile(() -> {
            try (worker) {
                worker.request("BRPOP", "jobs", "1");
                Pause.ms(OUTAGE_MS);
                cluster.await("a replica takes over", () -> primary() != cluster.p1);
            }
        });
        Pause.ms(OUTAGE_MS);
        assertThat(OneRequest.tryAsk(ports.get(primary()), "LLEN", "jobs")).isEqualTo("1");
    }

    @Simulated
    void aPlannedFailoverDeliversAllReplies() {
        startWithClientsAtEachNode();
        atEachNode(_ -> failOver());
        assertThat(queue.finish()).as("repeated jobs").isZero();
    }

    @Simulated
    void aRollingRestartDeliversAllReplies() {
        startWithClientsAtEachNode();
        atEachNode(node -> {
            node.terminate();
            restart(node);
        });
        assertThat(queue.finish()).as("repeated jobs").isZero();
    }

    /** On the way back, the source gives up its last slot while its replica lags. */
    @Simulated
    void aSlotMigrationDeliversAllReplies() {
        startWithClientsAtEachNode();
        JvmNode other = cluster.newMember("P2");
        JvmNode lagging = cluster.newReplica("R3", other);
        cluster.awaitCountedReplicas();
        migrate(cluster.p1, other);
        lagging.host().delayMs(100);
        migrate(other, cluster.p1);
        assertThat(queue.finish()).as("repeated jobs").isZero();
    }

    private void migrate(JvmNode source, JvmNode target) {
        queue.rush();
        assertThat(source.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", "0", "NODE", target.id().hex())).isEqualTo("OK");
        cluster.await(target + " has the slot", () -> target.view().isMine(0) && cluster.isWhole());
    }

    @Simulated
    void aWithheldReplyOutlastsThePauseOfBothReplicas() {
        start();
        try (Connection worker = Connection.raw(ports.get(cluster.p1))) {
            assertThat(worker.cli("LPUSH", "jobs", "mail")).isEqualTo("(integer) 1");
            List<JvmNode> both = replicas();
            both.forEach(JvmNode::pause);
            assertThat(worker.request("RPOP", "jobs").isSilent(OUTAGE_MS)).isTrue();
            both.forEach(JvmNode::resume);
            assertThat(worker.reply()).isEqualTo("\"mail\"");
        }
    }

    @Simulated
    void aReplacedPrimaryClosesTheConnectionOfAWithheldReply() {
        start();
        try (Connection producer = Connection.raw(ports.get(cluster.p1))) {
            assertThat(producer.cli("LPUSH", "jobs", "first")).isEqualTo("(integer) 1");
            cluster.isolate(cluster.p1);
            assertThat(producer.request("LPUSH", "jobs", "second").isSilent(OUTAGE_MS)).isTrue();
            cluster.await("a replica takes over", () -> primary() != cluster.p1);
            cluster.heal(cluster.p1);
            assertThat(producer.rest()).isEmpty();
        }
    }
}
