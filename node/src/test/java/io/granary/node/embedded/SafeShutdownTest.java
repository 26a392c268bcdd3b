package io.granary.node.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.cluster.NodePermission;
import io.granary.node.kit.ClusterConnection;
import io.granary.node.kit.NodeUser;
import io.granary.node.kit.Writer;
import io.granary.node.simulation.Simulated;
import io.granary.resp.CliText;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;

/** SHUTDOWN SAFE keeps a primary with slots up, and SHUTDOWN FAILOVER lets a replica take over under a writing client. */
final class SafeShutdownTest {

    /** Slot 0. */
    private static final String TAG = "{06S}";

    @Simulated
    @Tag("system")
    void aPrimaryIsNeededUntilAReplicaHasTakenOver() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(3, 1, NodeUser.allowing(NodePermission.FAILOVER))) {
            EmbeddedNode primary = cluster.node(0);
            EmbeddedNode replica = cluster.node(3);
            assertThat(primary.concludes("safe nosave")).isFalse();

            Writer writer = new Writer(0, number -> List.of("SET", TAG + number, number));
            try (Writer _ = writer.start(ClusterConnection.to(primary.port()))) {
                await().until(writer.advancesBy(100));
                assertThat(primary.concludes("safe failover nosave")).isTrue();
            }
            assertThat(writer.errors()).allMatch(error -> error.startsWith("MOVED 0 "));
            primary.stop();
            try (Connection client = Connection.to(replica.port())) {
                assertThat(writer.history().lost(number -> client.cli("GET", TAG + number).equals("\"" + number + "\""))).isEmpty();
            }

            // now it has no replica that could take over
            assertThat(replica.concludes("safe failover nosave")).isFalse();
            try (Connection client = Connection.to(replica.port())) {
                assertThat(client.ask("SET", TAG, "after").text()).isEqualTo("OK");
            }
            assertThat(replica.concludes("safe force nosave")).isTrue();
        }
    }

    @Simulated
    @Tag("system")
    void theZoneWithTheFewestPrimariesGetsTheNextOne() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(2, 2)) {
            EmbeddedNode primary = cluster.node(0);
            List<EmbeddedNode> replicas = cluster.nodes().stream()
                    .filter(node -> primary.id().equals(node.view().myself().primary())).toList();
            move(cluster.node(1), "crowded");
            move(replicas.getFirst(), "crowded");
            move(replicas.getLast(), "free");
            await().until(() -> cluster.nodes().stream()
                    .allMatch(node -> primary.view().node(node.id()).zone().equals(node.view().myself().zone())));
            try (Connection client = Connection.to(primary.port())) {
                await().until(() -> client.ask("INFO", "replication").text().split("state=online", -1).length == 3);
            }
            assertThat(primary.concludes("failover nosave")).isTrue();
            await().until(() -> cluster.node(1).view().owner(0) != null && !cluster.node(1).view().owner(0).id().equals(primary.id()));
            assertThat(cluster.node(1).view().owner(0).id()).isEqualTo(replicas.getLast().id());
        }
    }

    @Simulated
    @Tag("system")
    void aReplicaThatIsTooSmallForTheDataComesLast() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(1, 2, "--cluster-preferred-zone", "near");
                Connection primary = Connection.to(cluster.node(0).port());
                Connection small = Connection.to(cluster.node(1).port())) {
            primary.ask("SETRANGE", TAG, "3000000", "x");
            move(cluster.node(1), "near");
            small.ask("CONFIG", "SET", "maxmemory", "2mb");
            await().atMost(Duration.ofMinutes(1)).until(() -> cluster.node(2).isInSync()
                    && CliText.of(primary.ask("PROBLEMS")).contains("replica-small")
                    && cluster.node(0).view().node(cluster.node(1).id()).zone().equals("near"));
            assertThat(cluster.node(0).concludes("failover nosave")).isTrue();
            assertThat(cluster.node(2).view().myself().isPrimary()).isTrue();
        }
    }

    @Simulated
    @Tag("system")
    void theLowestPriorityExceptZeroComesFirst() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(1, 3, "--cluster-preferred-zone", "near");
                Connection never = Connection.to(cluster.node(1).port());
                Connection best = Connection.to(cluster.node(3).port())) {
            move(cluster.node(2), "near");
            never.ask("CONFIG", "SET", "replica-priority", "0");
            best.ask("CONFIG", "SET", "replica-priority", "7");
            await().until(() -> cluster.node(0).view().nodes().stream()
                    .filter(node -> node.priority() < 100 || node.zone().equals("near")).count() == 3);
            assertThat(cluster.node(0).concludes("failover nosave")).isTrue();
            assertThat(cluster.node(3).view().myself().isPrimary()).isTrue();
        }
    }

    private static void move(EmbeddedNode node, String zone) throws IOException {
        try (Connection client = Connection.to(node.port())) {
            assertThat(client.ask("CONFIG", "SET", "availability-zone", zone).text()).isEqualTo("OK");
        }
    }

    /** A pause for the shutdown may follow the one for the failover at once. */
    @Simulated
    @Tag("system")
    void aClientThatIsPausedLearnsOfTheNewPrimary() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(3, 1);
                Connection operator = Connection.to(cluster.node(0).port());
                Connection replica = Connection.to(cluster.node(3).port());
                Connection client = Connection.to(cluster.node(0).port())) {
            assertThat(operator.ask("CLIENT", "PAUSE", "3600000", "WRITE").text()).isEqualTo("OK");
            CompletableFuture<Frame> write = CompletableFuture.supplyAsync(() -> client.ask("SET", TAG, "value"));
            await().until(() -> operator.ask("INFO", "clients").text().contains("\nblocked_clients:1"));
            assertThat(replica.ask("CLUSTER", "FAILOVER").text()).isEqualTo("OK");
            assertThat(write.orTimeout(30, TimeUnit.SECONDS).join().text()).isEqualTo("MOVED 0 127.0.0.1:" + cluster.node(3).port());
        }
    }
}
