package io.granary.tools.durability;

import static io.granary.tools.durability.ShippedCluster.CLUSTER_MODE;
import static io.granary.tools.durability.ShippedCluster.FIRST_PORT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.OneRequest;
import io.granary.node.simulation.Simulated;
import io.granary.slots.kit.Connection;
import io.granary.tools.granary.Run;
import io.granary.tools.trial.SimulatedMachine;
import io.granary.tools.trial.TrialNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** No port of a shipped deployment that has only a password gives data to a peer without it. The nodes are a {@link ShippedCluster}. */
@Tag("system")
class PrivatePortsTest {

    private static final int STRANGER_PORT = 7050;
    private static final int BUS_DISTANCE = 10_000;
    private static final String PRIVATE = "token-of-ada";
    private static final List<String> REQUESTS = List.of("GET " + PRIVATE, "SET key value", "KEYS *", "PSUBSCRIBE *", "MONITOR", "INFO",
            "PSYNC ? -1", "CONFIG GET masterauth", "CLUSTER NODES", "CLUSTER SHARED", "CLUSTER MEET 127.0.0.1 " + STRANGER_PORT);

    private final Map<Integer, TrialNode> nodes = new TreeMap<>();

    @TempDir
    private Path folder;

    @BeforeAll
    static void recordConfigurations(@TempDir Path scratch) throws IOException, InterruptedException {
        ShippedConfiguration.recordAll(scratch);
    }

    @AfterEach
    void end() {
        nodes.values().forEach(TrialNode::kill);
    }

    @Simulated
    void aClusterOfPlainServersIsPrivate() throws IOException {
        assertPrivate(withPassword(List.of(CLUSTER_MODE)));
    }

    @Simulated
    void theNodesOfUpArePrivate() throws IOException {
        assertPrivate(ShippedConfiguration.UP.directives());
    }

    @Simulated
    void theImageIsPrivate() throws IOException {
        assertPrivate(ShippedConfiguration.IMAGE.directives());
    }

    @Simulated
    void composeIsPrivate() throws IOException {
        assertPrivate(ShippedConfiguration.COMPOSE.directives());
    }

    @Simulated
    void composeWithThreeNodesIsPrivate() throws IOException {
        assertPrivate(ShippedConfiguration.COMPOSE_THREE_NODES.directives());
    }

    @Simulated
    void thePackageIsPrivate() throws IOException {
        assertPrivate(withPassword(ShippedConfiguration.PACKAGE.directives()));
    }

    @Simulated
    void theChartIsPrivate() throws IOException {
        assertPrivate(ShippedConfiguration.CHART.directives());
    }

    @Simulated
    void kustomizeIsPrivate() throws IOException {
        assertPrivate(ShippedConfiguration.KUSTOMIZE.directives());
    }

    @Simulated
    void kustomizeWithThreeNodesIsPrivate() throws IOException {
        assertPrivate(ShippedConfiguration.KUSTOMIZE_THREE_NODES.directives());
    }

    private static List<List<String>> withPassword(List<List<String>> directives) {
        return Stream.concat(directives.stream(), Stream.of("requirepass", "masterauth").map(name -> List.of(name, "password"))).toList();
    }

    private void assertPrivate(List<List<String>> directives) throws IOException {
        String password = ShippedCluster.password(directives).orElseThrow();
        ShippedCluster.start(directives, folder, nodes);
        String entry = "127.0.0.1:" + FIRST_PORT;
        boolean clustered = directives.contains(CLUSTER_MODE);
        await().until(() -> nodes.values().stream().allMatch(node -> clustered
                ? node.tryAsk("CLUSTER", "INFO").contains("cluster_state:ok") && node.knownNodes().size() == nodes.size()
                : node.answers()));
        await().until(() -> nodes.values().stream().anyMatch(node -> node.accepts("SET", PRIVATE, PRIVATE)));
        List<TrialNode> members = List.copyOf(nodes.values());
        for (TrialNode node : members) {
            assertPortsRefuse(node, directives);
        }
        if (clustered) {
            TrialNode stranger = new TrialNode(
                    SimulatedMachine.GRANARY, STRANGER_PORT, folder.resolve("stranger"), List.of("--cluster-enabled", "yes"));
            nodes.put(STRANGER_PORT, stranger);
            stranger.start();
            assertBusRefuses(stranger, members);
            assertThat(Run.of("status", stranger.address().toString()).out()).contains("whose password it cannot prove", "masterauth");
            assertThat(Run.of("add-node", stranger.address().toString(), entry, "-a", password).err())
                    .contains("whose password it cannot prove");
        }
    }

    /** Takes the ports from the node's own configuration, so that a port that a deployment gains is tried, too. */
    private static void assertPortsRefuse(TrialNode node, List<List<String>> directives) {
        List<String> arguments = new ArrayList<>(List.of("--port", Integer.toString(node.port())));
        arguments.addAll(ShippedCluster.arguments(directives, node.port(), List.of()));
        String directive = "";
        for (String word : arguments) {
            if (word.startsWith("--")) {
                directive = word;
            } else if (directive.equals("--metrics-port")) {
                try (Connection scraper = Connection.raw(Integer.parseInt(word))) {
                    assertThat(scraper.send("GET /metrics HTTP/1.1\r\nHost: node\r\nConnection: close\r\n\r\n").rest())
                            .startsWith("HTTP/1.1 200").doesNotContain(PRIVATE);
                }
            } else if (directive.endsWith("-port") && !directive.contains("announce")) {
                assertRequestsRefused(Integer.parseInt(word), directive.equals("--sentinel-port")
                        ? List.of("SENTINEL MASTERS", "PSUBSCRIBE *", "INFO") : REQUESTS);
            }
        }
    }

    private static void assertRequestsRefused(int port, List<String> requests) {
        for (String request : requests) {
            assertThat(OneRequest.cli(port, request.split(" "))).as("%s at port %d", request, port).contains("NOAUTH");
        }
    }

    private static void assertBusRefuses(TrialNode stranger, List<TrialNode> members) throws IOException {
        try (Connection subscriber = Connection.raw(stranger.port())) {
            subscriber.ask("PSUBSCRIBE", "*");
            members.forEach(member -> stranger.order("CLUSTER", "MEET", "127.0.0.1", Integer.toString(member.port())));
            await().until(() -> OneRequest.cli(stranger.port(), "PROBLEMS").split("bus-password", -1).length > members.size());
            for (TrialNode member : members) {
                member.ask("PUBLISH", "password-resets", PRIVATE);
                assertThat(member.knownNodes()).hasSameSizeAs(members);
                try (Connection bus = Connection.raw(member.port() + BUS_DISTANCE)) {
                    assertThat(bus.send("PING\r\n").rest()).startsWith("-DENIED");
                }
            }
            assertThat(subscriber.isSilent(1000)).isTrue();
            assertThat(stranger.ask("CLUSTER", "INFO")).contains("cluster_stats_messages_received:0");
        }
    }
}
