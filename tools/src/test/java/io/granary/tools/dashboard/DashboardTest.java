package io.granary.tools.dashboard;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** What the dashboard answers to its page, on three primaries with a replica each. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class DashboardTest {

    private static final Access ACCESS = Access.within(5000);
    private static final long PAGE_BYTES_MAX = 300 * 1024;

    private EmbeddedCluster cluster;
    private Dashboard dashboard;
    private PageClient page;

    @BeforeAll
    void start() throws IOException {
        cluster = EmbeddedCluster.startWithReplicas(3, 1, "--repl-diskless-sync-delay", "0");
        Map<String, Address> members = Map.of(cluster.node(0).id().hex(), Address.parse(cluster.node(0).address()));
        dashboard = new Dashboard(new InetSocketAddress("127.0.0.1", 0), members, ACCESS, null);
        page = PageClient.of(dashboard);
    }

    @AfterAll
    void stop() {
        page.close();
        dashboard.close();
        cluster.close();
    }

    @Test
    void showsAllNodesWithTheirShards() throws IOException, InterruptedException {
        JsonNode now = page.await("cluster", facts -> facts.get("ok").asBoolean() && facts.get("nodes").size() == 6);

        assertThat(now.get("slots").asInt()).isEqualTo(16384);
        assertThat(now.get("problems")).isEmpty();
        assertThat(now.get("promise").asText()).isEqualTo("linearizable; each write is on two nodes, in memory only");
        JsonNode replica = now.get("nodes").get(1);
        assertThat(replica.get("primary").asText()).isEqualTo(now.get("nodes").get(0).get("id").asText());
    }

    /** INFO does not show a pause, so only the node's own list can tell it. */
    @Test
    @Tag("system")
    void showsTheProblemsThatANodeReports() throws IOException, InterruptedException {
        try (Connection primary = Connection.open(Address.parse(cluster.node(0).address()), ACCESS)) {
            primary.call("CLIENT", "PAUSE", 600_000, "WRITE");
            JsonNode now = page.await("cluster", facts -> facts.get("service").asText().contains("CLIENT PAUSE"));
            primary.call("CLIENT", "UNPAUSE");

            assertThat(now.get("service").asText()).startsWith("Writes are refused for 5,461 slots: " + cluster.node(0).address());
            assertThat(now.get("level").asText()).isEqualTo("interrupted");
            assertThat(now.get("nodes").findValuesAsText("state")).containsOnlyOnce("no-writes");
        }
    }

    @Test
    void answersNobodyWithoutTheToken() throws IOException, InterruptedException {
        try (PageClient stranger = new PageClient(dashboard.port(), "wrong")) {
            assertThat(stranger.get("/api/history").statusCode()).isEqualTo(401);
            assertThat(stranger.get("/api/stream").statusCode()).isEqualTo(401);
            assertThat(stranger.get("/").statusCode()).isEqualTo(200);
        }
    }

    @Test
    void anInvitationLetsOneVisitorIn() throws IOException, InterruptedException {
        Map<String, String> invitation = Map.of("invitation", dashboard.invitation());
        try (PageClient stranger = new PageClient(dashboard.port(), "")) {
            assertThat(stranger.order("enter", Map.of("invitation", "once-")).get("token").asText()).isEmpty();
            assertThat(stranger.order("enter", invitation).get("token").asText()).isEqualTo(dashboard.token());
            assertThat(stranger.order("enter", invitation).get("token").asText()).isEmpty();
        }
    }

    @Test
    void refusesRequestsOfOtherOrigins() throws IOException, InterruptedException {
        assertThat(page.get("/api/history", "Origin", "http://127.0.0.1:1").statusCode()).isEqualTo(403);
        assertThat(page.get("/api/history", "Sec-Fetch-Site", "cross-site").statusCode()).isEqualTo(403);
        assertThat(page.get("/api/history", "Origin", "http://127.0.0.1:" + dashboard.port()).statusCode()).isEqualTo(200);
    }

    @Test
    void thePageIsSmallAndLoadsNothingFromElsewhere() throws IOException, InterruptedException {
        long bytes = 0;
        for (String path : PageFiles.RESOURCES.keySet()) {
            bytes += Objects.requireNonNull(PageFiles.find(path)).content().length;
        }
        assertThat(bytes).isLessThan(PAGE_BYTES_MAX);
        assertThat(page.get("/").headers().firstValue("Content-Security-Policy").orElseThrow()).startsWith("default-src 'none'");
        assertThat(page.get("/").body()).doesNotContain("http://", "https://");
        assertThat(page.get("/uPlot.js").body()).contains("uPlot");
        assertThat(page.get("/no-such-file").statusCode()).isEqualTo(404);
    }
}
