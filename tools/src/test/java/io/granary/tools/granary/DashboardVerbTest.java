package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.dashboard.PageClient;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** {@code granary dashboard} on a cluster with a password, and what its page orders. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("system")
class DashboardVerbTest {

    private static final String PASSWORD = "open sesame";

    private EmbeddedCluster cluster;
    private String any;

    @BeforeAll
    void start() {
        cluster = EmbeddedCluster.startWithReplicas(3, 1, "--requirepass", PASSWORD, "--masterauth", PASSWORD,
                "--repl-diskless-sync-delay", "0");
        any = cluster.node(0).address();
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    @Test
    void aWrongPasswordIsToldAtOnce() throws IOException {
        try (RunningDashboard refused = new RunningDashboard(any, "--password", "wrong")) {
            assertThat(refused.end()).isEqualTo(ExitCode.FAILED);
            assertThat(refused.errors()).contains("WRONGPASS");
        }
    }

    @Test
    void aPasswordThatChangesLaterIsToldOnThePage() throws IOException, InterruptedException {
        Access access = new Access(null, PASSWORD, 5000);
        try (RunningDashboard dashboard = new RunningDashboard(any, "--password", PASSWORD, "--read-only");
                PageClient page = PageClient.at(dashboard.url());
                Connection node = Connection.open(Address.parse(any), access)) {
            page.await("cluster", facts -> facts.get("ok").asBoolean());
            node.call("CONFIG", "SET", "requirepass", "another");
            node.call("CLIENT", "KILL", "TYPE", "normal", "SKIPME", "yes");

            page.await("cluster", facts -> facts.get("service").asText().contains(any + " refuses this tool: WRONGPASS"));
            page.await("cluster", facts -> facts.get("nodes").toString().contains("\"state\":\"refuses\""));
            page.await("events", events -> events.toString().contains(any + " refuses this tool"));

            node.call("CONFIG", "SET", "requirepass", PASSWORD);
            page.await("cluster", facts -> facts.get("ok").asBoolean());
        }
    }

    @Test
    void aReadOnlyPageChangesNothing() throws IOException, InterruptedException {
        try (RunningDashboard dashboard = new RunningDashboard(any, "--password", PASSWORD, "--read-only");
                PageClient page = PageClient.at(dashboard.url())) {
            page.await("settings", settings -> settings.get("readOnly").asBoolean());
            assertThat(page.order("plan-rebalance", Map.of("by", "slots")).get("problem").asText()).contains("there is no POST");
        }
    }

    /** The verbs get the password of the dashboard. */
    @Test
    void aFailoverIsPlannedAndThenCarriedOut() throws IOException, InterruptedException {
        String replica = cluster.node(4).id().hex();
        try (RunningDashboard dashboard = new RunningDashboard(any, "--password", PASSWORD);
                PageClient page = PageClient.at(dashboard.url())) {
            page.await("cluster", facts -> facts.get("ok").asBoolean());
            JsonNode plan = page.order("plan-failover", Map.of("node", replica));
            assertThat(plan.get("steps").get(0).asText()).startsWith(cluster.node(4).address() + " becomes the primary of 5,46");
            assertThat(cluster.node(4).view().myself().isPrimary()).isFalse();

            assertThat(page.order("run", Map.of("plan", plan.get("id").asText())).get("ok").asBoolean()).isTrue();

            JsonNode work = page.await("work", now -> !now.get("running").asBoolean());
            assertThat(work.get("lines").toString()).contains(cluster.node(4).address() + " is primary in place of");
            assertThat(work.get("ok").asBoolean()).isTrue();
            page.await("events", events -> events.toString().contains(cluster.node(4).address() + " has taken over"));
            assertThat(page.order("run", Map.of("plan", plan.get("id").asText())).get("problem").asText())
                    .contains("not known any more");
        }
    }

    @Test
    void aNodeIsAddedAfterItsPlan() throws IOException, InterruptedException {
        try (EmbeddedCluster fresh = EmbeddedCluster.unformed(1, "--requirepass", PASSWORD, "--masterauth", PASSWORD,
                    "--repl-diskless-sync-delay", "0");
                RunningDashboard dashboard = new RunningDashboard(any, "--password", PASSWORD);
                PageClient page = PageClient.at(dashboard.url())) {
            page.await("cluster", facts -> facts.get("ok").asBoolean());
            String newcomer = fresh.node(0).address();
            assertThat(page.order("plan-add-node", Map.of("address", any)).get("problem").asText()).contains("is a member already");
            JsonNode plan = page.order("plan-add-node", Map.of("address", newcomer, "role", "replica"));
            assertThat(plan.get("steps").toString()).contains("is empty and joins the cluster").contains("becomes a replica of");

            page.order("run", Map.of("plan", plan.get("id").asText()));

            page.await("work", now -> !now.get("running").asBoolean() && now.get("ok").asBoolean());
            page.await("events", events -> events.toString().contains(newcomer + " has joined the cluster"));
            Run.expecting(0, "del-node", any, fresh.node(0).id().hex(), "--password", PASSWORD);
            page.await("events", events -> events.toString().contains(newcomer + " has left the cluster"));
        }
    }
}
