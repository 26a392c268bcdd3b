package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.trial.JvmNode;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

/** The replica is far away, so each connection has several withheld batches, and several rounds are in flight, when something happens. */
@Tag("system")
final class SharedConnectionTest {

    private static final int NODE_TIMEOUT_MS = 2000;
    private static final int ROUND_TRIP_MS = 100;
    private static final int PERIOD_MS = 7;
    /** The writes that one connection sends in a round trip. */
    private static final long OPEN_WRITES = 2L * ROUND_TRIP_MS / PERIOD_MS / 3;
    private static final int FSYNC_MS = 30;

    private DurableCluster cluster;
    private JvmNode primary;
    private JvmNode replica;
    private List<SharedConnection> clients;

    @BeforeEach
    void start() {
        cluster = new DurableCluster(NODE_TIMEOUT_MS);
        primary = cluster.p1;
        replica = cluster.newReplica("R1", primary);
        cluster.awaitCountedReplicas();
        replica.host().delayMs(ROUND_TRIP_MS / 2);
        clients = IntStream.range(0, 2).mapToObj(i -> new SharedConnection(primary.port(), "{b}" + i, PERIOD_MS)).toList();
    }

    @AfterEach
    void stop() {
        cluster.close();
        DurableCluster.requireNoLoggedFault();
    }

    private void requireTruthfulReplies(JvmNode owner) {
        cluster.await("the owner serves", () -> owner.ask("INCR", "{b}probe").matches("\\d+"));
        Pause.ms(2 * ROUND_TRIP_MS);
        for (SharedConnection client : clients) {
            client.end();
            client.requireTruthfulReplies(owner.port());
        }
    }

    private long count(String error) {
        return clients.stream().mapToLong(client -> client.count(error)).sum();
    }

    /** The slower the disks are, the more often a write just misses an fsync. On average, it waits for half of that one. */
    @Simulated
    void aWriteTakesOneRoundTripAndOneFsync() {
        List.of(primary, replica).forEach(node -> node.disk().syncMs(FSYNC_MS));
        Pause.ms(4000);
        requireTruthfulReplies(primary);

        assertThat(count("")).isZero();
        assertThat(clients).allSatisfy(client -> assertThat(client.medianLatency())
                .isBetween(Duration.ofMillis(ROUND_TRIP_MS + FSYNC_MS), Duration.ofMillis(ROUND_TRIP_MS + 2 * FSYNC_MS)));
    }

    @Simulated
    void aPlannedFailoverConfirmsEachWriteThatHasRun() {
        Pause.ms(1000);
        assertThat(replica.ask("CLUSTER", "FAILOVER")).isEqualTo("OK");
        requireTruthfulReplies(replica);

        assertThat(count("MOVED")).isPositive().isEqualTo(count(""));
    }

    @Simulated
    void aMigrationConfirmsEachWriteThatHasRun() {
        Pause.ms(1000);
        assertThat(cluster.beginsMoveTo(cluster.p2)).isTrue();
        requireTruthfulReplies(cluster.p2);

        assertThat(count("MOVED")).isPositive().isEqualTo(count(""));
    }

    @Simulated
    void anIsolatedPrimaryConfirmsNoWriteThatItsSuccessorLacks() {
        Pause.ms(1000);
        cluster.isolate(primary);
        requireTruthfulReplies(replica);

        assertThat(count("UNCONFIRMED")).isGreaterThanOrEqualTo(clients.size() * OPEN_WRITES);
    }

    @Simulated
    void aPrimaryWithAFullDiskConfirmsNoWriteThatItsFileLacks() {
        assertThat(replica.ask("CONFIG", "SET", "cluster-replica-no-failover", "yes")).isEqualTo("OK");
        // so the write that fails has requests of clients in it
        primary.disk().syncMs(FSYNC_MS);
        Pause.ms(1000);
        primary.disk().full(true);
        Pause.ms(1000);
        primary.disk().full(false);
        requireTruthfulReplies(primary);

        assertThat(count("UNCONFIRMED")).isPositive();
        assertThat(count("MISCONF")).isPositive();
    }

    @Simulated
    void aReplicaWithAFullDiskConfirmsNoWriteThatItLacksAfterAPowerFailure() {
        assertThat(primary.accepts("CONFIG", "SET", "min-replicas-to-write", "1")).isTrue();
        Pause.ms(1000);
        replica.disk().full(true);
        cluster.await("writes are refused", () -> count("NOREPLICAS") > 0);
        clients.forEach(SharedConnection::end);
        DurableCluster.fail(List.of(primary, replica), true);

        replica.start();
        assertThat(replica.ask("CLUSTER", "FAILOVER", "TAKEOVER")).isEqualTo("OK");
        cluster.await("the replica serves", () -> replica.ask("LLEN", "{b}0").matches("\\d+"));
        clients.forEach(client -> client.requireTruthfulReplies(replica.port()));
        assertThat(count("UNCONFIRMED")).isGreaterThanOrEqualTo(clients.size() * OPEN_WRITES);
    }
}
