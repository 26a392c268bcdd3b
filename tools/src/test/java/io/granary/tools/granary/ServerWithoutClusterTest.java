package io.granary.tools.granary;

import static io.granary.node.kit.OneRequest.ask;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.granary.node.Node;
import io.granary.node.Surroundings;
import io.granary.node.config.Configuration;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.NodePorts;
import io.granary.node.log.NodeLog;
import io.granary.node.process.Shutdown;
import io.granary.slots.kit.Connection;
import io.granary.tools.dashboard.PageClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The verbs that also accept a server without a cluster. The server is a Granary node with a replica, or a standalone port. */
class ServerWithoutClusterTest {

    @TempDir
    private Path folder;

    private int port;
    private final List<Node> nodes = new ArrayList<>();

    @BeforeEach
    void start() throws Exception {
        port = NodePorts.next(2);
        run(port);
        run(port + 1, "--replicaof", "127.0.0.1 " + port);
        await().until(() -> ask(port + 1, "INFO", "replication").contains("master_link_status:up"));
        await().until(() -> ask(port, "INFO", "replication").contains("state=online"));
    }

    @AfterEach
    void stop() {
        nodes.forEach(Node::stop);
    }

    private void run(int at, String... directives) throws Exception {
        Path data = folder.resolve(Integer.toString(at));
        assertThat(data.toFile().mkdir()).isTrue();
        List<String> words = new ArrayList<>(List.of("--port", Integer.toString(at), "--bind", "127.0.0.1", "--dir", data.toString(),
                "--io-threads", "1", "--save", "", "--repl-diskless-sync-delay", "0"));
        words.addAll(List.of(directives));
        Node node = new Node(Configuration.of(words.toArray(String[]::new)), NodeLog.silent(), Surroundings.MACHINE, new Shutdown());
        nodes.add(node);
        node.start();
    }

    private String address() {
        return "127.0.0.1:" + port;
    }

    private String replica() {
        return "127.0.0.1:" + (port + 1);
    }

    @Test
    void statusAndTopShowThePrimaryAndItsReplicaFromEitherOfThem() throws IOException {
        ask(port, "SET", "key", "value");

        for (String node : List.of(address(), replica())) {
            assertThat(Run.expecting(0, "status", node).out()).containsPattern(address() + " +primary +- +ok +1 ")
                    .containsPattern(replica() + " +replica +" + address()).contains("The server is ok: 2 nodes, 1 key")
                    .doesNotContain("slots");
            assertThat(Run.expecting(0, "top", node, "--once").out()).containsPattern(address() + " +primary")
                    .contains("ok: 2 nodes, 1 key");
        }
        JsonNode facts = Run.expecting(0, "status", address(), "--json").json();
        assertThat(facts.get("nodes").get(1).get("primary")).isEqualTo(facts.get("nodes").get(0).get("id"));
    }

    @Test
    void statusShowsAReplicaThatItsPrimaryDoesNotList() {
        ask(port + 1, "CONFIG", "SET", "masteruser", "nobody", "masterauth", "wrong");
        ask(port, "CLIENT", "KILL", "TYPE", "replica");
        await().until(() -> ask(port + 1, "INFO", "replication").contains("master_link_status:down"));

        assertThat(Run.of("status", replica()).out()).containsPattern(replica() + " +replica +" + address())
                .doesNotContain("The server is ok");
    }

    @Test
    void theFirstLineNamesTheServerToStart() throws IOException {
        nodes.removeFirst().stop();

        String advice = Run.expecting(3, "status", replica()).firstLine();
        assertThat(advice).startsWith("No client is served; start " + address() + "; if " + address() + " or its data is lost for good");
        assertThat(Run.expecting(3, "backup", replica(), folder.resolve("backup").toString()).err())
                .contains("primary " + address() + " does not answer");
        Run.following(advice);
        assertThat(Run.expecting(0, "status", replica()).out()).contains("The server is ok");
    }

