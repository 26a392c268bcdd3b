package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.simulation.Swept;
import io.granary.node.trial.JvmNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

/** As {@link ProtocolSweepTest}, for the clusters of {@link Shape} and for changes of the voters. */
@Tag("system")
class VoterSweepTest {

    private final List<String> brokenRules = new ArrayList<>();
    private DurableCluster cluster;
    private JvmNode p1;
    private JvmNode r1;
    private KeyWriters writers;

    private void start(Shape shape) throws IOException {
        GossipWatch.begin(brokenRules::add);
        cluster = shape.start(Sweep.NODE_TIMEOUT_MS);
        p1 = cluster.p1;
        r1 = node("R1");
        writers = new KeyWriters(cluster);
    }

    @AfterEach
    void stop() {
        cluster.close();
        assertThat(brokenRules).isEmpty();
    }

    @Swept(seeds = 1)
    void failoverInOneShard() throws IOException {
        start(Shape.ONE_SHARD);
        JvmNode r2 = node("R2");
        sweep(p1, r1, r2)
                .after(() -> cluster.isolate(p1))
                .step("a replica is elected", () -> r1.view().isMine(DurableCluster.SLOT) || r2.view().isMine(DurableCluster.SLOT))
                .step("all are reachable", this::heals)
                .play();
    }

    @Swept(seeds = 1)
    void exclusionWithAWitness() throws IOException {
        start(Shape.WITNESS);
        sweep(p1, r1, node("W"))
                .after(() -> cluster.isolate(r1))
                .step("P1 goes on alone", p1::writesAlone)
                .step("P1 has acknowledged writes", () -> {
                    writers.burst(2);
                    return true;
                })
                .step("all are reachable", this::heals)
                .play();
    }

    /** The two lists have no common node. No operator repeats a request, so a change that has begun must end by itself. */
    @Swept(seeds = 1)
    void twoRivalLists() throws IOException {
        start(Shape.ONE_SHARD);
        JvmNode r2 = node("R2");
        sweep(r1, r2)
                .after(() -> Thread.startVirtualThread(() -> r2.setsVoters(List.of(r2))))
                .step("the list of R1 holds", () -> r1.setsVoters(List.of(p1, r1)))
                .play();
    }

    @Swept(seeds = 1)
    void toTheOwnersAndBackDuringSlotMoves() throws IOException {
        start(Shape.TWO_SHARDS);
        JvmNode p2 = cluster.p2;
        sweep(p1, p2)
                .step("the move begins", () -> cluster.beginsMoveTo(p2))
                .step("the owners vote", () -> p1.setsVoters(List.of()))
                .step("the move back begins", () -> cluster.beginsMoveTo(p1))
                .step("the voters are named", () -> p2.setsVoters(List.of(p2, r1, node("R2"))))
                .play();
    }

    private Sweep sweep(JvmNode... parties) {
        return new Sweep(cluster, writers, parties);
    }

    private JvmNode node(String name) {
        return cluster.nodes().stream().filter(node -> node.toString().equals(name)).findFirst().orElseThrow();
    }

    private boolean heals() {
        cluster.heal();
        return true;
    }
}
