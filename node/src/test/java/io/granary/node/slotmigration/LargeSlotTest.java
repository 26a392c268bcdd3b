package io.granary.node.slotmigration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One slot with most keys of the cluster, as {@code redis-benchmark --cluster} and the standalone server make it. */
@Tag("soak")
class LargeSlotTest {

    private static final int KEYS = 100_000;
    private static final int PIPELINE = 5_000;
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    /** The slot of the keys. */
    private static final String SLOT = "0";

    private static void fill(Connection client) {
        for (int from = 0; from < KEYS; from += PIPELINE) {
            List<List<byte[]>> requests = new ArrayList<>();
            for (int i = from; i < from + PIPELINE; i++) {
                requests.add(List.of(bytes("SET"), bytes("{06S}" + i), bytes("value")));
            }
            assertThat(client.askAll(requests)).noneMatch(Frame::isError);
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    private static void awaitKeys(Connection node, int keys) {
        await().atMost(PATIENCE).until(() -> node.ask("DBSIZE").text().equals(Integer.toString(keys)));
    }

    private static void move(Connection from, Connection to) {
        assertThat(from.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", SLOT, SLOT, "NODE", to.ask("CLUSTER", "MYID").text()).text())
                .isEqualTo("OK");
        awaitKeys(to, KEYS);
        awaitKeys(from, 0);
    }

    /** The replicas need to hear of each key that the old owner deletes. */
    @Test
    void itMovesThereAndBackAndEachNodeDeletesItsCopySoon() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(2, 1)) {
            EmbeddedNode one = cluster.node(0);
            try (Connection first = Connection.to(one.port()); Connection second = Connection.to(cluster.node(1).port())) {
                fill(first);
                move(first, second);
                move(second, first);
                assertThat(first.ask("GET", "{06S}99999").text()).isEqualTo("value");
                assertThat(first.ask("WAIT", "1", "30000").text()).isEqualTo("1");
            }
        }
    }
}