    @Test
    @Tag("system")
    void aClusterGetsTheBackupOfTheServerWithItsDatabases() throws IOException {
        ask(port, "SET", "key", "value");
        try (Connection connection = Connection.to(port)) {
            connection.ask("SELECT", "1");
            connection.ask("SET", "other", "second");
        }
        String backup = folder.resolve("backup").toString();

        Run.expecting(0, "backup", address(), backup);
        assertThat(Run.expecting(0, "check", replica()).out()).contains("The server is ok: 1 primary, 1 replica, 2 keys")
                .contains("The last backup is ");

        try (EmbeddedCluster cluster = EmbeddedCluster.start(1, "--cluster-databases", "2")) {
            Run.expecting(0, "restore", cluster.node(0).address(), backup);
            try (Connection connection = Connection.to(cluster.node(0).port())) {
                assertThat(connection.ask("GET", "key").text()).isEqualTo("value");
                connection.ask("SELECT", "1");
                assertThat(connection.ask("GET", "other").text()).isEqualTo("second");
            }
        }
    }

    @Test
    @Tag("system")
    void theDashboardTellsThatThePrimaryIsGone() throws IOException, InterruptedException {
        try (RunningDashboard dashboard = new RunningDashboard(replica());
                PageClient page = PageClient.at(dashboard.url())) {
            JsonNode now = page.await("cluster", facts -> facts.get("ok").asBoolean() && facts.get("nodes").size() == 2);
            assertThat(now.get("cluster").asBoolean()).isFalse();
            assertThat(now.get("service").asText()).isEqualTo("Clients are served");

            nodes.removeFirst().stop();

            now = page.await("cluster", facts -> facts.get("level").asText().equals("interrupted"));
            assertThat(now.get("service").asText()).startsWith("No client is served; start " + address());
        }
    }

    /** The replica answers as a member of its cluster. */
    @Test
    @Tag("system")
    void aStandalonePortHasTheReplicasOfItsOwner() throws IOException, InterruptedException {
        int standalone = NodePorts.next();
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(
                1, 1, "--standalone-port", Integer.toString(standalone), "--standalone-port-shared", "yes")) {
            ask(cluster.node(0).port(), "SET", "key", "of the cluster");
            ask(standalone, "SET", "job", "1");
            ask(standalone, "FT.CREATE", "jobs", "SCHEMA", "state", "TAG");

            assertThat(Run.expecting(0, "status", "127.0.0.1:" + standalone).out()).startsWith("address")
                    .endsWith("The server is ok: 2 nodes, 1 key\n");
            await().untilAsserted(() -> assertThat(
                    new ObjectMapper().readTree(Run.expecting(0, "status", "--json", "127.0.0.1:" + standalone).out()).get("nodes"))
                    .extracting(node -> node.get("keys").asInt()).containsExactly(1, 1));
            assertThat(Run.expecting(0, "check", "127.0.0.1:" + standalone).out())
                    .isEqualTo("The server is ok: 1 primary, 1 replica, 1 key\n");
            try (RunningDashboard dashboard = new RunningDashboard("127.0.0.1:" + standalone);
                    PageClient page = PageClient.at(dashboard.url())) {
                page.await("cluster", facts -> facts.get("ok").asBoolean() && facts.get("nodes").size() == 2);
            }
        }
    }

    @Test
    void aStandalonePortOfAClusterIsAServer() throws IOException, InterruptedException {
        int standalone = NodePorts.next();
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1, "--standalone-port", Integer.toString(standalone))) {
            ask(cluster.node(0).port(), "SET", "key", "of the cluster");
            ask(standalone, "SET", "job", "1");

            assertThat(Run.expecting(0, "status", "127.0.0.1:" + standalone).out()).contains("The server is ok: 1 node, 1 key");
            Run.expecting(0, "backup", "127.0.0.1:" + standalone, folder.resolve("jobs").toString());
            assertThat(Run.expecting(0, "check", cluster.node(0).address()).out()).as("the cluster itself has no backup")
                    .doesNotContain("backup");
            try (RunningDashboard dashboard = new RunningDashboard("127.0.0.1:" + standalone);
                    PageClient page = PageClient.at(dashboard.url())) {
                page.await("cluster", facts -> facts.get("ok").asBoolean());
                assertThat(page.read("keys?match=*").get("keys").findValuesAsText("text")).containsExactly("job");
            }
        }
    }
}
