package io.granary.node.features.series;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.kit.TestNode;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A request that reaches a key without naming it counts as a use for eviction. */
class UnnamedKeysTest {

    /** Each use increments the counter, which never decays. */
    private static final String[] EXACT_COUNTS = {"--maxmemory-policy", "allkeys-lfu", "--lfu-log-factor", "0", "--lfu-decay-time", "0"};

    private record Use(String request, String key, boolean counts) {}

    private static final List<String> DATA = List.of(
            "TS.CREATE {a}raw LABELS kind raw", "TS.CREATE {a}sums LABELS kind sums", "TS.CREATERULE {a}raw {a}sums AGGREGATION sum 100",
            "TS.ADD {a}raw 1 1", "HSET {a}doc1 n 1 t text", "HSET {a}doc2 n 2 t text", "RPUSH {a}list doc1");

    private static final List<Use> USES = List.of(
            new Use("TS.ADD {a}raw @time 1", "{a}sums", true),
            new Use("TS.MGET FILTER kind=raw", "{a}raw", true),
            new Use("TS.MRANGE - + FILTER kind=raw", "{a}raw", true),
            new Use("TS.MREVRANGE - + FILTER kind=raw GROUPBY kind REDUCE sum", "{a}raw", true),
            new Use("TS.MGET LATEST FILTER kind=sums", "{a}raw", true),
            new Use("TS.GET {a}sums LATEST", "{a}raw", true),
            new Use("TS.MGET FILTER kind=(raw,sums) kind!=raw", "{a}raw", false),
            new Use("TS.QUERYINDEX kind=raw", "{a}raw", false),
            new Use("TS.INFO {a}sums", "{a}raw", false),
            new Use("FT.SEARCH docs text", "{a}doc1", true),
            new Use("FT.SEARCH docs text NOCONTENT", "{a}doc1", true),
            new Use("FT.SEARCH docs text SORTBY n LIMIT 0 1", "{a}doc2", false),
            new Use("FT.AGGREGATE docs * LOAD 2 t n", "{a}doc1", true),
            new Use("FT.AGGREGATE docs * GROUPBY 0 REDUCE SUM 1 @n", "{a}doc1", true),
            new Use("SORT_RO {a}list BY nosort GET {a}*->n", "{a}doc1", true));

    private static Frame run(Connection node, String request) {
        Frame reply = node.ask(request.split(" "));
        assertThat(reply.isError()).as("%s: %s", request, reply).isFalse();
        return reply;
    }

    /** @param other another node, which gets the requests without keys */
    private static void check(Connection owner, Connection other) {
        Function<String, Connection> route = request -> request.contains("{a}") ? owner : other;
        DATA.forEach(request -> run(owner, request));
        run(owner, "FT.CREATE docs SCHEMA n NUMERIC t TEXT");
        for (boolean noTouch : new boolean[] {false, true}) {
            Stream.of(owner, other).forEach(node -> run(node, "CLIENT NO-TOUCH " + (noTouch ? "ON" : "OFF")));
            for (Use use : USES) {
                int before = Integer.parseInt(run(owner, "OBJECT FREQ " + use.key).text());
                run(route.apply(use.request), use.request.replace("@time", noTouch ? "3" : "2"));
                assertThat(Integer.parseInt(run(owner, "OBJECT FREQ " + use.key).text()) > before)
                        .as("%s, NO-TOUCH %s", use, noTouch).isEqualTo(use.counts && !noTouch);
            }
        }
    }

    @Test
    void onASingleNode() throws IOException {
        try (TestNode node = TestNode.start(EXACT_COUNTS); Connection client = node.connect()) {
            check(client, client);
        }
    }

    @Test
    @Tag("system")
    void onAnotherShard() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, EXACT_COUNTS);
                Connection other = Connection.to(cluster.node(0).port());
                Connection owner = Connection.to(cluster.node(1).port())) {
            check(owner, other);
        }
    }
}
