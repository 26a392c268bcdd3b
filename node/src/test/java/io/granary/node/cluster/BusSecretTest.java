package io.granary.node.cluster;

import static io.granary.node.kit.OneRequest.cli;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeView;
import io.granary.node.config.BadValueException;
import io.granary.node.config.BusSecrets;
import io.granary.node.config.Configuration;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.kit.TestNode;
import io.granary.node.problem.Effect;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.Reported;
import io.granary.node.simulation.Simulated;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clusters with {@code cluster-bus-secret}. */
class BusSecretTest {

    private static final String FIRST = "the-first-secret-of-the-bus";
    private static final String SECOND = "the-second-secret-of-the-bus";
    private static final String OPEN = "cluster bus port is not authenticated";

    private static void set(int port, String secrets) {
        assertThat(cli(port, "CONFIG", "SET", "cluster-bus-secret", secrets)).isEqualTo("OK");
    }

    private static void meet(EmbeddedNode node, EmbeddedNode other) {
        assertThat(cli(node, "CLUSTER", "MEET", "127.0.0.1", Integer.toString(other.port()))).isEqualTo("OK");
    }

    private static Reported mismatch(EmbeddedNode node) {
        return Reported.await(() -> Reported.by(node.port()), ProblemCode.BUS_SECRET, Effect.AT_RISK);
    }

    private static List<NodeView> allViews(EmbeddedCluster cluster) {
        return cluster.nodes().stream().flatMap(node -> node.view().nodes().stream()).toList();
    }

    @Simulated
    @Tag("system")
    void onlyANodeWithTheSecretJoins() {
        for (String wrong : List.of("", SECOND, SECOND + " none")) {
            try (EmbeddedCluster cluster = EmbeddedCluster.start(1, "--cluster-bus-secret", FIRST, "--cluster-node-timeout", "60000");
                    EmbeddedCluster others = EmbeddedCluster.unformed(1, "--cluster-node-timeout", "60000")) {
                EmbeddedNode member = cluster.node(0);
                EmbeddedNode stranger = others.node(0);
                set(stranger.port(), wrong);
                meet(stranger, member);
                assertThat(mismatch(stranger).nodes()).containsExactly(member.address());
                assertThat(member.view().nodes()).hasSize(1);
                assertThat(Reported.by(member.port())).isEmpty();
                meet(member, stranger);
                assertThat(mismatch(member).nodes()).containsExactly(stranger.address());
                assertThat(cli(member, "CLUSTER", "INFO")).contains("cluster_stats_messages_received:0", "cluster_stats_messages_sent:0");

                set(stranger.port(), FIRST);
                await().until(() -> member.view().node(stranger.id()) != null && stranger.view().node(member.id()) != null);
            }
        }
    }

