package io.granary.node.condition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.kit.ClusterConnection;
import io.granary.node.kit.InfoText;
import io.granary.slots.Slot;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.function.ToLongFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Memory groups with limits for the whole cluster, while slots move and primaries change. */
@Timeout(300)
@Tag("system")
class ClusterMemoryGroupsTest {

    private static final long LIMIT = 3L << 20;

    private static Map<String, String> queue(EmbeddedNode node) {
        try (Connection connection = Connection.to(node.port())) {
            return InfoText.of(connection, "memory").parts("memory_group_queue");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static long figure(EmbeddedNode node, String name) {
        return Long.parseLong(queue(node).get(name));
    }

    private static long sum(EmbeddedCluster cluster, ToLongFunction<EmbeddedNode> of) {
        return cluster.nodes().stream().mapToLong(of).sum();
    }

    private static String key(int number) {
        return "queue:" + number;
    }

    @Test
    void eachPrimaryHasThePartOfTheLimitThatItHasOfTheSlots() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                3, "--memory-group", "queue pattern queue:* limit 3mb cluster policy noeviction")) {
            await().until(() -> Math.abs(sum(cluster, node -> figure(node, "limit")) - LIMIT) < 3);
            assertThat(cluster.nodes()).allMatch(node -> figure(node, "limit") > LIMIT / 4);
            try (ClusterConnection<Integer> client = ClusterConnection.to(cluster)) {
                for (int i = 0; i < 1_000; i++) {
                    assertThat(client.callUntilServed(key(i), "SET", key(i), "v".repeat(1_000))).isNotNull();
                }
                assertThat(sum(cluster, node -> figure(node, "keys"))).isEqualTo(1_000);
                // The slots of one primary move to another one while clients write. One slot stays, because a primary without slots
                // becomes a replica.
                EmbeddedNode source = cluster.node(0);
                EmbeddedNode target = cluster.node(1);
                long bytes = sum(cluster, node -> figure(node, "bytes"));
                try (Connection operator = Connection.to(source.port()); Connection other = Connection.to(target.port())) {
                    String id = other.ask("CLUSTER", "MYID").text();
                    String last = Integer.toString(Slot.COUNT / 3 - 1);
                    assertThat(operator.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "1", last, "NODE", id).text()).isEqualTo("OK");
                    await().until(() -> {
                        for (int i = 0; i < 1_000; i++) {
                            assertThat(client.callUntilServed(key(i), "SET", key(i), "w".repeat(1_000))).isNotNull();
                        }
                        return figure(source, "keys") < 10 && figure(source, "limit") < LIMIT / 100;
                    });
                }
                await().until(() -> Math.abs(sum(cluster, node -> figure(node, "limit")) - LIMIT) < 3);
                assertThat(sum(cluster, node -> figure(node, "keys"))).isEqualTo(1_000);
                assertThat(sum(cluster, node -> figure(node, "bytes"))).isEqualTo(bytes);
                assertThat(sum(cluster, node -> figure(node, "refused"))).isZero();
            }
        }
    }
}
