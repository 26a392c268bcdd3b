package io.granary.node.slotmigration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.simulation.Simulated;
import io.granary.resp.CliText;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.time.Duration;
import java.util.stream.IntStream;

/** The target of a slot move pauses its writes while the data arrive. Its other clients use the same event loop. */
class PausedTargetTest {

    private static final int KEYS = 20;
    private static final String VALUE = "v".repeat(100_000);

    @Simulated
    void requestsOfOtherClientsDoNotReplaceTheBytesThatWait() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, "--rdb-key-save-delay", "50000", "--rdbcompression", "no");
                Connection source = Connection.to(cluster.node(0).port()); Connection target = Connection.to(cluster.node(1).port())) {
            IntStream.range(0, KEYS).forEach(i -> source.ask("SET", "{06S}" + i, VALUE));
            source.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", "0", "NODE", cluster.node(1).id().hex());
            await().until(() -> moves(target).contains("receiving-snapshot"));

            target.ask("CLIENT", "PAUSE", "60000", "WRITE");
            await().during(Duration.ofMillis(300)).until(() -> !target.ask("ECHO", "x".repeat(1000)).isError());
            target.ask("CLIENT", "UNPAUSE");

            assertThat(await().until(() -> moves(source), state -> state.contains("success") || state.contains("failed")))
                    .contains("success");
            IntStream.range(0, KEYS).forEach(i -> assertThat(target.ask("GET", "{06S}" + i).text().equals(VALUE)).as("key %d", i).isTrue());
        }
    }

    private static String moves(Connection node) {
        return CliText.of(node.ask("CLUSTER", "GETSLOTMIGRATIONS"));
    }
}
