package io.granary.node.features.search;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.kit.TestNode;
import io.granary.node.simulation.Simulated;
import io.granary.node.system.Clock;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a node does for indexes while it has time, and what FT.INFO tells meanwhile. */
@Tag("system")
class IndexUpkeepTest {

    private static final int KEYS = 2500;
    private static final int KEPT = 100;

    /** While this clock hurries, each call moves it by a second. */
    private static final class HurriedClock implements Clock {

        private final AtomicLong aheadMs = new AtomicLong();
        private volatile boolean hurries;

        @Override
        public long unixMs() {
            return System.currentTimeMillis() + aheadMs.addAndGet(hurries ? 1000 : 0);
        }

        @Override
        public long nanos() {
            return System.nanoTime();
        }
    }

    /** A figure of FT.INFO. */
    private static String figure(Connection client, String index, String name) {
        Frame info = client.ask("FT.INFO", index);
        for (int i = 0; i + 1 < info.items().size(); i += 2) {
            if (info.items().get(i).text().equals(name)) {
                return info.items().get(i + 1).text();
            }
        }
        throw new AssertionError("no " + name + " in " + info);
    }

    @Test
    void anIndexInASlotIsReplacedWhenItHasLostMostOfItsDocuments() {
        try (TestNode node = TestNode.start("--cluster-enabled", "yes"); Connection client = node.connect()) {
            client.ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            await().until(() -> client.ask("CLUSTER", "INFO").text().contains("cluster_state:ok"));
            assertThat(client.ask("FT.CREATE", "{shop}:index", "PREFIX", "1", "{shop}:", "SCHEMA", "price", "TAG").text()).isEqualTo("OK");
            for (int key = 0; key < KEYS; key++) {
                client.ask("HSET", "{shop}:" + key, "price", "" + key % 2);
            }
            assertThat(figure(client, "{shop}:index", "num_docs")).isEqualTo("" + KEYS);
            for (int key = KEPT; key < KEYS; key++) {
                client.ask("DEL", "{shop}:" + key);
            }
            // the documents of the new index begin at 0 again
            await().until(() -> Integer.parseInt(figure(client, "{shop}:index", "max_doc_id")) < KEYS / 2);
            assertThat(client.ask("FT.SEARCH", "{shop}:index", "@price:{1}", "LIMIT", "0", "0").items().getFirst().text())
                    .isEqualTo("" + KEPT / 2);
        }
    }

    @Test
    void theFiguresOfAnIndexAreThereBeforeItHasReadAllKeys() {
        HurriedClock clock = new HurriedClock();
        try (TestNode node = TestNode.startAt(clock); Connection client = node.connect()) {
            assertThat(client.ask("DEBUG", "POPULATE", "300000", "text").text()).isEqualTo("OK");
            clock.hurries = true;
            assertThat(client.ask("FT.CREATE", "texts", "SCHEMA", "t", "TAG").text()).isEqualTo("OK");
            assertThat(figure(client, "texts", "indexing")).isEqualTo("1");
            clock.hurries = false;
            await().until(() -> figure(client, "texts", "indexing").equals("0"));
            assertThat(figure(client, "texts", "percent_indexed")).isEqualTo("1");
        }
    }

    @Simulated
    void aTemporaryIndexIsDeletedWithItsKeysIfNobodyUsesIt() {
        try (TestNode node = TestNode.start(); Connection client = node.connect()) {
            client.ask("HSET", "news:1", "t", "a");
            client.ask("HSET", "other", "t", "a");
            assertThat(client.ask("FT.CREATE", "news", "TEMPORARY", "2", "PREFIX", "1", "news:", "SCHEMA", "t", "TAG").text())
                    .isEqualTo("OK");
            assertThat(client.ask("FT.CREATE", "used", "TEMPORARY", "3600", "PREFIX", "1", "oth", "SCHEMA", "t", "TAG").text())
                    .isEqualTo("OK");
            await().until(() -> client.ask("FT._LIST").items().size() == 1);
            assertThat(client.ask("KEYS", "*").items()).extracting(Frame::text).containsExactly("other");
        }
    }

    @Simulated
    void aTemporaryIndexOfAClusterStaysWhileOneNodeUsesIt() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(3); Connection first = Connection.to(cluster.node(0).port());
                Connection second = Connection.to(cluster.node(1).port()); Connection third = Connection.to(cluster.node(2).port())) {
            List<Connection> all = List.of(first, second, third);
            assertThat(second.ask("FT.CREATE", "short", "TEMPORARY", "2", "SCHEMA", "a", "TAG").text()).isEqualTo("OK");
            // only the owner of a key accepts it
            IntStream.range(0, 20).forEach(i -> all.forEach(node -> node.ask("HSET", "short:" + i, "a", "x")));

            await().during(Duration.ofSeconds(5)).pollInterval(Duration.ofMillis(200)).untilAsserted(() -> assertThat(
                    third.ask("FT.SEARCH", "short", "@a:{x}", "LIMIT", "0", "0").items().getFirst().text()).isEqualTo("20"));

            await().atLeast(Duration.ofSeconds(1)).until(() -> first.ask("FT._LIST").items().isEmpty());
            assertThat(all).extracting(node -> node.ask("DBSIZE").text()).containsOnly("0");
        }
    }
}
