package io.granary.node.prometheus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.NodePorts;
import io.granary.node.kit.Scrape;
import io.granary.node.kit.SharedServer;
import io.granary.node.kit.TestNode;
import io.granary.node.problem.ProblemCode;
import io.granary.node.simulation.Simulated;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The metrics port serves its pages, refuses all other requests, and has limits. */
class MetricsPortTest {

    /** Twice the number of connections that the port accepts at the same time. */
    private static final int MANY_CONNECTIONS = 64;
    private static final String HEALTH = "GET /healthz HTTP/1.1\r\n\r\n";
    private static final String PAGE = "GET /metrics HTTP/1.1\r\n\r\n";
    private static final String READY = "GET /readyz HTTP/1.1\r\n\r\n";

    @RegisterExtension
    private static final SharedServer<TestNode> NODE = SharedServer.node();

    @Test
    void whatThereIsIsServedAndNothingElse() {
        try (Connection client = NODE.get().connect()) {
            int port = Scrape.open(client);
            HttpResponse<String> page = Scrape.get(port, "/metrics?name[]=redis_up".replace("[]", "%5B%5D"));
            assertThat(page.statusCode()).isEqualTo(200);
            assertThat(page.headers().firstValue("content-type")).hasValue("text/plain; version=0.0.4; charset=utf-8");
            assertThat(Scrape.get(port, "/healthz").body()).isEqualTo("ok\n");
            assertThat(Scrape.get(port, "/readyz").body()).isEqualTo("ok\n");
            assertThat(Scrape.get(port, "/").statusCode()).isEqualTo(404);
            assertThat(Scrape.get(port, "/metrics/").statusCode()).isEqualTo(404);
            URI metrics = URI.create("http://127.0.0.1:" + port + "/metrics");
            HttpResponse<String> post = Scrape.ask(
                    HttpRequest.newBuilder(metrics).POST(HttpRequest.BodyPublishers.noBody()).build());
            assertThat(post.statusCode()).isEqualTo(405);
            assertThat(post.headers().firstValue("allow")).hasValue("GET, HEAD");
            HttpResponse<String> head = Scrape.ask(HttpRequest.newBuilder(metrics).HEAD().build());
            assertThat(head.statusCode()).isEqualTo(200);
            assertThat(head.body()).isEmpty();
        }
    }

