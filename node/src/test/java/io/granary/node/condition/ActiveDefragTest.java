package io.granary.node.condition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.InfoText;
import io.granary.node.kit.TestNode;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The memory of a node follows its data, and INFO names what the node keeps beside them. */
class ActiveDefragTest {

    private static final int KEYS = 10_000;
    private static final long MEGABYTE = 1 << 20;

    private static String[] request(String command, IntStream keys) {
        return Stream.concat(Stream.of(command), keys.mapToObj(i -> "key:" + i)).toArray(String[]::new);
    }

    private static void fill(Connection client) {
        assertThat(client.ask("DEBUG", "POPULATE", Integer.toString(KEYS), "key", "1000").text()).isEqualTo("OK");
    }

    /** Leaves 1 MB of keys in 10 MB of pages. */
    private static void thinOut(Connection client) {
        fill(client);
        client.ask(request("DEL", IntStream.range(0, KEYS).filter(i -> i % 10 != 0)));
    }

    private static long memory(Connection client, String field) {
        return InfoText.of(client, "memory").number(field);
    }

    private static void awaitCompaction(Connection client) {
        await().until(() -> memory(client, "allocator_frag_bytes") < MEGABYTE && memory(client, "active_defrag_running") == 0);
    }

    @Test
    void compactionIsOnByDefaultAndCountsItsWork() {
        try (TestNode node = TestNode.start(); Connection client = node.connect()) {
            thinOut(client);
            awaitCompaction(client);
            InfoText stats = InfoText.of(client, "stats");
            assertThat(stats.number("active_defrag_key_hits")).isBetween(KEYS / 20L, stats.number("active_defrag_hits"));
            assertThat(stats.number("active_defrag_key_misses")).isBetween(1L, stats.number("active_defrag_misses"));
            assertThat(stats.number("current_active_defrag_time")).isZero();
            client.ask("CONFIG", "RESETSTAT");
            assertThat(InfoText.of(client, "stats").number("active_defrag_hits")).isZero();
            assertThat(InfoText.of(client, "stats").number("total_active_defrag_time")).isZero();
        }
    }

    @Test
    void aNodeNearItsLimitToleratesFewerGaps() {
        try (TestNode node = TestNode.start("--active-defrag-threshold-lower", "1000"); Connection client = node.connect()) {
            thinOut(client);
            assertThat(memory(client, "allocator_frag_bytes")).isGreaterThan(8 * MEGABYTE);
            client.configure("memory-limit", "10mb");
            awaitCompaction(client);
        }
    }

    @Test
    void memoryPurgeStartsACompactionThatIsNoChangeOfAnyKey() {
        try (TestNode node = TestNode.start("--activedefrag", "no", "--notify-keyspace-events", "KEA");
                Connection client = node.connect(); Connection watcher = node.connect(); Connection blocked = node.connect()) {
            thinOut(client);
            assertThat(client.ask("MEMORY", "DOCTOR").text()).contains("High fragmentation", "MEMORY PURGE", "8 MB  gaps between the data");
            String[] remaining = request("MGET", IntStream.range(0, KEYS / 10).map(i -> 10 * i));
            watcher.resp3(true);
            watcher.ask("CLIENT", "TRACKING", "ON");
            Frame values = watcher.ask(remaining);
            watcher.ask(request("WATCH", IntStream.range(0, KEYS / 10).map(i -> 10 * i)));
            client.ask("XADD", "stream", "1-1", "field", "value");
            watcher.ask("PSUBSCRIBE", "*");
            CompletableFuture<Frame> read =
                    CompletableFuture.supplyAsync(() -> blocked.ask("XREAD", "BLOCK", "0", "STREAMS", "stream", "$"));
            await().until(() -> InfoText.of(client, "clients").number("blocked_clients") == 1);
            String digest = client.ask("DEBUG", "DIGEST").text();
            long changes = InfoText.of(client, "persistence").number("rdb_changes_since_last_save");

            client.ask("MEMORY", "PURGE");
            awaitCompaction(client);

            assertThat(client.ask("DEBUG", "DIGEST").text()).isEqualTo(digest);
            assertThat(InfoText.of(client, "persistence").number("rdb_changes_since_last_save")).isEqualTo(changes);
            assertThat(InfoText.of(client, "stats").number("tracking_total_keys")).isEqualTo(KEYS / 10);
            assertThat(read).isNotDone();
            // an event or an invalidation would come before this reply
            assertThat(watcher.ask("MULTI").text()).isEqualTo("OK");
            watcher.ask(remaining);
            assertThat(watcher.ask("EXEC").items()).containsExactly(values);
            client.ask("XADD", "stream", "2-1", "field", "value");
            assertThat(read.join().toString()).contains("2-1");
        }
    }

    @Test
    @Tag("system")
    void flushedKeysHaveANameAndTakeNoMoreThanMaxmemory() {
        try (TestNode node = TestNode.start("--maxmemory", "16mb"); Connection client = node.connect()) {
            for (int i = 0; i < 3; i++) {
                fill(client);
                client.ask("FLUSHALL");
            }
            await().until(() -> memory(client, "lazyfree_pending_objects") == 0 && memory(client, "flushed_keys_kept") == KEYS);
            await().until(() -> memory(client, "mem_fragmentation_bytes") < MEGABYTE);
            assertThat(memory(client, "mem_flushed_keys")).isBetween(10_000_000L, 16 * MEGABYTE);
            assertThat(client.ask("MEMORY", "STATS").toString()).contains("flushed.keys");
            assertThat(client.ask("MEMORY", "DOCTOR").text()).contains("MEMORY PURGE frees them now", "MB  flushed keys");
            client.ask("MEMORY", "PURGE");
            await().until(() -> memory(client, "mem_flushed_keys") == 0 && memory(client, "allocator_active") < MEGABYTE);
        }
    }
}
