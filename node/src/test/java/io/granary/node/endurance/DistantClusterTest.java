package io.granary.node.endurance;

import static io.granary.node.endurance.DurableCluster.SLOT;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.trial.JvmNode;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

/** A cluster with strong consistency and the default node timeout, whose nodes are far apart. */
@Tag("system")
final class DistantClusterTest {

    private static final int NODE_TIMEOUT_MS = 15_000;

    /** A slot migration takes about this many round trips, which may be longer than a test waits for a condition. */
    private static final int MOVE_ROUND_TRIPS = 12;

    private DurableCluster cluster;

    @AfterEach
    void stop() {
        cluster.close();
        DurableCluster.requireNoLoggedFault();
    }

    /** A round trip between two nodes passes each host twice. */
    private void setRoundTrip(long ms) {
        cluster.nodes().forEach(node -> node.host().delayMs(ms / 4));
    }

    private void serveFailOverAndMoveASlot(long roundTripMs) {
        cluster = new DurableCluster(NODE_TIMEOUT_MS);
        JvmNode replica = cluster.newReplica("R1", cluster.p1);
        cluster.awaitCountedReplicas();
        setRoundTrip(roundTripMs);
        assertThat(cluster.p1.ask("INCR", "{b}")).isEqualTo("1");
        assertThat(cluster.p1.ask("GET", "{b}")).isEqualTo("1");

        cluster.awaitCountedReplicas();
        cluster.p1.kill(false);
        cluster.await("the replica serves", () -> replica.ask("GET", "{b}").equals("1"));
        cluster.p1.start();
        cluster.awaitCountedReplicas();

        assertThat(cluster.beginsMoveTo(cluster.p2)).isTrue();
        Pause.ms(MOVE_ROUND_TRIPS * roundTripMs);
        cluster.await("the target serves", () -> cluster.p2.ask("GET", "{b}").equals("1"));
        assertThat(cluster.p2.ask("INCR", "{b}")).isEqualTo("2");
    }

    @Simulated
    void allWorksAcrossContinents() {
        serveFailOverAndMoveASlot(300);
    }

    @Simulated
    void allWorksWithARoundTripOfOneSecond() {
        serveFailOverAndMoveASlot(1000);
    }

    @Simulated
    void allWorksWithARoundTripOfAFifthOfTheNodeTimeout() {
        serveFailOverAndMoveASlot(NODE_TIMEOUT_MS / 5);
    }

    @Simulated
    void aRestartedPrimaryReconnectsOverARoundTripOfTwoFifthsOfTheNodeTimeout() {
        cluster = new DurableCluster(NODE_TIMEOUT_MS);
        cluster.awaitCountedReplicas();
        assertThat(cluster.p1.ask("INCR", "{b}")).isEqualTo("1");
        setRoundTrip(2 * NODE_TIMEOUT_MS / 5);
        cluster.p1.kill(false);
        cluster.p1.start();
        Pause.ms(4 * NODE_TIMEOUT_MS);
        assertThat(cluster.p1.ask("INCR", "{b}")).isEqualTo("2");
    }

    @Simulated
    void aSlotMovesBackWhileItsFirstMigrationIsStillClosing() {
        cluster = new DurableCluster(NODE_TIMEOUT_MS, "--cluster-promise", "off");
        cluster.awaitCountedReplicas();
        assertThat(cluster.p1.ask("INCR", "{b}")).isEqualTo("1");
        // the target confirms its claim with this voter, or with the source
        cluster.p3.disk().syncMs(400);
        cluster.p1.disk().syncMs(400);
        assertThat(cluster.beginsMoveTo(cluster.p2)).isTrue();
        cluster.await("the target has the slot", () -> cluster.p2.view().isMine(SLOT));
        assertThat(cluster.p1.view().handOvers().kept().contains(SLOT)).isTrue();

        String slot = Integer.toString(SLOT);
        assertThat(cluster.p2.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", cluster.p1.id().hex())).isEqualTo("OK");
        cluster.await("the slot has left", () -> !cluster.p2.view().isMine(SLOT));
        cluster.awaitWhole();
        assertThat(cluster.p1.ask("INCR", "{b}")).isEqualTo("2");
    }

    /** The other primaries answer each ping, but cannot store the new epoch that their pledges need. */
    @Simulated
    void theClusterStateIsNotOkWhileRequestsAreRefusedForLackOfALease() {
        cluster = new DurableCluster(NODE_TIMEOUT_MS, "--cluster-promise", "off");
        JvmNode primary = cluster.p1;
        List<JvmNode> voters = List.of(cluster.p2, cluster.p3);
        voters.forEach(voter -> voter.disk().full(true));
        assertThat(primary.ask("CLUSTER", "BUMPEPOCH")).startsWith("BUMPED");

        cluster.await("writes are refused", () -> primary.ask("SET", "{b}", "1").startsWith("CLUSTERDOWN"));
        assertThat(primary.ask("CLUSTER", "INFO")).contains("cluster_state:fail", "cluster_down_reason:this master has no write lease");

        voters.forEach(voter -> voter.disk().full(false));
        cluster.await("the state is ok", () -> primary.ask("CLUSTER", "INFO").contains("cluster_state:ok"));
        assertThat(primary.ask("SET", "{b}", "1")).isEqualTo("OK");
    }
}
