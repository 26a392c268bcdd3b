package io.granary.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.config.Configuration;
import io.granary.node.embedded.NodePorts;
import io.granary.node.kit.InfoText;
import io.granary.node.kit.Scrape;
import io.granary.node.kit.TestNode;
import io.granary.node.log.NodeLog;
import io.granary.node.priority.ThreadPriority;
import io.granary.node.process.Shutdown;
import io.granary.node.process.StartFailure;
import io.granary.node.tls.TestCertificates;
import io.granary.node.warmup.WarmUp.Length;
import io.granary.slots.kit.Connection;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Warm-ups from their start to their end, as a client and the log of the real node show them. */
@Tag("system")
class WarmingNodeTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(100);
    private static final Length SHORT = new Length(40, TIMEOUT.toMillis());
    private static final String COMPLETE = "The JIT warm-up has ended after";

    private final ByteArrayOutputStream log = new ByteArrayOutputStream();

    @TempDir
    private Path folder;
    private WarmingNode node;
    private Connection client;

    private void start(Length length, List<String> directives) throws StartFailure, IOException {
        int port = NodePorts.next();
        List<String> words = new ArrayList<>(List.of("--bind", "127.0.0.1", "--port", Integer.toString(port), "--dir", folder.toString()));
        words.addAll(directives);
        Configuration configuration = Configuration.of(words.toArray(String[]::new));
        Node real = new Node(configuration, NodeLog.open(configuration, log), Surroundings.MACHINE, new Shutdown());
        // in the background, each request would wait for the tests of the other JVMs
        node = new WarmingNode(real, length, ThreadPriority.PROMPT);
        node.start();
        client = Connection.to(port);
    }

    @AfterEach
    void stop() {
        client.close();
        node.stop();
    }

    /** Watches the log first, because the warm-up pauses for 20 times as long as the node spends on requests. */
    private String logAtTheEnd() {
        await().atMost(TIMEOUT).until(() -> log.toString(UTF_8).contains("The JIT warm-up has "));
        await().atMost(TIMEOUT).until(() -> InfoText.of(client, "server").number("rehearsing") == 0);
        return log.toString(UTF_8);
    }

    @Test
    void aWarmUpLeavesNoTrace() throws Exception {
        start(SHORT, List.of("--appendonly", "yes"));

        assertThat(logAtTheEnd()).contains(COMPLETE).doesNotContainIgnoringCase("replica");
        InfoText info = InfoText.of(client, "everything");
        assertThat(info.number("total_connections_received")).isOne();
        assertThat(List.of("rdb_changes_since_last_save", "sync_full", "keyspace_hits", "expired_keys", "number_of_cached_scripts"))
                .allSatisfy(field -> assertThat(info.number(field)).as(field).isZero());
        assertThat(info.fields()).doesNotContainKeys("db0", "cmdstat_set");
        try (Stream<Path> files = Files.walk(folder)) {
            assertThat(files.filter(Files::isRegularFile).mapToLong(file -> file.toFile().length()).sum()).isLessThan(1000);
        }
    }

    @Test
    @Tag("soak")
    void aCacheInAClusterWarmsUp() throws Exception {
        start(SHORT, List.of("--cluster-enabled", "yes", "--maxmemory", "100mb", "--maxmemory-policy", "allkeys-lru"));
        client.ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383");

        assertThat(logAtTheEnd()).contains(COMPLETE);
        assertThat(client.ask("CLUSTER", "INFO").text()).contains("cluster_known_nodes:1\r\n", "cluster_stats_messages_received:0\r\n");
    }

    @Test
    void aNodeWithThePromiseTlsAndAStandalonePortWarmsUp(@TempDir Path keys) throws Exception {
        List<String> directives = new ArrayList<>(TestCertificates.in(keys).directives());
        directives.addAll(List.of("--cluster-enabled", "yes", "--cluster-promise", "on", "--appendonly", "yes", "--io-threads", "2",
                "--tls-port", Integer.toString(NodePorts.next()), "--standalone-port", Integer.toString(NodePorts.next())));
        start(SHORT, directives);
        client.ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383");

        assertThat(logAtTheEnd()).contains(COMPLETE);
    }

    @Test
    void aNodeServesDuringItsWarmUpAndAnOperatorCanEndIt() throws Exception {
        start(new Length(Integer.MAX_VALUE, TIMEOUT.toMillis()), List.of());

        assertThat(client.ask("SET", "key", "value").text()).isEqualTo("OK");
        assertThat(Scrape.get(Scrape.open(client), "/readyz").body()).isEqualTo("ok\n");
        assertThat(InfoText.of(client, "server").number("rehearsing")).isOne();
        client.configure("rehearsal", "no");

        assertThat(logAtTheEnd()).contains("The JIT warm-up has ended early: it was turned off");
    }

    @Test
    void aReplicaIsReadyAfterItsWarmUp() throws Exception {
        try (TestNode primary = TestNode.start("--repl-diskless-sync-delay", "0")) {
            start(new Length(Integer.MAX_VALUE, TIMEOUT.toMillis()), List.of("--replicaof", "127.0.0.1", Integer.toString(primary.port())));
            int metrics = Scrape.open(client);
            await().atMost(TIMEOUT).until(() -> Scrape.get(metrics, "/readyz").body().equals("rehearsing\n"));
            client.configure("rehearsal", "no");

            assertThat(logAtTheEnd()).contains("it was turned off");
            assertThat(Scrape.get(metrics, "/readyz").body()).isEqualTo("ok\n");
        }
    }

    @Test
    void anOwnerOfSlotsIsReadyDuringItsWarmUp() throws Exception {
        start(new Length(Integer.MAX_VALUE, TIMEOUT.toMillis()), List.of("--cluster-enabled", "yes"));
        int metrics = Scrape.open(client);
        client.ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383");

        await().atMost(TIMEOUT).until(() -> Scrape.get(metrics, "/readyz").statusCode() == 200);
        assertThat(InfoText.of(client, "server").number("rehearsing")).isOne();
        client.configure("rehearsal", "no");
        assertThat(logAtTheEnd()).contains("it was turned off");
    }

    @Test
    void aWarmUpEndsAtItsLimit() throws Exception {
        start(new Length(Integer.MAX_VALUE, 500), List.of());

        await().atMost(TIMEOUT).untilAsserted(
                () -> assertThat(logAtTheEnd()).contains("The JIT warm-up has ended early: its time is over"));
    }
}
