package io.granary.tools.sites;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.NodePorts;
import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.slots.kit.Connection;
import io.granary.tools.cluster.InfoText;
import java.util.List;
import org.junit.jupiter.api.Tag;

/** Applications leave a site that stops being active, and find only the active one. */
@Tag("system")
class ClientsOfOldSiteTest extends TwoSites {

    private void pair(Shape ofEu, String... directives) {
        start(ofEu, new Shape(1, 0), directives);
        granary("follow", eu.address(), us.address(), "--standby");
    }

    @Simulated
    void aSwitchEndsTheConnectionsOfApplicationsButNotThoseOfOperators() {
        pair(new Shape(1, 1));
        SimulatedServer owner = eu.runner();
        SimulatedServer replica = eu.replicasOf(owner).getFirst();
        try (Connection writer = eu.connect(eu.standalonePort(owner));
                Connection idle = eu.connect(eu.standalonePort(owner));
                Connection passedOnWorker = eu.connect(eu.standalonePort(replica));
                Connection clusterWriter = eu.connect(owner.port());
                Connection clusterWorker = eu.connect(owner.port());
                Connection subscriber = eu.connect(replica.port());
                Connection operator = eu.connect(owner.port());
                Connection ofStandby = us.connect(us.standalonePort(us.runner()))) {
            writer.ask("SET", "a", "1");
            passedOnWorker.request("BRPOP", "jobs", "0");
            clusterWriter.ask("SET", "a", "1");
            clusterWriter.ask("CLUSTER", "SLOTS");
            clusterWorker.request("BRPOP", "jobs", "0");
            subscriber.ask("SUBSCRIBE", "news");
            soon(() -> assertThat(operator.ask("INFO", "everything").text()).contains("blocked_clients:2"));
            operator.ask("CLIENT", "LIST");
            ofStandby.ask("GET", "a");

            granary("take-over", us.address());

            for (Connection application : List.of(writer, idle, passedOnWorker, clusterWriter, clusterWorker, subscriber)) {
                assertThat(application.rest()).isEmpty();
            }
            assertThat(operator.ask("INFO", "everything").text()).contains("blocked_clients:0");
            assertThat(ofStandby.ask("INCR", "a").text()).isEqualTo("2");
        }
        try (Connection reader = eu.connect(eu.standalonePort(replica))) {
            soon(() -> assertThat(reader.ask("GET", "a").text()).isEqualTo("2"));
        }
    }

    @Simulated
    void aWriteThatHasRunIsAnsweredBeforeItsConnectionEnds() {
        pair(new Shape(1, 1), "--cluster-node-timeout", "15000");
        SimulatedServer owner = eu.runner();
        SimulatedServer replica = eu.replicasOf(owner).getFirst();
        try (Connection writer = eu.connect(eu.standalonePort(owner))) {
            assertThat(writer.ask("INCR", "count").text()).isEqualTo("1");
            assertThat(replica.host().pause()).isTrue();
            writer.request("INCR", "count");
            assertThat(writer.isSilent(100)).isTrue();
            assertThat(writer.request("INCR", "count").isSilent(100)).isTrue();
            String pair = InfoText.parse(eu.ask(owner, "INFO", "following")).text("site_pair");
            // closes the site as a switch does, which would wait for the replica
            assertThat(eu.ask(owner, "CLUSTER", "FOLLOW", "EPOCH", pair, 1)).isEqualTo("OK");
            assertThat(writer.request("INCR", "count").isSilent(100)).isTrue();
            replica.host().resume();
            assertThat(writer.rest()).isEqualTo(":2\r\n:3\r\n");
        }
        assertThat(eu.askStandalone(owner, "GET", "count")).isEqualTo("3");
    }

    /** A connection that is closed at once answers further requests with a reset, which discards the replies that wait at the client. */
    @Simulated
    void aClientThatIsPassedOnGetsItsRepliesAlthoughItGoesOnSending() {
        pair(new Shape(1, 1));
        try (Connection writer = eu.connect(eu.standalonePort(eu.replicasOf(eu.runner()).getFirst()))) {
            writer.request("INCR", "count");
            soon(() -> assertThat(eu.askStandalone(eu.runner(), "GET", "count")).isEqualTo("1"));
            granary("take-over", us.address());
            for (int i = 0; i < 3; i++) {
                writer.request("INCR", "count");
                Pause.ms(100);
            }
            assertThat(writer.rest()).isEqualTo(":1\r\n");
        }
    }

