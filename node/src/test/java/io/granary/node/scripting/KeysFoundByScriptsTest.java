package io.granary.node.scripting;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.LiveServer;
import io.granary.slots.kit.Connection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** In a cluster, a script looks for any keys of the node, while other scripts hold the slots of some of them. */
class KeysFoundByScriptsTest {

    private static final int SCRIPTS = 15;
    private static final int CLIENTS = 4;

    private static LiveServer cluster() {
        LiveServer node = LiveServer.Kind.GRANARY.start("--cluster-enabled", "yes", "--io-threads", Integer.toString(CLIENTS));
        try (Connection client = Connection.raw(node)) {
            client.cli("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            await().until(() -> client.cli("CLUSTER", "INFO").contains("cluster_state:ok"));
        }
        return node;
    }

    /** Each script writes to its own slot, and then reads all others. It must never see the key that another one removes before its end. */
    @ParameterizedTest
    @ValueSource(strings = {"#redis.call('KEYS', '*') == 1", "redis.call('RANDOMKEY') == KEYS[1]", "#redis.call('SCAN', 0)[2] <= 1",
        "redis.call('DB' .. 'SIZE') == 1", "redis.call('EXISTS', KEYS[1]) == 1 and redis.call('FLUSHALL').ok == 'OK'",
        "redis.call('EXISTS', ARGV[1]) == 0"})
    @Tag("system")
    void scriptsAreAtomicAndDoNotFailBecauseOfEachOther(String isAlone) {
        String script = "redis.call('SET', KEYS[1], 1) for i = 1, 20000 do end local alone = " + isAlone
                + " redis.call('DEL', KEYS[1]) return alone";
        try (LiveServer node = cluster(); Connection operator = Connection.raw(node);
                ExecutorService threads = Executors.newCachedThreadPool()) {
            operator.cli("FUNCTION", "LOAD", "#!lua name=all\nredis.register_function{function_name = 'alone', "
                    + "flags = {'allow-cross-slot-keys'}, callback = function(KEYS, ARGV) " + script + " end}");
            IntStream.range(0, CLIENTS).mapToObj(i -> CompletableFuture.runAsync(() -> work(node, script, i), threads)).toList()
                    .forEach(CompletableFuture::join);
        }
    }

    private static void work(LiveServer node, String script, int number) {
        String own = "key:" + number;
        String other = "key:" + (number ^ 1);
        try (Connection client = Connection.raw(node)) {
            for (int round = 0; round < SCRIPTS; round++) {
                assertThat(client.cli("EVAL", script, "1", own, other)).isEqualTo("(integer) 1");
                assertThat(client.cli("FCALL", "alone", "1", own, other)).isEqualTo("(integer) 1");
                assertThat(inTransaction(client, "EVAL", script, "1", own, other)).isEqualTo("1) (integer) 1");
                assertThat(inTransaction(client, "FCALL", "alone", "1", own, other)).isEqualTo("1) (integer) 1");
                assertThat(inTransaction(client, "DBSIZE")).as("takes all locks in their order").isEqualTo("1) (integer) 0");
                assertThat(client.cli("EVAL_RO", "return redis.call('DBSIZE')", "0")).isEqualTo("(integer) 0");
                assertThat(client.cli("EVAL", "redis.call('SET', KEYS[1], 1) return redis.call('DEL', KEYS[1])", "1", own))
                        .isEqualTo("(integer) 1");
            }
        }
    }

    private static String inTransaction(Connection client, String... request) {
        client.cli("MULTI");
        client.cli(request);
        return client.cli("EXEC");
    }

    @Test
    void aScriptFindsTheOnlyKey() {
        try (LiveServer node = cluster(); Connection client = Connection.raw(node)) {
            client.cli("SET", "only", "1");
            assertThat(client.cli("EVAL", "return redis.call('RANDOMKEY')", "0")).isEqualTo("\"only\"");
            assertThat(client.cli("EVAL", "return redis.call('RANDOMKEY')", "1", "other")).isEqualTo("\"only\"");
        }
    }
}