    @Test
    void furtherStandaloneServersHaveALabel() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1); Connection client = Connection.to(cluster.node(0).port())) {
            assertThat(client.ask("CONFIG", "SET", "standalone-port", "0 0 " + NodePorts.next()).text()).isEqualTo("OK");
            Scrape page = Scrape.of(Scrape.open(client));
            assertThat(page.value("granary_standalone_served")).isEqualTo(1);
            assertThat(page.value("granary_standalone_served{server=\"3\"}")).isEqualTo(1);
            assertThat(page.value("granary_standalone_joined_bytes_total{server=\"3\"}")).isZero();
        }
    }

    @Test
    void whatIsNoRequestOrTooLongIsBad() throws IOException {
        try (Connection client = NODE.get().connect()) {
            int port = Scrape.open(client);
            assertThat(raw(port, "\r\nPING\r\n\r\n")).startsWith("HTTP/1.1 400 ");
            assertThat(raw(port, "GET /" + "x".repeat(3000) + " HTTP/1.1\r\n\r\n")).startsWith("HTTP/1.1 400 ");
            assertThat(raw(port, "GET /metrics HTTP/1.1\r\nX: " + "x".repeat(9000) + "\r\n\r\n"))
                    .startsWith("HTTP/1.1 400 ");
            assertThat(raw(port, "GET /metrics HTTP/1.0\r\n\r\n")).startsWith("HTTP/1.1 200 ").contains("\nredis_up 1\n");
            assertThat(raw(port, "GET /healthz HTTP/1.1\r\n\r\nGET /healthz HTTP/1.1\r\n\r\n").split("HTTP/1.1 ", -1))
                    .as("one answer a connection").hasSize(2);
        }
    }

    /** Sends the whole request at once, and returns everything that the server sends until it closes the connection. */
    private static String raw(int port, String request) throws IOException {
        try (Socket socket = new Socket("127.0.0.1", port)) {
            socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
            InputStream in = socket.getInputStream();
            StringBuilder received = new StringBuilder();
            try {
                for (int next = in.read(); next >= 0; next = in.read()) {
                    received.append((char) next);
                }
            } catch (IOException _) {
                // the server may reset the connection if it has not read the whole request
            }
            return received.toString();
        }
    }

    @Simulated
    void connectionsAreFewAndEndByThemselves() throws IOException {
        try (TestNode node = TestNode.start(); Connection client = node.connect()) {
            int port = Scrape.open(client);
            List<Socket> idle = new ArrayList<>();
            try {
                for (int i = 0; i < MANY_CONNECTIONS; i++) {
                    idle.add(new Socket("127.0.0.1", port));
                }
                for (Socket refused : idle.subList(MANY_CONNECTIONS / 2, MANY_CONNECTIONS)) {
                    assertThat(refused.getInputStream().read()).isEqualTo(-1);
                }
                assertThat(client.ask("PING").text()).isEqualTo("PONG");
                Socket slow = idle.getFirst();
                slow.getOutputStream().write('G');
                assertThat(slow.getInputStream().read()).as("it never asks").isEqualTo(-1);
                await().untilAsserted(() -> assertThat(raw(port, HEALTH)).startsWith("HTTP/1.1 200 "));
            } finally {
                for (Socket socket : idle) {
                    socket.close();
                }
            }
        }
    }

    @Test
    void thePortChangesWhileTheNodeRuns() {
        try (Connection client = NODE.get().connect()) {
            int first = Scrape.open(client);
            int second = Scrape.open(client);
            assertThat(Scrape.get(second, "/healthz").statusCode()).isEqualTo(200);
            assertClosed(first);
            assertThat(client.ask("CONFIG", "SET", "metrics-port", Integer.toString(NODE.get().port())).text())
                    .contains("Unable to listen on the metrics port");
            assertThat(Scrape.get(second, "/healthz").statusCode()).isEqualTo(200);
            client.configure("metrics-bind", "*");
            assertThat(Scrape.get(second, "/healthz").statusCode()).isEqualTo(200);
            client.configure("metrics-port", "0");
            assertClosed(second);
        }
    }

    private static void assertClosed(int port) {
        assertThatThrownBy(() -> Scrape.get(port, "/healthz"))
                .isInstanceOf(UncheckedIOException.class).cause().isInstanceOf(ConnectException.class);
    }

    @Test
    void aReplicaWithoutItsPrimaryIsAliveAndNotReady() {
        try (TestNode primary = TestNode.start("--repl-diskless-sync-delay", "0"); TestNode replica = TestNode.start();
                Connection client = replica.connect()) {
            int port = Scrape.open(client);
            client.ask("REPLICAOF", "127.0.0.1", Integer.toString(primary.port()));
            await().untilAsserted(() -> assertThat(Scrape.get(port, "/readyz").statusCode()).isEqualTo(200));
            client.ask("REPLICAOF", "127.0.0.1", Integer.toString(NodePorts.next()));
            assertThat(Scrape.get(port, "/readyz").body()).as("at once").startsWith("the node has no link to its primary");
            assertThat(Scrape.get(port, "/readyz").statusCode()).isEqualTo(503);
            HttpResponse<String> health = Scrape.get(port, "/healthz");
            assertThat(health.statusCode()).isEqualTo(200);
            assertThat(health.body()).isEqualTo("ok\nreplica-link (at-risk): " + ProblemCode.REPLICA_LINK.advice() + "\n");
            client.ask("REPLICAOF", "NO", "ONE");
            assertThat(Scrape.get(port, "/readyz").statusCode()).isEqualTo(200);
        }
    }

    @Test
    void aNodeOfNoClusterIsAliveAndNotReadyUntilSlotsAreServed() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.unformed(1);
                Connection client = Connection.to(cluster.node(0).port())) {
            int port = Scrape.open(client);
            HttpResponse<String> answer = Scrape.get(port, "/readyz");
            assertThat(answer.statusCode()).isEqualTo(503);
            assertThat(answer.body()).startsWith("the cluster is down");
            assertThat(Scrape.get(port, "/healthz").body()).isEqualTo("ok\n");
            client.ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            await().untilAsserted(() -> assertThat(Scrape.get(port, "/readyz").statusCode()).isEqualTo(200));
        }
    }

    /** The second seed never answers, so the new node waits for some seconds before it chooses its primary. */
    @Simulated
    void aMemberThatIsNoCopyOfItsShardYetIsNotReady() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1);
                TestNode node = TestNode.start("--cluster-enabled", "yes", "--machine-name", "one", "--cluster-init-primaries", "1",
                        "--cluster-init-replicas", "1",
                        "--cluster-seed-nodes", "127.0.0.1:" + cluster.node(0).port() + ",127.0.0.1:" + NodePorts.next());
                Connection client = node.connect()) {
            int port = Scrape.open(client);
            await().untilAsserted(() -> assertThat(raw(port, READY)).endsWith("\r\n\r\nchoosing its role in the cluster\n"));
        }
    }

    /** A pause stops the event loops and the bus, but not the thread of this port. */
    @Test
    @Tag("system")
    void thePageWaitsForNoOtherThread() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1); Connection client = Connection.to(cluster.node(0).port())) {
            int port = Scrape.open(client);
            cluster.node(0).pause();
            await().untilAsserted(() ->
                    assertThat(raw(port, PAGE)).contains("granary_problem_slots{code=\"loop-stalled\",effect=\"no-service\"} 16384"));
        }
    }

    /** Without cluster mode, a script holds the lock of all keys. */
    @Test
    void thePageWaitsForNoScript() {
        try (TestNode node = TestNode.start("--busy-reply-threshold", "20"); Connection client = node.connect();
                Connection caller = Connection.raw(node.port())) {
            int port = Scrape.open(client);
            caller.request("EVAL", "while true do end", "0");
            await().untilAsserted(() ->
                    assertThat(raw(port, PAGE)).contains("granary_problem_slots{code=\"script-busy\",effect=\"no-service\"}"));
            assertThat(client.ask("SCRIPT", "KILL").text()).isEqualTo("OK");
        }
    }

    @Simulated
    void anEventLoopThatHangsIsTold() throws Exception {
        try (TestNode node = TestNode.start("--io-threads", "1"); Connection client = node.connect()) {
            int port = Scrape.open(client);
            Thread sleeper = Thread.ofPlatform().start(() -> client.ask("DEBUG", "SLEEP", "4"));
            await().untilAsserted(() -> assertThat(raw(port, HEALTH)).contains("\r\n1 of 1 event loops have not answered for 2000 ms\n"));
            sleeper.join();
            assertThat(raw(port, HEALTH)).startsWith("HTTP/1.1 200 ");
        }
    }
}
