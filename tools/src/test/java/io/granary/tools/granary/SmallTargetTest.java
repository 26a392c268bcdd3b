package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.Replies;
import io.granary.tools.cluster.InfoText;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Slots should move into a cache that has no room for their keys. */
class SmallTargetTest extends EmbeddedStories {

    private static final int KEYS = 60;
    private static final int VALUE_BYTES = 100_000;
    private static final int TIMEOUT_MS = 60_000;

    @Test
    void noKeyIsEvictedAndTheReasonIsTold(@TempDir Path folder) throws IOException {
        cluster = EmbeddedCluster.start(2, "--maxmemory-policy", "allkeys-lru");
        String source = cluster.node(0).address();
        for (int key = 0; key < KEYS; key++) {
            tell(0, "SET", "{06S}" + key, "x".repeat(VALUE_BYTES));   // slot 0
            tell(1, "SET", "{a}" + key, "x".repeat(VALUE_BYTES));
        }
        String plan = folder.resolve("plan.json").toString();
        Run.expecting(0, "reshard", source, "--to", id(1), "--ranges", "0", "--plan-file", plan);
        tell(1, "CONFIG", "SET", "maxmemory", "10mb");

        String refusal = Run.expecting(1, "apply", plan).err().strip();
        assertThat(refusal).contains("nothing was changed", cluster.node(1).address() + " uses ", "its maxmemory is 10");
        assertThat(List.of(Run.expecting(1, "reshard", source, "--to", id(1), "--ranges", "0", "--yes"),
                Run.expecting(1, "rebalance", source, "--weight", source + "=0", "--dry-run")))
                .allMatch(run -> run.err().contains("its maxmemory is 10"));

        long used = usedMemory(1);
        tell(0, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 0, 0, "NODE", id(1));
        await().atMost(Duration.ofMillis(TIMEOUT_MS)).until(() -> latestMove(0).get("state").equals("failed"));
        await().atMost(Duration.ofMillis(TIMEOUT_MS)).until(() -> latestMove(1).get("state").equals("failed"));
        assertThat(latestMove(0).get("message")).isEqualTo("The target refuses: " + latestMove(1).get("message")).contains("maxmemory");
        assertThat(tell(1, "DBSIZE")).isEqualTo(Integer.toString(KEYS));
        // the memory of the keys that had arrived is freed in the background
        await().atMost(Duration.ofMillis(TIMEOUT_MS)).until(() -> usedMemory(1) < used + 2 * VALUE_BYTES);

        Run.following(refusal);
        Run.expecting(0, "apply", plan);
        assertThat(tell(1, "DBSIZE")).isEqualTo(Integer.toString(2 * KEYS));
    }

    private long usedMemory(int node) throws IOException {
        return InfoText.parse(tell(node, "INFO", "memory")).number("used_memory");
    }

    private Map<String, String> latestMove(int node) throws IOException {
        try (Connection connection = Connection.open(Address.parse(cluster.node(node).address()), TIMEOUT_MS)) {
            return Replies.texts(connection.call("CLUSTER", "GETSLOTMIGRATIONS").items().getFirst());
        }
    }
}
