package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.JvmNode;
import io.granary.slots.Slot;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

/** Each {@link Shape} outlives the loss of each node and link, and one shard grows and shrinks. The history is linearizable. */
@Tag("system")
class SmallClustersTest {

    private static final int NODE_TIMEOUT_MS = 1000;
    private static final Duration AFTER_KILL = Duration.ofMillis(500);
    private static final Duration AFTER_SILENCE = Duration.ofMillis(NODE_TIMEOUT_MS + 1000);
    private static final int GROWN_SHARDS = 4;

    private final List<String> brokenRules = new ArrayList<>();
    private DurableCluster cluster;
    private KeyWriters writers;
    private HistoryClients clients;

    private void start(Shape shape) throws IOException {
        GossipWatch.begin(brokenRules::add);
        cluster = shape.start(NODE_TIMEOUT_MS);
        writers = new KeyWriters(cluster);
        clients = new HistoryClients(cluster);
    }

    private void check() throws IOException {
        clients.check();
        writers.checkWholeCluster();
        assertThat(brokenRules).isEmpty();
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Simulated
    void oneShardOutlivesEachNode() throws IOException {
        loseEachNode(Shape.ONE_SHARD);
    }

    @Simulated
    void twoNodesAndAWitnessOutliveEachNode() throws IOException {
        loseEachNode(Shape.WITNESS);
    }

    @Simulated
    void twoShardsOutliveEachNode() throws IOException {
        loseEachNode(Shape.TWO_SHARDS);
    }

    @Simulated
    void oneShardOutlivesEachLink() throws IOException {
        start(Shape.ONE_SHARD);
        List<JvmNode> nodes = cluster.nodes();
        for (int i = 0; i < nodes.size(); i++) {
            JvmNode one = nodes.get(i);
            JvmNode other = nodes.get((i + 1) % nodes.size());
            one.host().cutTowards(other.host());
            other.host().cutTowards(one.host());
            cluster.await(one + " misses " + other, () -> !one.view().reaches(other.id()));
            awaitWritesAt(nodes);
            recover();
        }
        check();
    }

    @Simulated
    void allThreeVolumesAreReplacedInTurn() throws IOException {
        start(Shape.ONE_SHARD);
        for (JvmNode old : cluster.nodes()) {
            old.kill(true);
            awaitWritesAt(cluster.running());
            cluster.await("all forget " + old, () -> cluster.forgets(old));
            JvmNode fresh = cluster.newReplica(old + "-new", cluster.owner());
            cluster.await(fresh + " votes", () -> fresh.setsVoters(cluster.running()));
            cluster.awaitCountedReplicas();
            writers.writeToEachSlot();
        }
        check();
    }

    @Simulated
    void oneShardGrowsToFourAndBack() throws IOException {
        start(Shape.ONE_SHARD);
        List<JvmNode> added = new ArrayList<>();
        for (int shard = 1; shard < GROWN_SHARDS; shard++) {
            added.add(cluster.newMember("P" + (shard + 1)));
            move(shard, cluster.p1, added.getLast());
        }
        assertThat(cluster.p1.view().size()).isEqualTo(GROWN_SHARDS);
        lose(cluster.p1, JvmNode::kill, AFTER_KILL);
        for (int shard = 1; shard < GROWN_SHARDS; shard++) {
            JvmNode leaver = added.get(shard - 1);
            move(shard, leaver, cluster.owner());
            leaver.kill();
            cluster.await("all forget " + leaver, () -> cluster.forgets(leaver));
        }
        cluster.awaitCountedReplicas();
        assertThat(cluster.p1.view().size()).isOne();
        lose(cluster.owner(), JvmNode::kill, AFTER_KILL);
        check();
    }

    private void move(int share, JvmNode source, JvmNode target) {
        int first = Slot.COUNT * share / GROWN_SHARDS;
        int last = first + Slot.COUNT / GROWN_SHARDS - 1;
        cluster.await("the move begins", () -> source.accepts(
                "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", Integer.toString(first), Integer.toString(last), "NODE", target.id().hex()));
        cluster.await(target + " has the slots", () -> target.view().isMine(first) && cluster.isWhole());
        writers.writeToEachSlot();
    }

    private void loseEachNode(Shape shape) throws IOException {
        start(shape);
        cluster.nodes().forEach(node -> lose(node, JvmNode::kill, AFTER_KILL));
        cluster.nodes().forEach(node -> lose(node, lost -> cluster.isolate(lost), AFTER_SILENCE));
        cluster.nodes().forEach(node -> lose(node, lost -> DurableCluster.reject(lost, cluster.nodes()), AFTER_SILENCE));
        check();
    }

    private void lose(JvmNode node, Consumer<JvmNode> fault, Duration limit) {
        // a voter that has just started does not vote yet
        Pause.ms(NODE_TIMEOUT_MS);
        writers.writeToEachSlot();
        Simulation.note(node + " is lost");
        fault.accept(node);
        long lostNanos = System.nanoTime();
        awaitWritesAt(cluster.running().stream().filter(other -> other != node).toList());
        assertThat(Duration.ofNanos(System.nanoTime() - lostNanos)).as("the time without writes and %s", node).isLessThan(limit);
        if (!node.isRunning()) {
            node.start();
        }
        recover();
    }

    /** The two keys belong to the first and the last shard. */
    private void awaitWritesAt(List<JvmNode> nodes) {
        for (String key : List.of("{b}probe", "{a}probe")) {
            cluster.await("a node takes " + key, () -> nodes.stream().anyMatch(node -> node.accepts("SET", key, "1")));
        }
    }

    private void recover() {
        cluster.heal();
        cluster.awaitCountedReplicas();
    }
}
