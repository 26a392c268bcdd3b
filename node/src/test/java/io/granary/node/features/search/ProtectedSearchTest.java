package io.granary.node.features.search;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.simulation.Simulated;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Searches over all shards need the rights of the client for the keys of the index, and those of {@code masteruser} on the other nodes. */
class ProtectedSearchTest {

    private static final String PASSWORD = "battery-staple";
    private static final int KEYS = 20;

    @Test
    @Tag("system")
    void aUserFindsOnlyWhatItMayRead() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, "--cluster-shared", "users functions settings");
                Connection admin = Connection.to(cluster.node(0).port());
                Connection other = Connection.to(cluster.node(1).port());
                Connection reader = Connection.to(cluster.node(1).port());
                Connection stranger = Connection.to(cluster.node(1).port())) {
            assertThat(admin.ask("FT.CREATE", "books", "PREFIX", "1", "book:", "SCHEMA", "town", "TAG").text()).isEqualTo("OK");
            for (int i = 0; i < KEYS; i++) {
                if (admin.ask("HSET", "book:" + i, "town", "oslo").isError()) {
                    assertThat(other.ask("HSET", "book:" + i, "town", "oslo").text()).isEqualTo("1");
                }
            }
            for (String setting : new String[] {"masterauth", "requirepass"}) {
                assertThat(admin.ask("CONFIG", "SET", setting, PASSWORD).text()).isEqualTo("OK");
                await().until(() -> other.ask("CONFIG", "GET", setting).items().getLast().text().equals(PASSWORD));
            }
            admin.ask("ACL", "SETUSER", "reader", "on", ">reader", "%R~book:*", "+@search");
            admin.ask("ACL", "SETUSER", "stranger", "on", ">stranger", "~other:*", "+@search", "+cluster|search", "+eval");
            await().until(() -> stranger.ask("AUTH", "stranger", "stranger").text().equals("OK"));
            await().until(() -> reader.ask("AUTH", "reader", "reader").text().equals("OK"));

            assertThat(reader.ask("FT.SEARCH", "books", "@town:{oslo}", "LIMIT", "0", "0").items().getFirst().text()).isEqualTo("" + KEYS);
            assertThat(reader.ask("FT.DROPINDEX", "books", "DD").text()).startsWith("NOPERM");
            for (String request : List.of("FT.SEARCH books *", "FT.AGGREGATE books *", "FT.EXPLAIN books *", "FT.TAGVALS books town",
                    "FT.SPELLCHECK books x", "FT.SYNDUMP books", "FT.SYNUPDATE books g x", "FT.PROFILE books SEARCH QUERY *",
                    "FT.HYBRID books SEARCH x VSIM @v x", "FT.ALTER books SCHEMA ADD x TAG", "FT.ALIASLIST books")) {
                assertThat(stranger.ask(request.split(" ")).text()).as(request).startsWith("NOPERM");
            }
            assertThat(stranger.ask("EVAL", "return redis.pcall('FT.INFO', 'books')", "0").text()).contains("keys of the index");
            String cursor = admin.ask("FT.AGGREGATE", "books", "*", "WITHCURSOR", "COUNT", "5").items().getLast().text();
            assertThat(stranger.ask("FT.CURSOR", "READ", "books", cursor).text()).isEqualTo("Cursor not found");
            assertThat(stranger.ask("CLUSTER", "SEARCH", "", "1:3,5:books,", "FT.CURSOR", "READ", "books", cursor).text())
                    .isEqualTo("Cursor not found");
            assertThat(reader.ask("FT.CURSOR", "READ", "books", cursor).items().getFirst().items()).hasSize(6);
            assertThat(stranger.ask("CLUSTER", "SEARCH", "0-16383", "", "FT.SEARCH", "books", "*").text()).startsWith("NOPERM");
        }
    }

    @Test
    void aUserCannotTakeANameFromTheIndexOfAnother() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1); Connection client = Connection.to(cluster.node(0).port())) {
            for (String request : List.of("FT.CREATE bank PREFIX 1 bank: SCHEMA t TAG", "FT.ALIASADD live bank",
                    "FT.CREATE {t}bank PREFIX 1 bank:{t} SCHEMA t TAG", "FT.ALIASADD {t}live {t}bank",
                    "ACL SETUSER shop on >pw ~shop:* +@search", "AUTH shop pw", "FT.CREATE mine PREFIX 1 shop: SCHEMA t TAG",
                    "FT.CREATE {t}mine PREFIX 1 shop:{t} SCHEMA t TAG", "FT.ALIASADD {t}free mine", "FT.ALIASUPDATE {t}free mine")) {
                assertThat(client.cli(request.split(" "))).as(request).isEqualTo("OK");
            }
            for (String request : List.of("FT.ALIASUPDATE live mine", "FT.ALIASUPDATE bank mine", "FT.ALIASDEL live",
                    "FT.ALIASUPDATE {t}live {t}mine", "FT.ALIASDEL {t}live")) {
                assertThat(client.cli(request.split(" "))).as(request).contains("NOPERM");
            }
            for (String request : List.of(
                    "FT.ALIASUPDATE {t}live mine", "FT.ALIASADD {t}bank mine", "FT.CREATE {t}bank PREFIX 1 shop: SCHEMA t TAG")) {
                assertThat(client.cli(request.split(" "))).as(request).endsWith("already exists");
            }
        }
    }

    @Test
    @Tag("system")
    void transactionsAndScriptsDoNotWaitForOtherNodes() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2); Connection client = Connection.to(cluster.node(0).port())) {
            assertThat(client.ask("FT.CREATE", "books", "SCHEMA", "town", "TAG").text()).isEqualTo("OK");
            for (String[] request : new String[][] {
                    {"FT.SEARCH", "books", "*"}, {"FT.AGGREGATE", "books", "*"}, {"FT.PROFILE", "books", "SEARCH", "QUERY", "*"},
                    {"FT.SYNUPDATE", "books", "g", "w"}, {"FT.DICTADD", "d", "w"}, {"FT.CURSOR", "READ", "books", "5000000000"},
                    {"FT._LIST"}, {"FT.DROPINDEX", "books"}}) {
                String expected = "Cannot perform " + request[0];
                client.ask("MULTI");
                assertThat(client.ask(request).text()).isEqualTo("QUEUED");
                assertThat(client.ask("EXEC").items().getFirst().text()).startsWith(expected).endsWith(": Cannot block");
                String[] script = new String[request.length + 3];
                System.arraycopy(new String[] {"EVAL", "return redis.call(unpack(ARGV))", "0"}, 0, script, 0, 3);
                System.arraycopy(request, 0, script, 3, request.length);
                assertThat(client.ask(script).text()).contains(expected, ": Cannot block");
            }
            assertThat(client.ask("FT._LIST").items()).hasSize(1);
        }
    }

    @Simulated
    @Tag("system")
    void theSuccessorOfADeadPrimaryAnswersButDoesNotHaveItsCursors() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(3, 1, "--cluster-node-timeout", "2000");
                Connection client = Connection.to(cluster.node(0).port());
                Connection dying = Connection.to(cluster.node(2).port())) {
            assertThat(client.ask("FT.CREATE", "books", "PREFIX", "1", "book:", "SCHEMA", "title", "TEXT").text()).isEqualTo("OK");
            try (Connection middle = Connection.to(cluster.node(1).port())) {
                for (int i = 0; i < KEYS; i++) {
                    for (Connection owner : new Connection[] {client, middle, dying}) {
                        owner.ask("HSET", "book:" + i, "title", i % 2 == 0 ? "ferry" : "boat");
                        owner.ask("WAIT", "1", "10000");
                    }
                }
            }
            assertThat(client.ask("FT.SYNUPDATE", "books", "ships", "ferry", "boat").text()).isEqualTo("OK");
            String cursor = dying.ask("FT.AGGREGATE", "books", "*", "WITHCURSOR", "COUNT", "5").items().getLast().text();
            String address = cluster.node(2).address();
            cluster.node(2).stop();

            assertThat(client.ask("FT.SEARCH", "books", "ferry", "LIMIT", "0", "0").items().getFirst().text()).isEqualTo("" + KEYS);
            assertThat(client.ask("FT.SPELLCHECK", "books",
                    "fery").items().getFirst().items().getLast().items().getFirst().items().getFirst().text())
                    .isEqualTo("0.5");
            assertThat(client.ask("FT.CURSOR", "READ", "books", cursor).text())
                    .isEqualTo("Cursor not found: its node " + address + " does not answer");
        }
    }

    @Simulated
    @Tag("system")
    void aReplicaThatHasNotBeenInSyncDoesNotAnswerForADeadPrimary() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(3, 1, "--cluster-require-full-coverage", "no");
                Connection client = Connection.to(cluster.node(1).port());
                Connection owner = Connection.to(cluster.node(0).port())) {
            assertThat(client.ask("FT.CREATE", "books", "SCHEMA", "town", "TAG").text()).isEqualTo("OK");
            assertThat(owner.ask("HSET", "{b}", "town", "Ulm").text()).isEqualTo("1");
            assertThat(client.ask("FT.SEARCH", "books", "*").items().getFirst().text()).isEqualTo("1");
            cluster.node(3).stop();
            cluster.node(0).stop();
            cluster.node(3).start();

            assertThat(client.ask("FT.SEARCH", "books", "*", "TIMEOUT", "5000")).isInstanceOf(Frame.ErrorFrame.class);
        }
    }

    @Simulated
    @Tag("system")
    void aLaggingReplicaDoesNotAnswerForADeadPrimary() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(
                        3, 1, "--cluster-promise", "off", "--cluster-replica-no-failover", "yes", "--cluster-require-full-coverage", "no");
                Connection client = Connection.to(cluster.node(1).port());
                Connection owner = Connection.to(cluster.node(0).port())) {
            assertThat(client.ask("FT.CREATE", "books", "SCHEMA", "town", "TAG").text()).isEqualTo("OK");
            assertThat(owner.ask("HSET", "{b}1", "town", "Ulm").text()).isEqualTo("1");
            assertThat(owner.ask("WAIT", "1", "10000").text()).isEqualTo("1");
            assertThat(owner.ask("ACL", "SETUSER", "default", "-psync", "-sync").text()).isEqualTo("OK");
            assertThat(owner.ask("CLIENT", "KILL", "TYPE", "replica").text()).isEqualTo("1");
            assertThat(owner.ask("HSET", "{b}2", "town", "Ulm").text()).isEqualTo("1");
            assertThat(client.ask("FT.SEARCH", "books", "*", "LIMIT", "0", "0").items().getFirst().text()).isEqualTo("2");
            cluster.node(0).stop();

            assertThat(client.cli("FT.SEARCH", "books", "*", "LIMIT", "0", "0")).startsWith("(error) CLUSTERDOWN Hash slot not served");
        }
    }

    @Simulated
    @Tag("system")
    void aDeadShardWithoutAReplicaIsAClearError() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(3, "--cluster-require-full-coverage", "no");
                Connection client = Connection.to(cluster.node(0).port())) {
            assertThat(client.ask("FT.CREATE", "books", "SCHEMA", "town", "TAG").text()).isEqualTo("OK");
            assertThat(client.ask("FT.SEARCH", "books", "*").items().getFirst().text()).isEqualTo("0");
            cluster.node(2).stop();
            long begun = System.nanoTime();
            assertThat(client.ask("FT.SEARCH", "books", "*", "TIMEOUT", "300").text()).isEqualTo("Timeout limit was reached");
            assertThat(Duration.ofNanos(System.nanoTime() - begun)).isLessThan(Duration.ofSeconds(1));
            // only now may the others take the node for dead
            for (int i = 0; i < 2; i++) {
                try (Connection survivor = Connection.to(cluster.node(i).port())) {
                    assertThat(survivor.ask("CONFIG", "SET", "cluster-node-timeout", "1000").text()).isEqualTo("OK");
                }
            }
            assertThat(client.ask("FT.SEARCH", "books", "*").text()).startsWith("CLUSTERDOWN Hash slot not served");
        }
    }
}
