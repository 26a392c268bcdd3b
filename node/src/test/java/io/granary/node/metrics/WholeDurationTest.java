package io.granary.node.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.kit.InfoText;
import io.granary.node.kit.Scrape;
import io.granary.node.kit.TestNode;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The slow log and the statistics count the whole duration of a command that runs on another thread, over all shards, or in steps. */
class WholeDurationTest {

    private static final String[] LOG_ALL = {"--slowlog-log-slower-than", "0", "--slowlog-max-len", "10000"};
    private static final int DELAY_MS = 500;

    @Test
    @Tag("system")
    void aQueryOverAllShardsIncludesTheSlowestShard() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, LOG_ALL); Connection client = Connection.raw(cluster.node(0).port());
                Connection admin = Connection.raw(cluster.node(0).port()); Connection other = Connection.raw(cluster.node(1).port())) {
            client.ask("CLIENT", "SETNAME", "grafana");
            client.ask("FT.CREATE", "docs", "SCHEMA", "n", "NUMERIC");
            for (String query : List.of("TS.MRANGE - + FILTER tenant=acme", "FT.SEARCH docs *")) {
                String[] words = query.split(" ");
                long beforePause = System.nanoTime();
                other.ask("CLIENT", "PAUSE", Integer.toString(DELAY_MS), "ALL");
                client.request(words);
                await().until(() -> InfoText.of(admin, "clients").number("blocked_clients") > 0 || !entries(admin, words[0]).isEmpty());
                // the node's clock may end the pause a millisecond early
                long leastMicros = (DELAY_MS - 2) * 1000L - TimeUnit.NANOSECONDS.toMicros(System.nanoTime() - beforePause);
                assertThat(client.frame()).isInstanceOf(Frame.Array.class);

                assertThat(entries(admin, words[0])).singleElement().satisfies(entry -> {
                    assertThat(micros(entry)).isGreaterThanOrEqualTo(leastMicros);
                    assertThat(entry.get(3).items()).extracting(Frame::text).containsExactly(words);
                    assertThat(entry.subList(4, 6)).extracting(Frame::text).containsExactly(client.localAddress(), "grafana");
                    assertThat(statistic(admin, words[0], "usec")).isEqualTo(micros(entry));
                });
            }

            assertThat(client.ask("FT.SEARCH", "docs", "@n:[")).isInstanceOf(Frame.ErrorFrame.class);
            assertThat(statistic(admin, "FT.SEARCH", "failed_calls")).isEqualTo(1);
        }
    }

    @Test
    void aCommandThatFailsOnAnotherThreadCountsWithItsDurationAndItsError() throws IOException {
        try (TestNode node = TestNode.start(LOG_ALL); Connection client = node.connect(); ServerSocket silent = silentServer()) {
            client.configure("latency-monitor-threshold", "50");
            client.ask("SET", "key", "value");

            assertThat(client.ask("MIGRATE", "127.0.0.1", Integer.toString(silent.getLocalPort()), "key", "0", "100", "AUTH", "secret"))
                    .isInstanceOf(Frame.ErrorFrame.class);

            assertThat(entries(client, "MIGRATE")).singleElement().satisfies(entry -> {
                assertThat(micros(entry)).isGreaterThan(50_000);
                assertThat(entry.get(3).items().getLast().text()).isEqualTo("(redacted)");
            });
            assertThat(statistic(client, "MIGRATE", "usec")).isGreaterThan(50_000);
            assertThat(InfoText.of(client, "commandstats").parts("cmdstat_migrate")).containsEntry("calls", "1")
                    .containsEntry("failed_calls", "1");
            assertThat(InfoText.of(client, "errorstats").parts("errorstat_IOERR")).containsEntry("count", "1");
            assertThat(client.ask("LATENCY", "HISTORY", "command").items()).isNotEmpty();
        }
    }

    @Test
    void aCommandIsLoggedAlthoughItsClientHasGivenUp() throws IOException {
        try (TestNode node = TestNode.start(LOG_ALL); Connection admin = node.connect(); Connection client = node.connect();
                ServerSocket silent = silentServer()) {
            client.ask("SET", "key", "value");
            client.request("MIGRATE", "127.0.0.1", Integer.toString(silent.getLocalPort()), "key", "0", "600000");
            try (Socket _ = silent.accept()) {
                assertThat(entries(admin, "MIGRATE")).isEmpty();

                admin.ask("CLIENT", "KILL", "ADDR", client.localAddress());

                await().untilAsserted(() -> assertThat(entries(admin, "MIGRATE")).hasSize(1));
            }
        }
    }

    @Test
    void theWaitOfABlockingCommandDoesNotCount() {
        try (TestNode node = TestNode.start(LOG_ALL); Connection admin = node.connect(); Connection client = node.connect()) {
            client.request("BLPOP", "jobs", "0");
            await().until(() -> !entries(admin, "BLPOP").isEmpty());
            long micros = micros(entries(admin, "BLPOP").getFirst());

            admin.ask("RPUSH", "jobs", "one");
            assertThat(client.frame().items()).hasSize(2);

            assertThat(entries(admin, "BLPOP")).hasSize(1);
            assertThat(statistic(admin, "BLPOP", "usec")).isEqualTo(micros);
        }
    }

    /** DBSIZE of a tenant visits the keys in steps. The user's CPU time is measured for each of them. */
    @Test
    void allStepsOfACommandCount() {
        try (TestNode node = TestNode.start("--enable-debug-command", "yes"); Connection admin = node.connect();
                Connection tenant = node.connect()) {
            int port = Scrape.open(admin);
            admin.ask("DEBUG", "POPULATE", "50000");
            admin.ask("ACL", "SETUSER", "acme", "on", ">secret", "~acme:*", "+@all");
            tenant.ask("AUTH", "acme", "secret");
            double before = Scrape.of(port).value("granary_user_cpu_seconds_total{user=\"acme\"}");

            assertThat(tenant.ask("DBSIZE").text()).isEqualTo("0");

            double seconds = Scrape.of(port).value("granary_user_cpu_seconds_total{user=\"acme\"}") - before;
            assertThat(statistic(admin, "DBSIZE", "calls")).isEqualTo(1);
            assertThat(statistic(admin, "DBSIZE", "usec") / 1e6).isCloseTo(seconds, within(2e-6));
        }
    }

    private static ServerSocket silentServer() throws IOException {
        return new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    }

    private static List<List<Frame>> entries(Connection node, String command) {
        return node.ask("SLOWLOG", "GET", "-1").items().stream().map(Frame::items)
                .filter(entry -> entry.get(3).items().getFirst().text().equals(command)).toList();
    }

    private static long micros(List<Frame> entry) {
        return Long.parseLong(entry.get(2).text());
    }

    private static long statistic(Connection node, String command, String name) {
        return Long.parseLong(InfoText.of(node, "commandstats").parts("cmdstat_" + command.toLowerCase(Locale.ROOT)).get(name));
    }
}
