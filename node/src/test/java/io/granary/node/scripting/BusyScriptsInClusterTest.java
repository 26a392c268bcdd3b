package io.granary.node.scripting;

import static io.granary.slots.kit.Timeouts.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.slots.kit.Connection;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** In a cluster, an endless script blocks only its slot, whichever event loop another client is on. */
class BusyScriptsInClusterTest {

    private static final int CLIENTS = 6;
    private static final String ENDLESS = "while true do end";

    private static EmbeddedCluster start() {
        return start("on");
    }

    private static EmbeddedCluster start(String promise) {
        return EmbeddedCluster.start(1, "--io-threads", "3", "--busy-reply-threshold", "20", "--cluster-promise", promise);
    }

    @ParameterizedTest
    @CsvSource({"on, (error) BUSY", "off, (integer) 1"})
    void otherSlotsAreServed(String promise, String count) {
        List<Connection> clients = new ArrayList<>();
        try (EmbeddedCluster cluster = start(promise)) {
            int port = cluster.node(0).port();
            for (int i = 0; i < CLIENTS; i++) {
                clients.add(Connection.raw(port));
            }
            Connection caller = clients.removeFirst();
            caller.request("EVAL", ENDLESS, "1", "{held}key");
            await().until(() -> clients.getFirst().cli("GET", "{held}other").startsWith("(error) BUSY"));
            for (Connection client : clients) {
                assertThat(client.cli("GET", "{held}key")).startsWith("(error) BUSY");
                assertThat(client.cli("SET", "free", "1")).isEqualTo("OK");
                assertThat(client.cli("EVAL", "return redis.call('INCR', KEYS[1])", "1", "free")).isEqualTo("(integer) 2");
                assertThat(client.cli("PING")).isEqualTo("PONG");
                assertThat(client.cli("DBSIZE")).as("a linearizable count needs all slots").startsWith(count);
                assertThat(client.cli("FLUSHALL")).startsWith("(error) BUSY");
            }
            assertThat(clients.getFirst().cli("SCRIPT", "KILL")).isEqualTo("OK");
            assertThat(caller.reply()).contains("killed by user");
            for (Connection client : clients) {
                assertThat(client.cli("GET", "{held}key")).isEqualTo("(nil)");
            }
            assertThat(clients.getFirst().cli("FLUSHALL")).isEqualTo("OK");
            caller.close();
            clients.forEach(Connection::close);
        }
    }

    /** The first write takes long, so SCRIPT KILL usually arrives during it, on another event loop. */
    @Test
    void aScriptIsNeverKilledAfterItsFirstWrite() {
        String script = """
                local function micros() local now = redis.call('TIME') return now[1] * 1000000 + now[2] end
                local begun = micros()
                while micros() - begun < 50000 do end
                redis.call('PUBLISH', 'script', 'writes')
                redis.call('SETRANGE', KEYS[1], 50000000, 'x')
                return 'complete'""";
        try (EmbeddedCluster cluster = start(); Connection caller = Connection.raw(cluster.node(0).port());
                Connection killer = Connection.raw(cluster.node(0).port()); Connection listener = Connection.raw(cluster.node(0).port())) {
            listener.cli("SUBSCRIBE", "script");
            caller.request("EVAL", script, "1", "key");
            assertThat(listener.reply()).contains("writes");
            boolean killed = killer.cli("SCRIPT", "KILL").equals("OK");

            assertThat(caller.reply()).contains(killed ? "killed by user" : "complete");
            assertThat(caller.cli("EXISTS", "key")).isEqualTo(killed ? "(integer) 0" : "(integer) 1");
        }
    }

    /** They would have to wait for the script, which may run on their own event loop. */
    @Test
    void transactionsThatWatchItsSlotAndPausesAreRefused() {
        try (EmbeddedCluster cluster = start();
                Connection caller = Connection.raw(cluster.node(0).port()); Connection other = Connection.raw(cluster.node(0).port());
                Connection watching = Connection.raw(cluster.node(0).port())) {
            watching.cli("WATCH", "{held}key");
            caller.request("EVAL", ENDLESS, "1", "{held}key");
            await().until(() -> other.cli("GET", "{held}other").startsWith("(error) BUSY"));
            assertThat(watching.cli("MULTI")).isEqualTo("OK");
            assertThat(watching.cli("SET", "free", "1")).isEqualTo("QUEUED");
            assertThat(watching.cli("EXEC")).startsWith("(error) EXECABORT ").contains("BUSY");
            assertThat(other.cli("CLIENT", "PAUSE", "60000")).startsWith("(error) BUSY");
            assertThat(watching.cli("SET", "free", "2")).isEqualTo("OK");
            assertThat(other.cli("SCRIPT", "KILL")).isEqualTo("OK");
            assertThat(caller.reply()).contains("killed by user");
            assertThat(other.cli("CLIENT", "PAUSE", "1")).isEqualTo("OK");
        }
    }

    @Test
    @Tag("system")
    void aPauseThatWaitsForAScriptIsRefusedOnceThatIsBusy() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1, "--io-threads", "3", "--busy-reply-threshold", "1000");
                Connection caller = Connection.raw(cluster.node(0).port()); Connection other = Connection.raw(cluster.node(0).port())) {
            caller.request("EVAL", ENDLESS, "1", "{held}key");
            await().until(() -> other.cli("CLIENT", "LIST").contains(" cmd=eval "));
            assertThat(other.cli("CLIENT", "PAUSE", "60000")).startsWith("(error) BUSY");
            assertThat(other.cli("SET", "free", "1")).isEqualTo("OK");
        }
    }

    /** So no write can enter the replication log before the FLUSHALL that precedes it. */
    @Test
    void aScriptThatHasRemovedEverythingKeepsAllSlots() {
        try (EmbeddedCluster cluster = start();
                Connection caller = Connection.raw(cluster.node(0).port()); Connection other = Connection.raw(cluster.node(0).port())) {
            caller.request("EVAL", "redis.call('FLUSHALL') " + ENDLESS, "0");
            await().until(() -> other.cli("SET", "free", "1").startsWith("(error) BUSY"));
            assertThat(other.cli("SCRIPT", "KILL")).startsWith("(error) UNKILLABLE ");
        }
    }

    @Test
    void aNodeThatIsClosedEndsItsScripts() {
        try (EmbeddedCluster cluster = start(); Connection caller = Connection.raw(cluster.node(0).port());
                Connection other = Connection.raw(cluster.node(0).port())) {
            caller.request("EVAL", ENDLESS, "1", "{held}key");
            await().until(() -> other.cli("GET", "{held}other").startsWith("(error) BUSY"));
            assertTimeoutPreemptively(TIMEOUT, cluster.node(0)::stop);
        }
    }
}
