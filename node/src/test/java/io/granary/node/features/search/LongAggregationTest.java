package io.granary.node.features.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** FT.AGGREGATE runs in steps. */
@Tag("system")
class LongAggregationTest {

    private static final int DOCUMENTS = 5000;

    /** It takes much longer than a document, so the whole request takes a while. */
    private static final String LONG_CONDITION = "@n>=0" + "&&1==1".repeat(2000);

    private static void load(Connection client) {
        client.ask("FT.CREATE", "numbers", "SCHEMA", "n", "NUMERIC", "SORTABLE");
        for (int i = 0; i < DOCUMENTS; i++) {
            client.ask("HSET", "number:" + i, "n", "" + i);
        }
    }

    @Test
    void otherClientsOfTheEventLoopAreServedMeanwhile() {
        try (TestNode node = TestNode.start("--io-threads", "1"); Connection other = node.connect();
                Connection searching = Connection.raw(node);
                Connection meanwhile = Connection.raw(node)) {
            load(other);
            meanwhile.cli("PING");
            searching.cli("PING");

            node.whileOccupied(() -> {
                searching.request("SET", "begun", "1");
                searching.request("FT.AGGREGATE", "numbers", "*", "FILTER", LONG_CONDITION, "GROUPBY", "0", "REDUCE", "COUNT", "0",
                        "AS", "all");
                searching.request("GET", "begun");
                meanwhile.request("SET", "begun", "2");
            });

            assertThat(searching.reply()).isEqualTo("OK");
            assertThat(searching.reply()).isEqualTo("1) (integer) 1\n2) 1) \"all\"\n   2) \"" + DOCUMENTS + "\"");
            assertThat(searching.reply()).as("a request that ran behind the aggregation").isEqualTo("\"2\"");
        }
    }

    @Test
    void transactionsAndScriptsRunItInOneStep() {
        try (TestNode node = TestNode.start(); Connection loader = node.connect(); Connection client = Connection.raw(node)) {
            load(loader);
            client.cli("MULTI");
            client.cli("FT.AGGREGATE", "numbers", "*", "GROUPBY", "0", "REDUCE", "MAX", "1", "@n", "AS", "most");
            client.cli("HSET", "number:0", "n", "9999");
            assertThat(client.cli("EXEC"))
                    .isEqualTo("1) 1) (integer) 1\n   2) 1) \"most\"\n      2) \"" + (DOCUMENTS - 1) + "\"\n2) (integer) 0");
            assertThat(client.cli("EVAL", "return redis.call('FT.AGGREGATE', 'numbers', '*', 'SORTBY', 2, '@n', 'DESC', 'MAX', 1)[2]", "0"))
                    .isEqualTo("1) \"n\"\n2) \"9999\"");
        }
    }
}
