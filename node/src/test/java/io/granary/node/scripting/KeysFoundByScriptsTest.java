package io.granary.node.scripting;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.LiveServer;
import io.granary.slots.kit.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** In a cluster, a script looks for any keys of the node, while other scripts hold the slots of some of them. */
class KeysFoundByScriptsTest {

    private static final int SCRIPTS = 15;
    private static final int SCRIPTS_MAX = 150;
    private static final int CLIENTS = 4;

    private static LiveServer cluster() {
        LiveServer node = LiveServer.Kind.GRANARY.start("--cluster-enabled", "yes", "--io-threads", Integer.toString(CLIENTS));
        try (Connection client = Connection.raw(node)) {
            client.cli("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            await().until(() -> client.cli("CLUSTER", "INFO").contains("cluster_state:ok"));
        }
        return node;
    }

    /** Each script holds the slot of its own key. */
    @ParameterizedTest
    @ValueSource(strings = {"'RANDOMKEY'", "'KEYS', '*'", "'SCAN', 0"})
    @Tag("system")
    void scriptsDoNotWaitForEachOtherForEver(String command) throws InterruptedException {
        String script = "redis.call('INCR', KEYS[1]) for i = 1, 20 do redis.call(" + command + ") end return 'done'";
        try (LiveServer node = cluster()) {
            List<List<String>> replies = IntStream.range(0, CLIENTS).<List<String>>mapToObj(_ -> new ArrayList<>()).toList();
            List<Thread> threads = IntStream.range(0, CLIENTS).mapToObj(i -> Thread.ofPlatform().daemon().start(() -> {
                try (Connection client = Connection.raw(node)) {
                    // a client gets through in a third of its attempts
                    List<String> own = replies.get(i);
                    while (own.size() < SCRIPTS || own.size() < SCRIPTS_MAX && !own.contains("\"done\"")) {
                        own.add(client.cli("EVAL", script, "1", "key:" + i));
                    }
                }
            })).toList();
            for (Thread thread : threads) {
                thread.join();
            }
            assertThat(replies).allSatisfy(each -> assertThat(each).contains("\"done\"")
                    .allSatisfy(reply -> assertThat(reply).matches("\"done\"|\\(error\\) .* is in use by another script.*")));
        }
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
