package io.granary.tools.granary;

import static io.granary.tools.client.OneCall.tell;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** What a user sees and does in a browser, on one cluster of three primaries with a replica each. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("system")
class DashboardPageTest {

    private static final String MARKUP = "<img src=x onerror=\"document.title='broken'\">";

    private EmbeddedCluster cluster;
    private RunningDashboard dashboard;
    private Browser browser;

    @BeforeAll
    void start(@TempDir Path profile) throws IOException {
        browser = Browser.start(profile);
        cluster = EmbeddedCluster.startWithReplicas(3, 1, "--cluster-shared", "");
        dashboard = new RunningDashboard(cluster.node(1).address());
        browser.open(dashboard.url());
    }

    @AfterAll
    void stop() {
        if (browser != null) {
            browser.close();
        }
        if (dashboard != null) {
            dashboard.close();
        }
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    @Order(1)
    void showsTheShards() {
        browser.await("#health", "ok");
        browser.await("#shards-note", "3 shards, 6 nodes");
        assertThat(browser.count(".shard")).isEqualTo(3);
        browser.await("#charts figcaption", "Operations per second");
    }

    @Test
    @Order(2)
    void aKeyAndAValueWithMarkupAreText() throws IOException {
        tell(cluster.node(0), "CONFIG", "SET", "maxmemory", "1gb");
        String key = "page:" + MARKUP;
        for (EmbeddedNode node : cluster.nodes().subList(0, 3)) {
            try {
                tell(node, "HSET", key, MARKUP, MARKUP + "\n& more");
                break;
            } catch (IOException _) {
                // another node owns the slot
            }
        }

        browser.click("[data-view=keys]");
        browser.element("#pattern").clear();
        browser.element("#pattern").sendKeys("page:*");
        browser.clickButton("Search");
        browser.await("#found", key);
        browser.click("#found a");
        browser.await("#value h3", key);
        browser.await("#value td", MARKUP);

        assertThat(browser.count("#found img, #value img")).isZero();
        assertThat(browser.run("return document.title")).isNotEqualTo("broken");
        browser.click("[data-view=cluster]");
    }

    @Test
    @Order(3)
    void aRebalanceIsPlannedConfirmedAndFollowed() {
        String source = cluster.node(0).address();
        Run.expecting(0, "reshard", source, "--from", cluster.node(0).id().hex(), "--to", cluster.node(1).id().hex(),
                "--slots", "2000", "--yes");
        browser.await("#events", "2,000 slots moved from " + source + " to " + cluster.node(1).address());

        browser.clickButton("Rebalance");
        browser.await("#dialog-body", cluster.node(1).address());
        browser.click("#confirm");

        browser.await("#work", "Rebalance: done");
        browser.await("#slot-legend", source + " · 5,461");
    }

    @Test
    @Order(4)
    void aStoppedPrimaryIsReplaced() {
        EmbeddedNode primary = cluster.node(2);
        primary.stop();

        browser.await("#events", "has taken over");
        browser.await("#notices", primary.address() + " does not answer");
        browser.await("#health", "attention");
        browser.await("#notices", "All slots are served; 1 node is down: start " + primary.address());
        assertThat(browser.element("#slot-legend").getText()).doesNotContain(primary.address());

        primary.start();
        browser.await("#events", primary.address() + " answers again");
        browser.await("#health", "ok");
    }

    /** Its clients are still served. */
    @Test
    @Order(5)
    void aNodeThatRefusesTheDashboardIsNotDown() throws IOException {
        for (EmbeddedNode node : cluster.nodes()) {
            tell(node, "ACL", "SETUSER", "default", "-info");
        }
        browser.await("#notices", "refuse this tool: NOPERM");
        browser.await("#shards .state", "refuses this tool");
        browser.await("#health", "attention");
        assertThat(browser.element("#slot-legend").getText()).contains("5,461").doesNotContain("not served");

        for (EmbeddedNode node : cluster.nodes()) {
            tell(node, "ACL", "SETUSER", "default", "+info");
        }
        browser.await("#health", "ok");
    }

    @Test
    @Order(6)
    void refusedWritesAreShownWithTheirCause() throws IOException {
        EmbeddedNode primary = cluster.node(0);
        tell(primary, "CONFIG", "SET", "min-replicas-to-write", "2");
        browser.await("#notices", "Writes are refused for 5,461 slots: " + primary.address());
        browser.await("#shards .state", "refuses writes");

        tell(primary, "CONFIG", "SET", "min-replicas-to-write", "0");
        browser.await("#health", "ok");
    }

    @Test
    @Order(7)
    void theMapShowsWhichSlotsAreLost() {
        EmbeddedNode primary = cluster.node(1);
        String lost = primary.view().ownedBy(primary.view().myself()).ranges().stream().map(Object::toString).collect(joining(" "));
        cluster.nodes().stream().filter(node -> primary.id().equals(node.view().myself().primary())).forEach(EmbeddedNode::stop);
        primary.stop();

        browser.await("#slot-legend", ", not served");
        browser.await("#slot-legend .lost", "slots are lost: " + lost);
    }

    @Test
    @Order(8)
    void aLostConnectionIsTold() {
        dashboard.end();

        browser.await("#notices", "The dashboard does not answer");
        browser.await("#health", "no connection");
    }
}
