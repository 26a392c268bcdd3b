package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.JvmNode;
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
    private JvmNode r2;
    private JvmNode p4;

    @BeforeEach
    void start() {
        cluster = new DurableCluster(NODE_TIMEOUT_MS, "--cluster-require-full-coverage", "no");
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

        cluster.isolate(cluster.p1, cluster.p2);
        requireOneWriter();
    }

    @Simulated
    void threeEmptyPrimariesHaveUnconfirmedClaims() {
        JvmNode p5 = cluster.newMember("P5");
        JvmNode p6 = cluster.newMember("P6");
        cluster.awaitCountedReplicas();
        moveUntilClaim(cluster.p1, 0, 0, p4);
        cluster.isolate(p4);
        moveUntilClaim(cluster.p2, 5461, 5461, p5);
        cluster.isolate(p5);
        moveUntilClaim(cluster.p3, 16_383, 16_383, p6);

        cluster.isolate(cluster.p1, cluster.p2);
        cluster.heal(List.of(cluster.p3, r2, p4, p5, p6));
        requireOneWriter();
    }

    @Simulated
    void twoPrimariesHaveGivenTheirLastSlotsAwayAndDoNotKnowIt() {
        JvmNode p5 = cluster.newMember("P5");
        moveUntilClaim(cluster.p1, 0, 0, p4);
        moveUntilClaim(cluster.p3, 16_383, 16_383, p5);
        cluster.awaitCountedReplicas();
        moveUntilClaim(p4, 0, 0, cluster.p1);
        List.of(cluster.p2, p4, p5).forEach(node -> cluster.p1.host().cutTowards(node.host()));
        List.of(cluster.p3, r2).forEach(node -> node.host().cutTowards(p4.host()));
        moveUntilClaim(p5, 16_383, 16_383, cluster.p3);

        cluster.isolate(cluster.p2, p4, p5);
        // P3 tells P2 of the first move, so neither side may have a majority
        requireNoLostWrite();
    }

    @Simulated
    void aPrimaryMissesTwoCompleteMoves() {
        JvmNode p5 = cluster.newMember("P5");
        cluster.awaitCountedReplicas();
        cluster.isolate(cluster.p2);
        moveUntilClaim(cluster.p1, 0, 0, p4);
        cluster.await("P4 is sure", () -> p4.view().handOvers().none());
        moveUntilClaim(cluster.p3, 16_383, 16_383, p5);
        cluster.await("P5 is sure", () -> p5.view().handOvers().none());

        cluster.isolate(cluster.p1, cluster.p2);
        cluster.heal(List.of(cluster.p1, cluster.p2));
        requireOneWriter();
    }

    /** No voter confirms the claim of a node that has lost its data. With two voters, its replica needs its vote. */
    @Simulated
    void aTargetThatLosesItsDataDuringItsClaimVotesForItsReplica() {
        JvmNode r4 = cluster.newReplica("R4", p4);
        moveUntilClaim(cluster.p3, 10_922, 16_383, cluster.p2);
        cluster.awaitCountedReplicas();
        assertThat(cluster.p1.ask("SET", "{b}", "moved")).isEqualTo("OK");
        moveUntilClaim(cluster.p1, 0, 5460, p4);
        cluster.isolate(p4, r4);
        Pause.ms(100);

        p4.loseData();
        cluster.heal();
        p4.start();

        cluster.awaitWhole();
        assertThat(r4.ask("GET", "{b}")).isEqualTo("moved");
    }

    private static void moveUntilClaim(JvmNode source, int first, int last, JvmNode target) {
        int index = Simulation.lines().size();
        assertThat(source.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", Integer.toString(first), Integer.toString(last), "NODE",
                target.id().hex())).isEqualTo("OK");
        Simulation.awaitLogged("Claiming slots", index);
    }

    private void requireOneWriter() {
        assertThat(requireNoLostWrite()).isNotEmpty();
    }

    /** Writes on both sides of the partition, and finds all acknowledged writes after its end. Returns their keys. */
    private List<String> requireNoLostWrite() {
        List<String> acknowledged = new ArrayList<>();
        for (int i = 0; i < WRITES; i++) {
            for (JvmNode node : List.of(cluster.p2, r2)) {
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
        cluster.heal();
        cluster.shortenReplicationTimeout();
        cluster.awaitWhole();

        JvmNode owner = r2.view().myself().isPrimary() ? r2 : cluster.p2;
        assertThat(acknowledged).allSatisfy(key -> assertThat(owner.ask("EXISTS", key)).as(key).isEqualTo("1"));
        return acknowledged;
    }
}
