package io.granary.node.features.series;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.kit.ClusterConnection;
import io.granary.node.kit.Tenant;
import io.granary.node.kit.TestNode;
import io.granary.resp.Frame;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The time series that a user with key patterns can see. */
class TenantSeriesTest {

    private static final int SERIES = 6;
    private static final List<String> QUERIES = List.of(
            "TS.QUERYINDEX site=berlin", "TS.MGET WITHLABELS FILTER site=berlin", "TS.MRANGE - + WITHLABELS FILTER site=berlin",
            "TS.MREVRANGE - + FILTER site=berlin", "TS.MRANGE - + WITHLABELS FILTER site=berlin GROUPBY site REDUCE sum",
            "TS.QUERYLABELS LABELS", "TS.QUERYLABELS VALUES owner", "TS.MRANGE - + AGGREGATION sum 1 EMPTY FILTER site=berlin");

    /** The replies must not change when the series of the rival appear, although these have more empty buckets than a query may return. */
    private static void assertThatRivalChangesNoReply(List<Tenant> shops, int port) throws IOException {
        try (ClusterConnection<Integer> writer = ClusterConnection.to(port)) {
            for (int i = 0; i < SERIES; i++) {
                write(writer, "TS.ADD shop:" + i + " 1 2 LABELS site berlin owner shop");
            }
            List<String> before = replies(shops.getFirst());
            assertThat(before).allMatch(reply -> reply.contains("shop") || reply.contains("owner"));
            for (int i = 0; i < SERIES; i++) {
                write(writer, "TS.ADD rival:" + i + " 1 5 LABELS site berlin owner rival rival yes");
                write(writer, "TS.ADD rival:" + i + " 2000000 5");
            }
            shops.forEach(shop -> assertThat(replies(shop)).isEqualTo(before));
        }
    }

    private static void write(ClusterConnection<Integer> writer, String request) throws IOException {
        String[] words = request.split(" ");
        assertThat(writer.call(words[1], words)).isNotInstanceOf(Frame.ErrorFrame.class);
    }

    private static List<String> replies(Tenant tenant) {
        return QUERIES.stream().map(query -> tenant.client().cli(query.split(" "))).toList();
    }

    @Test
    void labelQueriesSkipForeignSeriesAlsoInScriptsAndTransactions() throws IOException {
        try (TestNode node = TestNode.start(); Tenant shop = Tenant.at(node.port(), "shop", "%R~shop:* %W~rival:*")) {
            assertThatRivalChangesNoReply(List.of(shop), node.port());
            assertThat(shop.client().ask("EVAL", "return redis.call('TS.QUERYINDEX', 'site=berlin')", "0").items()).hasSize(SERIES);
            shop.run("MULTI", "TS.MGET FILTER site=berlin");
            assertThat(shop.ask("EXEC").items().getFirst().items()).hasSize(SERIES);
        }
    }

    @Test
    @Tag("system")
    void eachShardSkipsForeignSeries() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(3);
                Tenant first = Tenant.at(cluster.node(0).port(), "shop", "~sho[p]:*");
                Tenant second = Tenant.at(cluster.node(1).port(), "mall", "~shop:* ~other")) {
            assertThatRivalChangesNoReply(List.of(first, second), cluster.node(0).port());
        }
    }

    @Test
    void infoOmitsTheForeignKeysOfRules() throws IOException {
        try (TestNode node = TestNode.start(); Tenant shop = Tenant.at(node.port(), "shop", "~shop:*")) {
            shop.prepare("TS.CREATE shop:raw", "TS.CREATE shop:sums", "TS.CREATE shop:copy", "TS.CREATE rival:raw", "TS.CREATE rival:sums",
                    "TS.CREATERULE shop:raw rival:sums AGGREGATION sum 10", "TS.CREATERULE shop:raw shop:sums AGGREGATION sum 10",
                    "TS.CREATERULE rival:raw shop:copy AGGREGATION sum 10");
            assertThat(shop.client().cli("TS.INFO", "shop:raw")).contains("shop:sums").doesNotContain("rival");
            assertThat(shop.client().cli("TS.INFO", "shop:sums")).contains("shop:raw");
            assertThat(shop.client().cli("TS.INFO", "shop:copy")).contains("sourceKey").doesNotContain("rival");
        }
    }

    @Test
    void aRuleNeedsPermissionToReadItsSource() throws IOException {
        try (TestNode node = TestNode.start(); Tenant shop = Tenant.at(node.port(), "shop", "~shop:* %W~rival:*")) {
            shop.run("TS.CREATE rival:raw", "TS.CREATE shop:copy");
            shop.isRefused("TS.CREATERULE rival:raw shop:copy AGGREGATION last 1");
        }
    }
}
