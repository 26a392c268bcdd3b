package io.granary.node.features.series;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.kit.ClusterConnection;
import io.granary.node.kit.LiveServer;
import io.granary.node.kit.TestNode;
import io.granary.node.simulation.Simulated;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Label queries in a cluster. The transcript has their replies. */
class LabelQueriesTest {

    private static final int SERIES = 300;

    private static Frame ask(Connection node, String request) {
        return node.ask(request.split(" "));
    }

    private static List<String> keys(Connection node) {
        return ask(node, "TS.QUERYINDEX kind=cpu").items().stream().map(Frame::text).toList();
    }

    @Test
    @Tag("system")
    void seriesOfSeveralPiecesArriveCompletelyFromEachShard() throws IOException {
        List<String> keys = List.of("a", "b", "c", "d");
        try (EmbeddedCluster cluster = EmbeddedCluster.start(3); ClusterConnection<Integer> client = ClusterConnection.to(cluster);
                Connection node = Connection.to(cluster.nodes().getFirst().port())) {
            for (String key : keys) {
                client.call(key, "EVAL", "for i = 1, 8000 do redis.call('TS.ADD', KEYS[1], i, math.sqrt(i), 'LABELS', 'kind', 'cpu') end",
                        "1", key);
            }
            List<Frame> samples = client.call("a", "TS.RANGE", "a", "-", "+").items();
            List<String> expected = samples.stream().map(LabelQueriesTest::sample).toList();
            assertThat(expected).hasSize(8000);
            List<Frame> series = ask(node, "TS.MRANGE - + FILTER kind=cpu").items();
            assertThat(series).map(each -> each.items().getFirst().text()).isEqualTo(keys);
            for (List<Frame> reply : List.of(series, ask(node, "TS.MRANGE - + FILTER kind=cpu GROUPBY kind REDUCE max").items())) {
                assertThat(reply).isNotEmpty()
                        .allSatisfy(each -> assertThat(each.items().getLast().items()).map(LabelQueriesTest::sample).isEqualTo(expected));
            }
        }
    }

    private static String sample(Frame pair) {
        return pair.items().getFirst() + " " + pair.items().getLast().text();
    }

