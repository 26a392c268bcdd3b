package io.granary.node.condition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.InfoText;
import io.granary.node.kit.LiveServer;
import io.granary.slots.kit.Connection;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Keys that BLESS protects may fill the memory, and a quarter more than {@code maxmemory}. */
@Tag("system")
class BlessedKeysTest {

    private static final int KEYS = 500;
    private static final String VALUE = "v".repeat(10_000);
    private static final String OUT_OF_MEMORY = "OOM command not allowed when used memory > 'maxmemory'.";

    private static long used(Connection client) {
        return InfoText.of(client, "memory").number("used_memory");
    }

    /** Creates blessed keys and sets the limit to the memory that they take. */
    private static long fill(Connection client) {
        for (int i = 0; i < KEYS; i++) {
            client.ask("SET", "blessed:" + i, VALUE, "EX", "100000");
            client.ask("BLESS", "SET", "blessed:" + i, "NO-EVICT");
        }
        long limit = used(client);
        client.configure("maxmemory", Long.toString(limit));
        return limit;
    }

    @ParameterizedTest
    @ValueSource(strings = {"allkeys-lru", "allkeys-random", "volatile-ttl"})
    void writesGoOnForAWhileIfOnlyBlessedKeysAreLeft(String policy) {
        try (LiveServer server = LiveServer.Kind.GRANARY.start("--maxmemory-policy", policy); Connection client = server.connect()) {
            long limit = fill(client);
            String reply = "";
            for (int i = 0; i < KEYS && !reply.equals(OUT_OF_MEMORY); i++) {
                reply = client.ask("APPEND", "blessed:" + i, VALUE).text();
            }
            assertThat(reply).isEqualTo(OUT_OF_MEMORY);
            assertThat(used(client)).isBetween(limit * 124 / 100, limit * 126 / 100);
            // protection can still be removed, and makes room
            client.ask("BLESS", "CLEAR", "blessed:0", "NO-EVICT");
            await().until(() -> client.ask("EXISTS", "blessed:0").text().equals("0"));
            assertThat(InfoText.of(client, "stats").number("blessed_keys")).isEqualTo(KEYS - 1);
        }
    }

    @Test
    void withoutEvictionBlessedKeysGetNoMore() {
        try (LiveServer server = LiveServer.Kind.GRANARY.start(); Connection client = server.connect()) {
            fill(client);
            assertThat(client.ask("SET", "a", VALUE).text()).isEqualTo(OUT_OF_MEMORY);
        }
    }

    @Test
    void memoryGroupsDoNotChangeThis() {
        try (LiveServer server = LiveServer.Kind.GRANARY.start(
                        "--maxmemory-policy", "allkeys-lru", "--memory-group", "other pattern other:*");
                Connection client = server.connect()) {
            long limit = fill(client);
            long begun = System.nanoTime();
            for (int i = 0; i < KEYS / 10; i++) {
                assertThat(client.ask("APPEND", "blessed:" + i, VALUE).text()).isEqualTo("20000");
            }
            // each write would take a tenth of a second if it searched all keys for one to evict
            assertThat(Duration.ofNanos(System.nanoTime() - begun)).isLessThan(Duration.ofSeconds(2));
            assertThat(used(client)).isGreaterThan(limit * 105 / 100);
        }
    }
}
