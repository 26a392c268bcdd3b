package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

/**
 * Slot moves change the set of voters by two, and a partition hides this from P2. P2 must not keep its lease from a majority of the old
 * set, while a majority of the new set elects its replica R2.
 */
@Tag("system")
class ChangingVotersTest {

    private static final int NODE_TIMEOUT_MS = 2000;
    private static final int WRITES = 8;

    private DurableCluster cluster;
    private DurableNode r2;
    private DurableNode p4;

    @BeforeEach
    void start() {
        cluster = new DurableCluster(NODE_TIMEOUT_MS, "--cluster-replica-exclusion", "yes", "--cluster-require-full-coverage", "no");
        r2 = cluster.newReplica("R2", cluster.p2);
        p4 = cluster.newMember("P4");
        cluster.awaitCountedReplicas();
    }

    @AfterEach
    void stop() {
        cluster.close();
        DurableCluster.requireNoLoggedFault();
    }

    @Simulated
    void aPrimaryGivesAllItsSlotsToAnEmptyOne() {
        moveUntilClaim(cluster.p1, 0, 5460, p4);

        cluster.cutOffMachine(cluster.p1, cluster.p2);
        requireOneWriter();
    }

    @Simulated
    void threeEmptyPrimariesHaveUnconfirmedClaims() {
        DurableNode p5 = cluster.newMember("P5");
        DurableNode p6 = cluster.newMember("P6");
        cluster.awaitCountedReplicas();
        moveUntilClaim(cluster.p1, 0, 0, p4);
        cluster.cutOff(p4, true);
        moveUntilClaim(cluster.p2, 5461, 5461, p5);
        cluster.cutOff(p5, true);
        moveUntilClaim(cluster.p3, 16_383, 16_383, p6);

        cluster.cutOffMachine(cluster.p1, cluster.p2);
        cluster.connect(List.of(cluster.p3, r2, p4, p5, p6));
        requireOneWriter();
    }

    @Simulated
    void twoPrimariesHaveGivenTheirLastSlotsAwayAndDoNotKnowIt() {
        DurableNode p5 = cluster.newMember("P5");
        moveUntilClaim(cluster.p1, 0, 0, p4);
        moveUntilClaim(cluster.p3, 16_383, 16_383, p5);
        cluster.awaitCountedReplicas();
        moveUntilClaim(p4, 0, 0, cluster.p1);
        List.of(cluster.p2, p4, p5).forEach(node -> cluster.p1.host().cutTowards(node.host()));
        List.of(cluster.p3, r2).forEach(node -> node.host().cutTowards(p4.host()));
        moveUntilClaim(p5, 16_383, 16_383, cluster.p3);

        cluster.cutOffMachine(cluster.p2, p4, p5);
        // P3 tells P2 of the first move, so neither side may have a majority
        requireNoLostWrite();
    }

    @Simulated
    void aPrimaryMissesTwoCompleteMoves() {
        DurableNode p5 = cluster.newMember("P5");
        cluster.awaitCountedReplicas();
        cluster.cutOff(cluster.p2, true);
        moveUntilClaim(cluster.p1, 0, 0, p4);
        cluster.await("P4 is sure", () -> p4.view().handOvers().none());
        moveUntilClaim(cluster.p3, 16_383, 16_383, p5);
        cluster.await("P5 is sure", () -> p5.view().handOvers().none());

        cluster.cutOffMachine(cluster.p1, cluster.p2);
        cluster.connect(List.of(cluster.p1, cluster.p2));
        requireOneWriter();
    }

    /** No voter confirms the claim of a node that has lost its data. With two voters, its replica needs its vote. */
    @Simulated
    void aTargetThatLosesItsDataDuringItsClaimVotesForItsReplica() {
        DurableNode r4 = cluster.newReplica("R4", p4);
        moveUntilClaim(cluster.p3, 10_922, 16_383, cluster.p2);
        cluster.awaitCountedReplicas();
        assertThat(cluster.p1.ask("SET", "{b}", "moved")).isEqualTo("OK");
        moveUntilClaim(cluster.p1, 0, 5460, p4);
        cluster.cutOffMachine(p4, r4);
        Pause.ms(100);

        p4.loseData();
        cluster.nodes().forEach(node -> cluster.cutOff(node, false));
        p4.start();

        cluster.await("the cluster is whole", cluster::isWhole);
        assertThat(r4.ask("GET", "{b}")).isEqualTo("moved");
    }

    private static void moveUntilClaim(DurableNode source, int first, int last, DurableNode target) {
        int index = Simulation.lines().size();
        assertThat(source.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", Integer.toString(first), Integer.toString(last), "NODE",
                target.id().hex())).isEqualTo("OK");
        DurableCluster.awaitLogged("Claiming slots", index);
    }

    private void requireOneWriter() {
        assertThat(requireNoLostWrite()).isNotEmpty();
    }

    /** Writes on both sides of the partition, and finds all acknowledged writes after its end. Returns their keys. */
    private List<String> requireNoLostWrite() {
        List<String> acknowledged = new ArrayList<>();
        for (int i = 0; i < WRITES; i++) {
            for (DurableNode node : List.of(cluster.p2, r2)) {
                String key = "{c}" + node + ":" + i;
                if (node.accepts("SET", key, "1")) {
                    acknowledged.add(key);
                }
            }
            if (!acknowledged.isEmpty()) {
                assertThat(cluster.p2.ask("EXISTS", acknowledged.getLast())).as("a read at P2").isNotEqualTo("0");
            }
            Pause.ms(NODE_TIMEOUT_MS / 2);
        }
        cluster.nodes().forEach(node -> cluster.cutOff(node, false));
        cluster.shortenReplicationTimeout();
        cluster.await("the cluster is whole", cluster::isWhole);

        DurableNode owner = r2.view().myself().isPrimary() ? r2 : cluster.p2;
        assertThat(acknowledged).allSatisfy(key -> assertThat(owner.ask("EXISTS", key)).as(key).isEqualTo("1"));
        return acknowledged;
    }
}