    @Test
    @Tag("system")
    void eachNodeOfANewClusterFindsAllSeriesOfTheSelectedDatabase() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(3, "--cluster-databases", "2");
                ClusterConnection<Integer> client = ClusterConnection.to(cluster)) {
            for (int i = 0; i < SERIES; i++) {
                client.call("cpu:" + i, "TS.ADD", "cpu:" + i, "1", "2", "LABELS", "kind", "cpu", "host", "h" + i % 3);
            }
            for (EmbeddedNode each : cluster.nodes()) {
                try (Connection node = Connection.to(each.port())) {
                    assertThat(keys(node)).hasSize(SERIES).isSorted();
                    assertThat(ask(node, "TS.MGET FILTER host=h1").items()).hasSize(SERIES / 3);
                    assertThat(ask(node, "TS.QUERYLABELS VALUES host").items()).map(Frame::text).containsExactly("h0", "h1", "h2");
                    assertThat(node.cli("TS.MRANGE - + FILTER kind=cpu GROUPBY kind REDUCE sum".split(" "))).endsWith("600");
                    assertThat(node.ask("EVAL", "return redis.call('TS.QUERYINDEX', 'kind=cpu')", "0").text()).contains("multi sharded");
                    assertThat(ask(node, "timeseries.REFRESHCLUSTER").text()).isEqualTo("OK");
                    ask(node, "SELECT 1");
                    assertThat(keys(node)).isEmpty();
                }
            }
        }
    }

    @Test
    void aRuleSurvivesAMigrationKeyByKeyAndQueriesFindBothKeysMeanwhile() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2);
                Connection source = Connection.to(cluster.node(0).port());
                Connection target = Connection.to(cluster.node(1).port())) {
            String slot = ask(source, "CLUSTER KEYSLOT {b}").text();
            String migrate = "MIGRATE 127.0.0.1 " + cluster.node(1).port() + " {b}%s 0 10000";
            List.of("TS.CREATE {b}raw LABELS kind cpu", "TS.CREATE {b}sums LABELS kind cpu",
                    "TS.CREATERULE {b}raw {b}sums AGGREGATION sum 10",
                    "TS.ADD {b}raw 1 5").forEach(request -> assertThat(ask(source, request).isError()).isFalse());
            ask(target, "CLUSTER SETSLOT " + slot + " IMPORTING " + ask(source, "CLUSTER MYID").text());
            ask(source, "CLUSTER SETSLOT " + slot + " MIGRATING " + ask(target, "CLUSTER MYID").text());

            assertThat(ask(source, migrate.formatted("sums")).text()).isEqualTo("OK");
            assertThat(ask(source, "TS.ADD {b}raw 10 1").text()).startsWith("TRYAGAIN");
            assertThat(source.ask("EVAL", "return redis.call('TS.ADD', KEYS[1], 10, 1)", "1", "{b}raw").text()).startsWith("TRYAGAIN");
            assertThat(keys(source)).isEqualTo(keys(target)).containsExactly("{b}raw", "{b}sums");

            assertThat(ask(source, migrate.formatted("raw")).text()).isEqualTo("OK");
            ask(target, "ASKING");
            assertThat(ask(target, "TS.ADD {b}raw 10 1").text()).isEqualTo("10");
            ask(target, "ASKING");
            assertThat(target.cli("TS.GET", "{b}sums")).isEqualTo("1) (integer) 0\n2) 5");
        }
    }

    @Test
    void aUserGetsNoDataOfKeysThatItMayNotRead() throws IOException {
        try (TestNode node = TestNode.start(); Connection client = Connection.to(node.port())) {
            List.of("TS.ADD mine 1 1 LABELS kind cpu owner me", "TS.ADD other 1 1 LABELS kind cpu owner you",
                    "ACL SETUSER reader on nopass %R~mine +@timeseries", "AUTH reader x").forEach(request -> ask(client, request));
            assertThat(ask(client, "TS.MGET FILTER owner=me").items()).hasSize(1);
            assertThat(ask(client, "TS.MGET FILTER kind=cpu").items()).hasSize(1);
            assertThat(client.cli("TS.MRANGE - + FILTER kind=cpu GROUPBY kind REDUCE sum".split(" "))).endsWith("2) 1");
            assertThat(ask(client, "TS.QUERYLABELS VALUES owner").items()).map(Frame::text).containsExactly("me");
        }
    }

    /** A packed series, one that has grown into a tree, and one above 1 MiB, which is loaded and moved in other ways. */
    private static List<String> createEachSize(Connection node) {
        List.of("TS.CREATE {b}small LABELS kind cpu", "TS.CREATE {b}grown LABELS kind cpu",
                "TS.CREATE {b}long LABELS kind cpu text " + "x".repeat(1_040_000)).forEach(request -> ask(node, request));
        ask(node, "TS.MADD" + IntStream.range(0, 2000).mapToObj(i -> " {b}grown %d %s {b}long %1$d %2$s".formatted(i, Math.tan(i)))
                .collect(Collectors.joining()));
        return List.of("{b}grown", "{b}long", "{b}small");
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "DEBUG RELOAD", "SAVE;FLUSHALL;DEBUG RELOAD NOSAVE NOFLUSH MERGE", "SWAPDB 0 1;SELECT 1", "MOVE @ 1;SELECT 1",
        "COPY @ @ DB 1;FLUSHDB;SELECT 1", "RENAME @ @:new;RENAME @:new @", "EXPIRE @ 1000;TS.DEL @ - +", "FLUSHALL;UNDO FLUSHALL"})
    @Tag("system")
    void theIndexFollowsSeriesOfEachSize(String requests) throws IOException {
        try (TestNode node = TestNode.start("--enable-debug-command", "yes"); Connection client = Connection.to(node.port())) {
            List<String> keys = createEachSize(client);
            for (String request : requests.split(";", -1)) {
                keys.stream().map(key -> request.replace("@", key)).distinct()
                        .forEach(each -> assertThat(ask(client, each).isError()).as(each).isFalse());
            }
            await().until(() -> ask(client, "DBSIZE").text().equals("3"));
            assertThat(keys(client)).isEqualTo(keys);
            ask(client, "FLUSHALL");
            assertThat(keys(client)).isEmpty();
        }
    }

    @Simulated
    @Tag("system")
    void seriesOfEachSizeAreFoundAfterASlotMigrationAndOnTheReplicaOfTheTarget() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(2, 1, "--repl-diskless-sync-delay", "0");
                Connection source = Connection.to(cluster.node(0).port());
                Connection replica = Connection.to(cluster.node(3).port())) {
            List<String> keys = createEachSize(source);
            await().until(cluster.node(3)::isInSync);
            String slot = ask(source, "CLUSTER KEYSLOT {b}").text();
            ask(source, "CLUSTER MIGRATESLOTS SLOTSRANGE %1$s %1$s NODE %2$s".formatted(slot, cluster.node(1).id().hex()));
            await().until(() -> source.cli("CLUSTER", "GETSLOTMIGRATIONS").contains("success"));
            assertThat(keys(source)).isEqualTo(keys);

            await().until(() -> cluster.node(3).view().owner(Integer.parseInt(slot)).id().equals(cluster.node(1).id()));
            ask(replica, "CLUSTER FAILOVER");
            await().until(() -> cluster.node(3).view().isMine(Integer.parseInt(slot)));
            assertThat(keys(replica)).isEqualTo(keys);
        }
    }

    @Test
    @Tag("system")
    void aReplicaAnswersForAPrimaryThatRunsRedis() {
        try (LiveServer primary = LiveServer.Kind.REDIS.startOwningAllSlots("--repl-diskless-sync-delay", "0");
                TestNode replica = TestNode.start("--cluster-enabled", "yes");
                Connection redis = primary.connect();
                Connection client = replica.connect()) {
            String id = ask(redis, "CLUSTER MYID").text();
            ask(client, "CLUSTER MEET 127.0.0.1 " + primary.port());
            await().until(() -> ask(client, "CLUSTER INFO").text().contains("cluster_slots_ok:16384"));
            assertThat(client.cli("TS.QUERYINDEX", "a=b")).contains("CLUSTERDOWN", "does not run Granary");

            assertThat(client.cli("CLUSTER", "REPLICATE", id)).isEqualTo("OK");
            await().until(() -> ask(client, "INFO replication").text().contains("master_link_status:up"));
            assertThat(client.cli("TS.QUERYINDEX", "a=b")).isEqualTo("(empty array)");
        }
    }
}
