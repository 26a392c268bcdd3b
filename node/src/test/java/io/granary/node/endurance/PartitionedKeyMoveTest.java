package io.granary.node.endurance;

import static io.granary.node.endurance.DurableCluster.SLOT;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.ClusterView;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Host;
import io.granary.node.simulation.Simulation;
import io.granary.node.simulation.Swept;
import io.granary.node.trial.JvmNode;
import java.io.IOException;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

/**
 * A partition begins at any moment of a key-by-key migration from P2 to P3, and lasts until the majority has elected new primaries. The
 * operator reaches all nodes, and continues until a command fails. Afterwards each slot must have one owner, and clients must find each
 * acknowledged key, both without the operator. A case is named {@code MOMENT/MINORITY/SEQUEL}.
 */
@Tag("system")
class PartitionedKeyMoveTest {

    private static final int SHARDS = 5;
    private static final int PARTITION_MS = 5 * Sweep.NODE_TIMEOUT_MS;

    /** What happens as the partition heals. */
    private enum Sequel { NOTHING, SOURCE_RESTARTS, SOURCE_DIES, TARGET_RESTARTS, TARGET_DIES }

    private record Partition(List<JvmNode> minority, Sequel sequel) {
        @Override
        public String toString() {
            return minority.stream().map(JvmNode::toString).collect(Collectors.joining("+")) + "/" + sequel;
        }
    }

    private DurableCluster cluster;
    private JvmNode source;
    private JvmNode target;
    private JvmNode r2;
    private JvmNode r3;
    private KeyWriters writers;
    private KeyByKeyMove move;

    private void start(String... directives) throws IOException {
        cluster = new DurableCluster(SHARDS, Sweep.NODE_TIMEOUT_MS, directives);
        source = cluster.p2;
        target = cluster.p3;
        r2 = cluster.newReplica("R2", source);
        r3 = cluster.newReplica("R3", target);
        cluster.awaitCountedReplicas();
        // as after the first slot of a reshard, the target needs no majority for a new epoch
        assertThat(target.ask("CLUSTER", "BUMPEPOCH")).matches("(BUMPED|STILL).*");
        writers = new KeyWriters(cluster);
        move = new KeyByKeyMove(cluster, source, target);
        Pause.ms(Sweep.NODE_TIMEOUT_MS);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Swept(cases = 3)
    void withAWriteQuorum() throws IOException {
        start();
        writers.trickle();
        sweep(List.of(move::opens, () -> move.moves(10), () -> move.moves(Integer.MAX_VALUE), this::targetCloses, this::sourceCloses));
    }

    /** A failover may lose the writes that a primary makes in a minority, so the keys move before the partition. */
    @Swept(cases = 3)
    void withAsynchronousReplication() throws IOException {
        start("--cluster-promise", "off", "--cluster-replica-validity-factor", "0");
        assertThat(move.opens() && move.moves(Integer.MAX_VALUE)).isTrue();
        sweep(List.of(this::targetCloses, this::sourceCloses));
    }

    private boolean targetCloses() {
        return KeyByKeyMove.sets(target, "NODE", target);
    }

    private boolean sourceCloses() {
        return KeyByKeyMove.sets(source, "NODE", target);
    }

    private void sweep(List<BooleanSupplier> steps) throws IOException {
        Host operator = Simulation.newHost("operator");
        ProtocolMoments moments = new ProtocolMoments(Stream.of(operator, source.host(), target.host(), r2.host(), r3.host())
                .collect(Collectors.toMap(host -> host, Host::name)));
        operator.run(() -> Thread.startVirtualThread(() -> operate(steps)));
        List<Partition> partitions = Stream.of(List.of(source, r2, target), List.of(source, target), List.of(source, target, r3),
                        List.of(source), List.of(target), List.of(r2, target))
                .flatMap(minority -> Stream.of(Sequel.values()).map(sequel -> new Partition(minority, sequel)))
                // the source has excluded R2 by then, so its shard must wait for it
                .filter(partition -> !partition.equals(new Partition(List.of(r2, target), Sequel.SOURCE_DIES))).toList();
        moments.awaitCase(partitions).ifPresent(partition -> suffer(partition, operator));
        cluster.await("the move ends", move::ends);
        writers.checkWholeCluster();
    }

    private static void operate(List<BooleanSupplier> steps) {
        for (BooleanSupplier step : steps) {
            Simulation.note("next step");
            Pause.ms(1);
            if (!step.getAsBoolean()) {
                break;
            }
        }
        ProtocolMoments.noteEnd();
    }

    private void suffer(Partition partition, Host operator) {
        cluster.isolate(partition.minority.toArray(JvmNode[]::new));
        Pause.ms(PARTITION_MS);
        operator.kill(false, () -> { });
        switch (partition.sequel) {
            case NOTHING -> { }
            case SOURCE_RESTARTS, SOURCE_DIES -> source.kill(true);
            case TARGET_RESTARTS, TARGET_DIES -> target.kill(true);
        }
        cluster.heal();
        if (partition.sequel == Sequel.SOURCE_DIES || partition.sequel == Sequel.TARGET_DIES) {
            awaitService();
        }
        cluster.startAllBut(List.of());
        awaitService();
    }

    private void awaitService() {
        cluster.await("each slot has one owner", this::hasOneOwnerPerSlot);
        cluster.await("each key is readable", writers::findsEachKey);
    }

    /** The owners are among the nodes that agree, so each claims its slots. */
    private boolean hasOneOwnerPerSlot() {
        List<ClusterView> views = cluster.running().stream().map(JvmNode::view).toList();
        return views.stream().allMatch(ClusterView::ok) && views.stream().anyMatch(view -> view.isMine(SLOT))
                && views.stream().map(PartitionedKeyMoveTest::owners).distinct().count() == 1;
    }

    private static List<String> owners(ClusterView view) {
        return view.ranges().stream().map(range -> range.first() + "-" + range.last() + " " + range.owner().id()).toList();
    }
}
