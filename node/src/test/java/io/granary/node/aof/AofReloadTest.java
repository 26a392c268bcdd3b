package io.granary.node.aof;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.EitherServer;
import io.granary.node.kit.LiveServer;
import io.granary.node.kit.LiveServer.Kind;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;

/** DEBUG LOADAOF loads the append-only file again. */
@Timeout(60)
class AofReloadTest {

    @TempDir
    private Path folder;

    private LiveServer start(Kind kind, String appendOnly) {
        return kind.start("--dir", folder.toString(), "--appendonly", appendOnly, "--enable-debug-command", "yes");
    }

    private static void fill(Connection client, String prefix) {
        client.ask("SET", prefix + "string", "value", "EX", "1000");
        client.ask("RPUSH", prefix + "list", "a", "b", "c");
        client.ask("LPOP", prefix + "list");
        client.ask("XADD", prefix + "stream", "*", "field", "value");
        client.ask("XGROUP", "CREATE", prefix + "stream", "group", "0");
        client.ask("SELECT", "3");
        client.ask("HSET", prefix + "hash", "field", "value");
        client.ask("SELECT", "0");
        client.ask("FUNCTION", "LOAD", "REPLACE", "#!lua name=lib" + prefix
                + "\nredis.register_function('f" + prefix + "', function() return 'called' end)");
    }

    @ParameterizedTest
    @EitherServer
    void theFilesHoldAllData(Kind kind) {
        try (LiveServer server = start(kind, "yes"); Connection client = server.connect()) {
            fill(client, "base");
            client.ask("BGREWRITEAOF");
            await().until(() -> client.ask("INFO", "persistence").text().contains("aof_rewrite_in_progress:0"));
            fill(client, "since");
            String expiry = client.ask("PEXPIRETIME", "sincestring").text();
            String digest = client.ask("DEBUG", "DIGEST").text();
            assertThat(client.ask("DEBUG", "LOADAOF").text()).isEqualTo("OK");
            assertThat(client.ask("DEBUG", "DIGEST").text()).isEqualTo(digest);
            assertThat(client.ask("FCALL", "fbase", "0").text()).isEqualTo("called");
            assertThat(client.ask("FCALL", "fsince", "0").text()).isEqualTo("called");
            assertThat(client.ask("PEXPIRETIME", "sincestring").text()).isEqualTo(expiry).isNotIn("-1", "-2");

            client.ask("SET", "afterwards", "value");
            assertThat(client.ask("DEBUG", "LOADAOF").text()).isEqualTo("OK");
            assertThat(client.ask("GET", "afterwards").text()).isEqualTo("value");
        }
    }

    /** The list had an element earlier. DEBUG LOADAOF repeats this part of the log, but a waiting client must not get the old element. */
    @ParameterizedTest
    @EitherServer
    void aWaitingClientGetsNothingOfThePast(Kind kind) throws Exception {
        try (LiveServer server = start(kind, "yes"); Connection client = server.connect(); Connection waiting = server.connect()) {
            client.ask("RPUSH", "list", "old");
            client.ask("LPOP", "list");
            CompletableFuture<String> reply = CompletableFuture.supplyAsync(() -> waiting.ask("BLPOP", "list", "0").toString());
            await().until(() -> client.ask("INFO", "clients").text().contains("blocked_clients:1"));
            assertThat(client.ask("DEBUG", "LOADAOF").text()).isEqualTo("OK");
            client.ask("RPUSH", "list", "new");
            assertThat(reply.get()).contains("new");
        }
    }

    @Test
    void withoutFilesTheDataStay() {
        try (LiveServer server = start(Kind.GRANARY, "no"); Connection client = server.connect()) {
            client.ask("SET", "key", "value");
            assertThat(client.ask("DEBUG", "LOADAOF").text())
                    .isEqualTo("ERR Error trying to load the AOF files, check server logs.");
            assertThat(client.ask("GET", "key").text()).isEqualTo("value");
        }
    }

    @Test
    void replicasHearNothingOfIt() {
        try (LiveServer server = start(Kind.GRANARY, "yes"); LiveServer replica = Kind.GRANARY.start();
                Connection client = server.connect(); Connection copy = replica.connect()) {
            client.ask("CONFIG", "SET", "repl-diskless-sync-delay", "0");
            copy.ask("REPLICAOF", "127.0.0.1", Integer.toString(server.port()));
            client.ask("INCR", "counter");
            await().until(() -> copy.ask("GET", "counter").equals(Frame.Bulk.of("1")));
            assertThat(client.ask("DEBUG", "LOADAOF").text()).isEqualTo("OK");
            client.ask("INCR", "counter");
            await().until(() -> copy.ask("GET", "counter").equals(Frame.Bulk.of("2")));
            assertThat(copy.ask("INFO", "stats").text()).contains("sync_full:0");
            assertThat(client.ask("INFO", "stats").text()).contains("sync_full:1");
        }
    }
}
