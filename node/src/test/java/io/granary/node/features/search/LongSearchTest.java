package io.granary.node.features.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.TestNode;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import io.granary.slots.tier.Tier;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** FT.SEARCH runs in steps if it has to read many keys. */
@Tag("system")
class LongSearchTest {

    private static final int DOCUMENTS = 3000;
    private static final int MANY = Tier.size(20_000, 50_000);
    private static final int COMPONENTS = 1024;

    /** Each key takes much longer to read than a request of another client. */
    private static final String LONG_TEXT = "Ab ".repeat(5000);

    private static void load(Connection client) {
        client.ask("FT.CREATE", "texts", "SCHEMA", "t", "TEXT", "NOINDEX", "SORTABLE");
        for (int i = 0; i < DOCUMENTS; i++) {
            client.ask("HSET", "text:" + i, "t", LONG_TEXT + (10_000 + i));
        }
    }

    @Test
    void otherClientsAreServedWhileKeysAreSorted() {
        try (TestNode node = TestNode.start("--io-threads", "1"); Connection other = node.connect();
                Connection searching = Connection.raw(node);
                Connection meanwhile = Connection.raw(node)) {
            load(other);
            meanwhile.cli("PING");
            searching.cli("PING");

            node.whileOccupied(() -> {
                searching.request("SET", "begun", "1");
                searching.request("FT.SEARCH", "texts", "*", "SORTBY", "t", "DESC", "LIMIT", "0", "2", "RETURN", "1", "__key");
                searching.request("GET", "begun");
                // a key that was found and has gone is no longer in the reply
                meanwhile.request("DEL", "text:" + (DOCUMENTS - 1));
                meanwhile.request("SET", "begun", "2");
            });

            assertThat(searching.reply()).isEqualTo("OK");
            assertThat(searching.reply()).contains("\"text:" + (DOCUMENTS - 2) + "\"").doesNotContain("\"text:" + (DOCUMENTS - 1) + "\"");
            assertThat(searching.reply()).as("a request that ran behind the search").isEqualTo("\"2\"");
        }
    }

    @Test
    void aLongSearchForVectorsAndWordsEnds() {
        String vector = "a".repeat(COMPONENTS * Float.BYTES);
        try (TestNode node = TestNode.start(); Connection client = node.connect()) {
            client.ask("FT.CREATE", "vectors", "SCHEMA", "t", "TEXT", "v", "VECTOR", "FLAT", "6", "TYPE", "FLOAT32", "DIM", "" + COMPONENTS,
                    "DISTANCE_METRIC", "L2");
            for (int i = 0; i < DOCUMENTS; i++) {
                client.ask("HSET", "vector:" + i, "t", "word", "v", vector);
            }
            assertThat(client.ask("FT.HYBRID", "vectors", "SEARCH", "word", "VSIM", "@v", "$q", "KNN", "2", "K", "5", "LIMIT", "0", "1",
                    "PARAMS", "2", "q", vector).items().get(1).text()).isEqualTo("20");
        }
    }

    @Test
    @Tag("seeded")
    void aSearchInStepsMissesNoDocumentThatChangesMeanwhile() throws Exception {
        String vector = "a".repeat(16 * Float.BYTES);
        try (TestNode node = TestNode.start("--io-threads", "1"); Connection client = node.connect()) {
            client.ask("FT.CREATE", "words", "SCHEMA", "t", "TEXT", "v", "VECTOR", "FLAT", "6", "TYPE", "FLOAT32", "DIM", "16",
                    "DISTANCE_METRIC", "L2");
            client.ask("EVAL", "for i = 1, " + MANY + " do redis.call('HSET', 'w:' .. i, 't', 'old words ' .. i % 100, 'v', ARGV[1]) end",
                    "0", vector);
            AtomicBoolean ends = new AtomicBoolean();
            Thread writer = Thread.ofVirtual().start(() -> {
                try (Connection other = node.connect()) {
                    for (int i = 1; !ends.get(); i = i % MANY + 1) {
                        other.ask("HSET", "w:" + i, "t", "new words " + i % 100, "v", vector);
                    }
                }
            });
            for (String query : List.of(
                    "words", "wor* -nothing", "\"words 7\" | %word%", "(old | new) word", "@v:[VECTOR_RANGE 1 $v]",
                    "words @v:[VECTOR_RANGE 1 $v]")) {
                for (int i = 0; i < Tier.size(1, 5); i++) {
                    assertThat(client.ask("FT.SEARCH", "words", query, "LIMIT", "0", "1", "NOCONTENT", "DIALECT", "2", "PARAMS", "2",
                            "v", vector)
                                    .items().getFirst().text())
                            .as(query).isEqualTo("" + MANY);
                }
            }
            ends.set(true);
            writer.join();

            // a key that goes away meanwhile is either complete in the reply or not there
            Thread remover = Thread.ofVirtual().start(() -> {
                try (Connection other = node.connect()) {
                    for (int i = 1; i < 3000; i++) {
                        other.ask("DEL", "w:" + i);
                    }
                }
            });
            while (remover.isAlive()) {
                assertThat(client.ask("FT.SEARCH", "words", "wor*", "LIMIT", "0", "3000", "SORTBY", "t", "RETURN", "1", "t").items())
                        .noneMatch(item -> item instanceof Frame.Array(List<Frame> fields) && fields.isEmpty());
                assertThat(client.ask("FT.AGGREGATE", "words", "wor*", "LOAD", "1", "@t", "LIMIT", "0", "3000").items())
                        .noneMatch(item -> item instanceof Frame.Array(List<Frame> fields) && fields.isEmpty());
            }
        }
    }
}
