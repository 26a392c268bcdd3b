package io.granary.node.condition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.InfoText;
import io.granary.node.kit.TestNode;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import org.junit.jupiter.api.Test;

/** The figure {@code memory_headroom}, and CLIENT NO-KEY-EVICTION. */
class HeadroomTest {

    private static final int MB = 1 << 20;
    private static final String VALUE = "v".repeat(10_000);

    private static long info(Connection client, String field) {
        return InfoText.of(client).number(field);
    }

    private static String limit(Connection client) {
        return InfoText.of(client).text("memory_headroom_limit");
    }

    /** Writes until the first error, and returns it. */
    private static String fill(Connection client, String prefix) {
        for (int i = 0; i < 2000; i++) {
            Frame reply = client.ask("SET", prefix + i, VALUE);
            if (reply.isError()) {
                return reply.text();
            }
        }
        throw new AssertionError("no write was refused");
    }

    @Test
    void theHeadroomIsWhatFitsBelowTheLowerLimitAndTheAdviceNamesThatLimit() {
        try (TestNode node = TestNode.start(); Connection client = node.connect()) {
            assertThat(info(client, "memory_headroom")).isEqualTo(-1);
            assertThat(limit(client)).isEqualTo("none");

            client.configure("maxmemory", "3mb");
            assertThat(limit(client)).isEqualTo("maxmemory");
            assertThat(info(client, "memory_headroom") + info(client, "mem_budget_data")).isBetween(3L * MB - 100_000, 3L * MB);
            assertThat(fill(client, "a")).contains("'maxmemory'");
            await().untilAsserted(() -> assertThat(client.cli("PROBLEMS")).contains("Raise maxmemory"));

            client.configure("maxmemory", "100mb");
            client.configure("memory-limit", "8mb");
            assertThat(limit(client)).isEqualTo("memory-limit");
            long capacity = info(client, "memory_headroom") + info(client, "mem_budget_data");
            assertThat(fill(client, "b")).contains("'memory-limit'");
            assertThat(info(client, "mem_budget_data")).isBetween(capacity / 10 * 9, capacity / 10 * 11);
            assertThat(info(client, "memory_headroom")).isLessThan(capacity / 10);
            await().untilAsserted(() ->
                    assertThat(client.cli("PROBLEMS")).contains("Give the node more memory, delete").doesNotContain("Raise maxmemory"));
        }
    }

    @Test
    void aCacheRefusesTheWritesOfAClientThatMustNotEvict() {
        try (TestNode node = TestNode.start("--maxmemory", "3mb", "--maxmemory-policy", "allkeys-lru");
                Connection client = node.connect()) {
            assertThat(client.cli("CLIENT", "NO-KEY-EVICTION", "ON")).isEqualTo("OK");
            assertThat(fill(client, "a")).startsWith("OOM command not allowed");
            assertThat(info(client, "memory_headroom")).isLessThan(100_000);
            assertThat(client.ask("SET", "long", "v".repeat(2 * MB)).text()).startsWith("OOM");
            assertThat(info(client, "evicted_keys")).isZero();

            client.ask("RESET");
            assertThat(client.cli("SET", "long", "v".repeat(MB))).isEqualTo("OK");
            await().until(() -> info(client, "evicted_keys") > 0);
        }
    }

    @Test
    void restoreCountsTheRealSizeOfItsValueAndTheKeyThatItReplaces() {
        try (TestNode node = TestNode.start("--maxmemory", "8mb", "--maxmemory-policy", "allkeys-lru");
                Connection client = node.connect()) {
            client.ask("SETRANGE", "string", Integer.toString(MB), "x");
            client.ask("EVAL", "for i = 1, 100 do redis.call('RPUSH', KEYS[1], ARGV[1]) end", "1", "list", VALUE);
            client.ask("CLIENT", "NO-KEY-EVICTION", "ON");
            String string = client.ask("DUMP", "string").text();
            String list = client.ask("DUMP", "list").text();
            fill(client, "a");
            client.ask("EVAL", "for i = 1, 50 do redis.call('DEL', 'a' .. i) end", "0");

            assertThat(client.ask("RESTORE", "copy", "0", string).text()).startsWith("OOM command not allowed");
            assertThat(client.ask("RESTORE", "copy", "0", list).text()).startsWith("OOM command not allowed");
            assertThat(client.cli("RESTORE", "string", "0", string, "REPLACE")).isEqualTo("OK");
            assertThat(info(client, "evicted_keys")).isZero();
        }
    }
}