    @Simulated
    @Tag("system")
    void aRunningClusterTurnsItOnAndChangesItAndTurnsItOffWithoutAFailover() {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(3, 1, "--cluster-node-timeout", "1000")) {
            for (String step : List.of(FIRST + " none", FIRST, SECOND + " " + FIRST, SECOND, SECOND + " none", "")) {
                for (EmbeddedNode node : cluster.nodes()) {
                    set(node.port(), step);
                    await().during(Duration.ofMillis(1500))
                            .failFast(() -> allViews(cluster).stream().anyMatch(each -> each.is(NodeFlag.PFAIL) || each.is(NodeFlag.FAIL)))
                            .until(() -> allViews(cluster).stream().allMatch(NodeView::linked));
                }
            }
            assertThat(cluster.nodes().subList(0, 3)).allMatch(node -> node.view().myself().isPrimary());
        }
    }

    @Simulated
    @Tag("system")
    void aFailedProofIsNoEndOfAProcessButAnEndIsStillFoundAtOnce() {
        try (EmbeddedCluster cluster =
                EmbeddedCluster.startWithReplicas(3, 1, "--cluster-bus-secret", FIRST, "--cluster-node-timeout", "60000")) {
            EmbeddedNode primary = cluster.node(0);
            EmbeddedNode replica = cluster.node(3);
            set(primary.port(), SECOND);
            assertThat(mismatch(replica).cause()).contains(primary.address(), "it has another secret");
            assertThat(allViews(cluster)).noneMatch(each -> each.is(NodeFlag.PFAIL) || each.is(NodeFlag.FAIL));

            set(primary.port(), FIRST);
            await().during(Duration.ofSeconds(1)).until(() -> allViews(cluster).stream().allMatch(NodeView::linked));
            assertThat(Reported.by(replica.port())).isEmpty();
            primary.stop();
            await().pollInterval(Duration.ofMillis(10)).atMost(Duration.ofMillis(500)).until(() -> replica.view().myself().isPrimary());
        }
    }

    @Test
    void theSecretIsShownOnlyToAClientThatAsksForIt() {
        try (TestNode node = TestNode.start("--cluster-enabled", "yes", "--cluster-shared", "settings", "--slowlog-log-slower-than", "0")) {
            int port = node.port();
            set(port, FIRST);
            assertThat(cli(port, "CONFIG", "SET", "cluster-bus-secret", SECOND, FIRST)).contains("ERR");
            assertThat(List.of(cli(port, "SLOWLOG", "GET"), cli(port, "CONFIG", "GET", "*"), cli(port, "CLUSTER", "SHARED"),
                    cli(port, "INFO", "everything"), node.log())).allSatisfy(text -> assertThat(text).doesNotContain(FIRST, SECOND));
            assertThat(cli(port, "CONFIG", "GET", "cluster-bus-secret")).contains(FIRST);
        }
        assertThatThrownBy(() -> Configuration.of("--cluster-bus-secret", FIRST, "short"))
                .hasMessageContaining("at least 16 characters").hasMessageNotContaining(FIRST);
    }

    @Test
    void quotesArePartOfTheSecret(@TempDir Path folder) throws IOException, BadValueException {
        String file = Files.createFile(folder.resolve("granary.conf")).toString();
        for (String secret : List.of(FIRST + "'s", '"' + FIRST, "'" + FIRST + "'", '"' + FIRST + "\\n\"")) {
            assertThat(BusSecrets.of(Configuration.of("--cluster-bus-secret", secret)).secrets()).containsExactly(secret);
            Configuration running = Configuration.of(file);
            running.set(List.of("cluster-bus-secret", secret + " " + SECOND), true);
            running.rewrite();
            assertThat(BusSecrets.of(Configuration.of(file)).secrets()).containsExactly(secret, SECOND);
        }
    }

    @Test
    void anOpenBusIsLoggedAndTheProtectedModeRefusesIt() {
        String mode = "cluster-bus-port-protected-mode";
        assertThat(Configuration.of("--" + mode, "yes").flag(mode).value()).as("without a cluster").isTrue();
        assertThatThrownBy(() -> Configuration.of("--cluster-enabled", "yes", "--" + mode, "yes"))
                .hasMessageContaining(mode + " is enabled but tls-cluster is disabled");
        try (TestNode node = TestNode.start("--cluster-enabled", "yes", "--" + mode, "yes", "--cluster-bus-secret", FIRST)) {
            assertThat(cli(node.port(), "CONFIG", "SET", "cluster-bus-secret", FIRST + " none")).contains(mode + " is enabled");
            assertThat(node.log()).doesNotContain(OPEN);
            assertThat(cli(node.port(), "CONFIG", "SET", "cluster-bus-secret", "", mode, "no")).isEqualTo("OK");
            await().untilAsserted(() -> assertThat(node.log()).containsOnlyOnce(OPEN));
            assertThat(cli(node.port(), "CONFIG", "SET", mode, "yes")).contains("can't enable " + mode);
        }
    }
}
