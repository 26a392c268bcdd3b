package io.granary.node.scripting;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import io.granary.node.conformance.Wire;
import io.granary.node.embedded.EmbeddedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** In a cluster, an endless script blocks only its slot, whichever event loop another client is on. */
class BusyScriptsInClusterTest {

    private static final int CLIENTS = 6;
    private static final String ENDLESS = "while true do end";

    private static EmbeddedCluster start() {
        return EmbeddedCluster.start(1, "--io-threads", "3", "--busy-reply-threshold", "20");
    }

    @Test
    void otherSlotsAreServed() {
        List<Wire> clients = new ArrayList<>();
        try (EmbeddedCluster cluster = start()) {
            int port = cluster.node(0).port();
            for (int i = 0; i < CLIENTS; i++) {
                clients.add(Wire.to(port));
            }
            Wire caller = clients.removeFirst();
            caller.request("EVAL", ENDLESS, "1", "{held}key");
            await().until(() -> clients.getFirst().ask("GET", "{held}other").startsWith("(error) BUSY"));
            for (Wire client : clients) {
                assertThat(client.ask("GET", "{held}key")).startsWith("(error) BUSY");
                assertThat(client.ask("SET", "free", "1")).isEqualTo("OK");
                assertThat(client.ask("EVAL", "return redis.call('INCR', KEYS[1])", "1", "free")).isEqualTo("(integer) 2");
                assertThat(client.ask("PING")).isEqualTo("PONG");
                assertThat(client.ask("DBSIZE")).isEqualTo("(integer) 1");
                assertThat(client.ask("FLUSHALL")).startsWith("(error) BUSY");
            }
            assertThat(clients.getFirst().ask("SCRIPT", "KILL")).isEqualTo("OK");
            assertThat(caller.reply()).contains("killed by user");
            for (Wire client : clients) {
                assertThat(client.ask("GET", "{held}key")).isEqualTo("(nil)");
            }
            assertThat(clients.getFirst().ask("FLUSHALL")).isEqualTo("OK");
            caller.close();
            clients.forEach(Wire::close);
        }
    }

    /** They would have to wait for the script, which may run on their own event loop. */
    @Test
    void transactionsThatWatchItsSlotAndPausesAreRefused() {
        try (EmbeddedCluster cluster = start();
                Wire caller = Wire.to(cluster.node(0).port()); Wire other = Wire.to(cluster.node(0).port());
                Wire watching = Wire.to(cluster.node(0).port())) {
            watching.ask("WATCH", "{held}key");
            caller.request("EVAL", ENDLESS, "1", "{held}key");
            await().until(() -> other.ask("GET", "{held}other").startsWith("(error) BUSY"));
            assertThat(watching.ask("MULTI")).isEqualTo("OK");
            assertThat(watching.ask("SET", "free", "1")).isEqualTo("QUEUED");
            assertThat(watching.ask("EXEC")).startsWith("(error) EXECABORT ").contains("BUSY");
            assertThat(other.ask("CLIENT", "PAUSE", "60000")).startsWith("(error) BUSY");
            assertThat(watching.ask("SET", "free", "2")).isEqualTo("OK");
            assertThat(other.ask("SCRIPT", "KILL")).isEqualTo("OK");
            assertThat(caller.reply()).contains("killed by user");
            assertThat(other.ask("CLIENT", "PAUSE", "1")).isEqualTo("OK");
        }
    }

    @Test
    void aPauseThatWaitsForAScriptIsRefusedOnceThatIsBusy() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1, "--io-threads", "3", "--busy-reply-threshold", "1000");
                Wire caller = Wire.to(cluster.node(0).port()); Wire other = Wire.to(cluster.node(0).port())) {
            caller.request("EVAL", ENDLESS, "1", "{held}key");
            await().until(() -> other.ask("CLIENT", "LIST").contains(" cmd=eval "));
            assertThat(other.ask("CLIENT", "PAUSE", "60000")).startsWith("(error) BUSY");
            assertThat(other.ask("SET", "free", "1")).isEqualTo("OK");
        }
    }

    /** So no write can enter the replication log before the FLUSHALL that precedes it. */
    @Test
    void aScriptThatHasRemovedEverythingKeepsAllSlots() {
        try (EmbeddedCluster cluster = start();
                Wire caller = Wire.to(cluster.node(0).port()); Wire other = Wire.to(cluster.node(0).port())) {
            caller.request("EVAL", "redis.call('FLUSHALL') " + ENDLESS, "0");
            await().until(() -> other.ask("SET", "free", "1").startsWith("(error) BUSY"));
            assertThat(other.ask("SCRIPT", "KILL")).startsWith("(error) UNKILLABLE ");
        }
    }

    @Test
    void aNodeThatIsClosedEndsItsScripts() {
        try (EmbeddedCluster cluster = start(); Wire caller = Wire.to(cluster.node(0).port());
                Wire other = Wire.to(cluster.node(0).port())) {
            caller.request("EVAL", ENDLESS, "1", "{held}key");
            await().until(() -> other.ask("GET", "{held}other").startsWith("(error) BUSY"));
            assertTimeoutPreemptively(Duration.ofSeconds(30), cluster.node(0)::stop);
        }
    }
}
