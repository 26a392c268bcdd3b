package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.simulation.Simulated;
import io.granary.slots.Slot;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.Replies;
import io.granary.tools.cluster.InfoText;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Slots should move into a node that has no free memory for their keys. */
@Tag("system")
class SmallTargetTest extends EmbeddedStories {

    private static final int KEYS = 60;
    private static final int VALUE_BYTES = 100_000;
    private static final long CACHE_BYTES = 4 << 20;
    private static final int TIMEOUT_MS = 60_000;

    @Test
    void permanentKeysThatDoNotFitAreRefusedWithTheReason(@TempDir Path folder) throws IOException {
        cluster = EmbeddedCluster.start(2, "--maxmemory-policy", "volatile-lru");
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

    @Simulated
    void aFullCacheTakesMoreThanItsWholeSize() throws IOException {
        fillCaches("allkeys-lru");
        assertThat(Run.expecting(0, "rebalance", cluster.node(0).address(), "--weight", cluster.node(0).address() + "=0", "--yes").err())
                .contains(cluster.node(1).address() + " will evict keys");
        assertThat(usedMemory(1)).isBetween(CACHE_BYTES * 3 / 4, CACHE_BYTES * 11 / 10);
    }

    @Simulated
    void aFullCacheKeepsThePermanentKeysOfBothNodes() throws IOException {
        fillCaches("volatile-lru");
        tell(0, "SET", "{06S}kept", "1");
        tell(1, "SET", "{a}kept", "2");
        Run.expecting(0, "reshard", cluster.node(0).address(), "--to", id(1), "--ranges", "0-4000", "--yes");
        assertThat(List.of(tell(1, "GET", "{06S}kept"), tell(1, "GET", "{a}kept"))).containsExactly("1", "2");
    }

    @Simulated
    void aSlotThatIsLargerThanTheCacheEvictsNothing() throws IOException {
        fillCaches("allkeys-lru");
        tell(0, "CONFIG", "SET", "maxmemory", "0");
        tell(0, "SETRANGE", "{06S}", CACHE_BYTES, "x");
        String keys = tell(1, "DBSIZE");
        assertThat(Run.expecting(1, "reshard", cluster.node(0).address(), "--to", id(1), "--ranges", "0", "--yes").err())
                .contains("nothing was changed");
        assertThat(tell(1, "DBSIZE")).isEqualTo(keys);
    }

    @Simulated
    void aMigrationThatCannotFitEvictsNothing() throws IOException {
        fillCaches("allkeys-lru");
        String keys = tell(1, "DBSIZE");
        tell(0, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 0, Slot.COUNT / 2 - 1, "NODE", id(1));
        await().atMost(Duration.ofMillis(TIMEOUT_MS)).until(() -> latestMove(0).get("state").equals("failed"));
        assertThat(latestMove(0).get("message")).contains("maxmemory");
        assertThat(tell(1, "DBSIZE")).isEqualTo(keys);
    }

    @Simulated
    void severalSourcesShareTheEvictableMemory() throws IOException {
        cluster = EmbeddedCluster.start(4, "--maxmemory-policy", "volatile-lru", "--rdb-key-save-delay", "5000");
        String value = "x".repeat(VALUE_BYTES / 10);
        for (int key = 0; key < 400; key++) {
            byte[] name = ("key" + key).getBytes(StandardCharsets.US_ASCII);
            tell(Slot.of(name) / (Slot.COUNT / 4), "SET", name, value, "EX", 9999);
        }
        for (int key = 0; key < 500; key++) {
            tell(0, "SET", "{06S}" + key, value);
        }
        // a tenth of the limit is left for keys with an expiry
        tell(0, "CONFIG", "SET", "maxmemory", usedMemory(0) * 500 / 600 * 10 / 9);
        Run.expecting(0, "rebalance", cluster.node(0).address(), "--yes", "--weight", id(1) + "=0", "--weight", id(2) + "=0",
                "--weight", id(3) + "=0");
    }

    @Simulated
    void aReplicaNeedsMemoryForAllKeysThatItsPrimaryKeeps() throws IOException {
        cluster = EmbeddedCluster.startWithReplicas(2, 1, "--maxmemory-policy", "allkeys-lru", "--maxmemory", "16mb");
        fillFirstNode();
        tell(3, "CONFIG", "SET", "maxmemory", CACHE_BYTES);
        String[] reshape = {"reshape", cluster.node(1).address(), cluster.node(3).address(), "--shards", "1", "--replicas", "1",
            "--allow-no-failover", "--dry-run"};
        assertThat(Run.expecting(1, reshape).err()).contains("would not fit", cluster.node(3).address());

        tell(1, "CONFIG", "SET", "maxmemory", CACHE_BYTES);
        Run.expecting(0, reshape);
    }

    @Simulated
    void theReserveOfAGroupIsNotEvictable() throws IOException {
        cluster = EmbeddedCluster.start(2, "--memory-group", "pages pattern page:* policy allkeys-lru reserve 5mb");
        fillFirstNode();
        tell(1, "CONFIG", "SET", "maxmemory", "10mb");
        String refusal = Run.expecting(1, "reshard", cluster.node(0).address(), "--to", id(1), "--ranges", "0-8191", "--yes").err().strip();
        assertThat(refusal).contains("nothing was changed");
        Run.following(refusal);
        Run.expecting(0, "reshard", cluster.node(0).address(), "--to", id(1), "--ranges", "0-8191", "--yes");
    }

    @Simulated
    void aFullCacheTakesASlotOfMoreThanHalfItsSize() throws IOException {
        fillCaches("allkeys-lru");
        tell(0, "SETRANGE", "{06S}", CACHE_BYTES * 3 / 5, "x");
        Run.expecting(0, "reshard", cluster.node(0).address(), "--to", id(1), "--ranges", "0", "--yes");
        assertThat(tell(1, "EXISTS", "{06S}")).isEqualTo("1");
    }

    /** Spreads permanent keys over the slots of the first of two shards. */
    private void fillFirstNode() throws IOException {
        for (int key = 0, stored = 0; stored < KEYS; key++) {
            byte[] name = ("key" + key).getBytes(StandardCharsets.US_ASCII);
            if (Slot.of(name) < Slot.COUNT / 2) {
                tell(0, "SET", name, "x".repeat(VALUE_BYTES));
                stored++;
            }
        }
    }

    /** The first node gets half as much again as the second can hold. */
    private void fillCaches(String policy) throws IOException {
        cluster = EmbeddedCluster.start(2, "--maxmemory-policy", policy, "--maxmemory", Long.toString(CACHE_BYTES));
        tell(0, "CONFIG", "SET", "maxmemory", CACHE_BYTES * 3 / 2);
        for (int key = 0; key < 4 * CACHE_BYTES / VALUE_BYTES; key++) {
            byte[] name = ("key" + key).getBytes(StandardCharsets.US_ASCII);
            tell(Slot.of(name) < Slot.COUNT / 2 ? 0 : 1, "SET", name, "x".repeat(VALUE_BYTES), "EX", 9999);
        }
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
