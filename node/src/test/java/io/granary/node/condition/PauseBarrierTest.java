package io.granary.node.condition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.LateClock;
import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** After CLIENT PAUSE has returned OK, no write runs, even if several event loops were writing at that moment. */
class PauseBarrierTest {

    private static final int WRITERS = 4;
    private static final int ROUNDS = 20;

    @Test
    void nothingChangesOnceThePauseIsConfirmed() throws Exception {
        try (TestNode node = TestNode.start("--cluster-enabled", "yes", "--io-threads", "3");
                Connection operator = node.connect(); ExecutorService threads = Executors.newFixedThreadPool(WRITERS)) {
            operator.ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            await().until(() -> operator.ask("CLUSTER", "INFO").text().contains("cluster_state:ok"));
            AtomicBoolean ended = new AtomicBoolean();
            List<String> keys = new ArrayList<>();
            for (int i = 0; i < WRITERS; i++) {
                String key = "counter:" + i;
                keys.add(key);
                operator.ask("SET", key, "0");
                threads.submit(() -> write(node, key, ended));
            }
            try {
                for (int i = 0; i < ROUNDS; i++) {
                    keys.forEach(key -> awaitProgress(operator, key));
                    assertThat(operator.ask("CLIENT", "PAUSE", "60000", "WRITE").text()).isEqualTo("OK");
                    List<String> first = values(operator, keys);
                    assertThat(values(operator, keys)).isEqualTo(first);
                    operator.ask("CLIENT", "UNPAUSE");
                }
            } finally {
                operator.ask("CLIENT", "UNPAUSE");
                ended.set(true);
            }
        }
    }

    /** A paused node keeps its expired keys. */
    @Test
    void aPauseOfNoTimeHasEndedWithItsReply() {
        LateClock clock = new LateClock();
        try (TestNode node = TestNode.startAt(clock); Connection operator = Connection.raw(node)) {
            for (int i = 0; i < ROUNDS; i++) {
                operator.cli("SET", "key", "value", "PX", "100");
                clock.advance(1000);
                assertThat(operator.cli("CLIENT", "PAUSE", "0", "WRITE")).isEqualTo("OK");
                assertThat(operator.cli("GET", "key")).isEqualTo("(nil)");
                assertThat(operator.cli("DBSIZE")).isEqualTo("(integer) 0");
            }
        }
    }

    /** A blocked XREADGROUP with CLAIM writes when an entry has waited long enough. Commands that read must not let it do so. */
    @Test
    void aBlockedClientClaimsNothingDuringThePause() {
        LateClock clock = new LateClock();
        try (TestNode node = TestNode.startAt(clock); Connection operator = Connection.raw(node);
                Connection blocked = Connection.raw(node)) {
            operator.cli("XADD", "stream", "1-0", "field", "a");
            operator.cli("XGROUP", "CREATE", "stream", "group", "0");
            operator.cli("XREADGROUP", "GROUP", "group", "alice", "STREAMS", "stream", ">");
            blocked.request("XREADGROUP", "GROUP", "group", "bob", "BLOCK", "0", "CLAIM", "60000", "STREAMS", "stream", ">");
            await().until(() -> operator.cli("INFO", "clients").contains("blocked_clients:1"));
            assertThat(operator.cli("CLIENT", "PAUSE", "3600000", "WRITE")).isEqualTo("OK");
            clock.advance(60_000);
            long dueMs = idleMs(operator);
            await().until(() -> idleMs(operator) > dueMs + 300);
            operator.cli("CLIENT", "UNPAUSE");
            assertThat(blocked.reply()).contains("\"1-0\"");
        }
    }

    /** How long the entry of alice has waited. */
    private static long idleMs(Connection operator) {
        String pending = operator.cli("XPENDING", "stream", "group", "-", "+", "1", "alice");
        return Long.parseLong(pending.replaceFirst("(?s).*3\\) \\(integer\\) (\\d+).*", "$1"));
    }

    /** Increments a key. One in four increments is in a transaction, which takes its own locks. */
    private static void write(TestNode node, String key, AtomicBoolean ended) {
        String increment = "INCR " + key + "\r\n";
        try (Connection wire = Connection.raw(node)) {
            while (!ended.get()) {
                wire.send(increment.repeat(3) + "MULTI\r\n" + increment + "EXEC\r\n");
                for (int i = 0; i < 6; i++) {
                    wire.frame();
                }
            }
        }
    }

    private static void awaitProgress(Connection operator, String key) {
        String before = operator.ask("GET", key).text();
        await().pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(2))
                .until(() -> !operator.ask("GET", key).text().equals(before));
    }

    private static List<String> values(Connection operator, List<String> keys) {
        return keys.stream().map(key -> operator.ask("GET", key).text()).toList();
    }
}
