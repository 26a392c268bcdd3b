package io.granary.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.embedded.NodePorts;
import io.granary.slots.tier.Programs;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;

/** The files of {@code deploy/monitoring} in a real Prometheus. */
@Tag("system")
class MonitoringTest {

    private static final Path FILES = Path.of("..", "deploy", "monitoring");
    private static final ConditionFactory SOON =
            await().pollInterval(Duration.ofMillis(250)).ignoreExceptionsInstanceOf(IOException.class);
    private static final String KEY = "key";

    private final Map<EmbeddedNode, String> targets = new HashMap<>();

    /** The rules as they are, with the situations that the story below does not cause. */
    @Test
    void theRulesPassTheTestsOfPromtool() throws IOException, InterruptedException {
        Process promtool = new ProcessBuilder(Programs.find("promtool").toString(), "test", "rules", "src/test/resources/alerts-test.yml")
                .redirectErrorStream(true).start();
        String printed = new String(promtool.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(promtool.waitFor()).as(printed).isZero();
        assertThat(printed).contains("SUCCESS").doesNotContain("WARNING");
    }

    @Test
    void prometheusFollowsAClusterThroughASlotMoveAFailoverAndAFullDisk(@TempDir Path folder) throws IOException, InterruptedException {
        String rules = Files.readString(FILES.resolve("alerts.yml"));
        String hastyRules = rules.replaceAll("(?m)^( +for:) .*$", "$1 1s").replaceAll("\\[\\d+[mh]]", "[4s]");
        try (TestCluster cluster = TestCluster.start(3, 1, "--appendonly", "yes", "--maxmemory", "100mb",
                "--repl-diskless-sync-delay", "0")) {
            cluster.nodes().forEach(this::openMetricsPort);
            try (Prometheus prometheus = new Prometheus(folder, targets.values(), hastyRules)) {
                SOON.untilAsserted(() -> assertThat(prometheus.now("up == 1")).hasSize(targets.size()));
                moveASlot(cluster, prometheus);
                killAPrimary(cluster, prometheus);
                fillADisk(cluster, prometheus);

                assertThat(prometheus.complaints()).isEmpty();
                // this cluster is no standby and has no certificates; AlertsTest in tools has both
                for (String name : Pattern.compile("\\b(redis|granary)_(?!standby_|tls_)\\w+").matcher(rules).results()
                        .map(MatchResult::group).toList()) {
                    assertThat(prometheus.ever(name)).as("a rule asks for " + name).isNotEmpty();
                }
                assertThat(queriesOfTheDashboard()).hasSizeGreaterThan(20)
                        .allSatisfy(query -> assertThat(prometheus.ever(query)).as(query).isNotEmpty());
            }
        }
    }

    private void moveASlot(TestCluster cluster, Prometheus prometheus) {
        EmbeddedNode source = cluster.primaryOf(KEY);
        try (Jedis client = connect(source)) {
            client.configSet("last-backup", Long.toString(System.currentTimeMillis() / 1000));
            client.set(KEY, "value");
            client.get(KEY);
        }
        cluster.moveSlotOf(KEY, cluster.nodes().get(source.equals(cluster.nodes().getFirst()) ? 1 : 0));
        SOON.untilAsserted(() -> assertThat(prometheus.now("granary_slot_migrations_remembered > 0")).hasSize(2));
        awaitCalm(prometheus);
    }

    private void killAPrimary(TestCluster cluster, Prometheus prometheus) {
        EmbeddedNode victim = cluster.primaryOf(KEY);
        EmbeddedNode heir = cluster.replicasOf(victim).getFirst();
        cluster.kill(victim);

        List<String> expected = new ArrayList<>(List.of(alert("NodeDown", victim, ""), alert("PrimaryWithoutReplica", heir, "")));
        cluster.nodes().stream().filter(EmbeddedNode::isRunning)
                .forEach(node -> expected.add(alert("NodeAtRisk", node, "node-unreachable")));
        SOON.untilAsserted(() -> assertThat(firing(prometheus)).containsExactlyInAnyOrderElementsOf(expected));

        cluster.restart(victim);
        openMetricsPort(victim);
        awaitCalm(prometheus);
    }

    private void fillADisk(TestCluster cluster, Prometheus prometheus) {
        EmbeddedNode primary = cluster.primaryOf(KEY);
        cluster.fillDisk(primary);

        SOON.untilAsserted(() -> {
            try (Jedis client = connect(primary)) {
                assertThatThrownBy(() -> client.set(KEY, "refused")).hasMessageStartingWith("MISCONF");
            }
            assertThat(firing(prometheus)).containsExactlyInAnyOrder(
                    alert("WritesRefused", primary, "aof-failed"), alert("RequestsRefused", primary, ""));
        });

        cluster.clearDisk(primary);
        awaitCalm(prometheus);
    }

    private static void awaitCalm(Prometheus prometheus) {
        SOON.untilAsserted(() -> assertThat(prometheus.now("ALERTS")).isEmpty());
    }

    private static List<String> firing(Prometheus prometheus) throws IOException, InterruptedException {
        return prometheus.now("ALERTS{alertstate='firing'}").stream()
                .map(labels -> labels.get("alertname") + " " + labels.get("instance") + " " + labels.getOrDefault("code", "")).toList();
    }

    private String alert(String name, EmbeddedNode node, String code) {
        return name + " " + targets.get(node) + " " + code;
    }

    /** The queries of the panels and of the variables, as Grafana sends them for all nodes. */
    private static List<String> queriesOfTheDashboard() throws IOException {
        return queriesIn(JsonParser.parseString(Files.readString(FILES.resolve("dashboard.json"))))
                .map(query -> query.replace("$job", "granary").replace("$instance", ".*").replace("$__rate_interval", "10s")).toList();
    }

    private static Stream<String> queriesIn(JsonElement part) {
        if (part.isJsonArray()) {
            return part.getAsJsonArray().asList().stream().flatMap(MonitoringTest::queriesIn);
        }
        if (part.isJsonObject()) {
            Map<String, JsonElement> fields = part.getAsJsonObject().asMap();
            return fields.containsKey("expr") ? Stream.of(fields.get("expr").getAsString())
                    : fields.values().stream().flatMap(MonitoringTest::queriesIn);
        }
        return part.isJsonNull() ? Stream.empty()
                : Pattern.compile("label_values\\((.*), \\w+\\)").matcher(part.getAsString()).results().map(variable -> variable.group(1));
    }

    private void openMetricsPort(EmbeddedNode node) {
        String target = targets.computeIfAbsent(node, _ -> "127.0.0.1:" + NodePorts.next());
        try (Jedis client = connect(node)) {
            client.configSet("metrics-port", target.substring(target.indexOf(':') + 1));
        }
    }

    private static Jedis connect(EmbeddedNode node) {
        return new Jedis("127.0.0.1", node.port(), 30_000);
    }
}