    @Simulated
    void aSiteThatWasCutOffEndsItsConnectionsWhenItHearsOfTheTakeOver() {
        pair(new Shape(1, 0));
        try (Connection subscriber = eu.connect(eu.standalonePort(eu.runner()))) {
            subscriber.ask("SUBSCRIBE", "news");
            line.cut();
            granary("take-over", us.address(), "--lost", "--yes");
            line.heal();
            soon(() -> assertThat(eu.ask("INFO", "following")).contains("site_state:closed"));
            assertThat(subscriber.rest()).isEmpty();
        }
    }

    @Simulated
    void onlyTheActiveSiteOffersItsStandaloneServer() {
        Probes ofEu = new Probes(NodePorts.next(), NodePorts.next());
        Probes ofUs = new Probes(NodePorts.next(), NodePorts.next());
        start(new Shape(1, 0), ofEu.directives(), new Shape(1, 0), ofUs.directives());
        granary("follow", eu.address(), us.address(), "--standby");
        assertOffered(eu, ofEu);
        assertNotOffered(us, ofUs);

        try (Connection listener = Connection.raw(ofEu.sentinel())) {
            listener.ask("SUBSCRIBE", "+switch-master");
            granary("take-over", us.address());
            assertThat(listener.rest()).isEmpty();
        }
        assertOffered(us, ofUs);
        assertNotOffered(eu, ofEu);

        line.cut();
        us.losePower();
        us.start();
        us.awaitWhole();
        assertNotOffered(us, ofUs);
        granary("following", us.address(), "--stop", "--yes");
        assertOffered(us, ofUs);
    }

    @Simulated
    void aClosedSiteIsNotReady() {
        Probes ofEu = new Probes(NodePorts.next(), NodePorts.next());
        start(new Shape(1, 0), ofEu.directives(), new Shape(1, 0), List.of());
        granary("follow", eu.address(), us.address(), "--standby");
        line.cut();
        granary("take-over", us.address(), "--lost", "--yes");
        line.heal();
        soon(() -> assertThat(eu.ask("INFO", "following")).contains("site_state:closed"));
        assertThat(ofEu.get("/readyz")).contains(" 503 ", "has taken over");

        granary("rejoin", eu.address(), "--surplus", folder.resolve("surplus").toString(), "--yes");
        assertThat(ofEu.get("/readyz")).contains(" 200 ");
    }

    private record Probes(int sentinel, int metrics) {

        List<String> directives() {
            return List.of("--sentinel-port", Integer.toString(sentinel), "--metrics-port", Integer.toString(metrics));
        }

        String get(String path) {
            try (Connection web = Connection.raw(metrics)) {
                return web.send("GET " + path + " HTTP/1.0\r\n\r\n").rest();
            }
        }
    }

    private static void assertOffered(Site site, Probes probes) {
        SimulatedServer node = site.runner();
        assertThat(probes.get("/standalonez")).contains(" 200 ");
        try (Connection sentinel = Connection.raw(probes.sentinel())) {
            assertThat(sentinel.cli("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster"))
                    .contains(Integer.toString(site.standalonePort(node)));
        }
        assertRole(site, "master", "master");
    }

    private static void assertNotOffered(Site site, Probes probes) {
        assertThat(probes.get("/standalonez")).contains(" 503 ", "this site is not active");
        assertThat(probes.get("/readyz")).contains(" 200 ");
        try (Connection sentinel = Connection.raw(probes.sentinel())) {
            assertThat(sentinel.rest()).isEmpty();
        }
        assertRole(site, "slave", "replica");
    }

    /** At the port of the cluster, the role stays that in the shard. */
    private static void assertRole(Site site, String role, String inHello) {
        SimulatedServer node = site.runner();
        assertThat(site.askStandalone(node, "ROLE")).startsWith("1) \"" + role + "\"");
        assertThat(site.askStandalone(node, "INFO", "replication")).contains("role:" + role);
        assertThat(site.askStandalone(node, "HELLO")).contains("\"" + inHello + "\"");
        assertThat(site.ask(node, "ROLE")).startsWith("1) \"master\"");
        assertThat(site.ask(node, "INFO", "replication")).contains("role:master");
        assertThat(site.ask(node, "HELLO")).contains("\"master\"");
    }
}
