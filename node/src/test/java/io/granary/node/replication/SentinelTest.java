package io.granary.node.replication;

import static io.granary.node.kit.OneRequest.cli;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.NodePorts;
import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import io.granary.slots.kit.RedisServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three Redis Sentinel processes monitor a Granary primary and its replica. */
@Tag("system")
class SentinelTest {

    private static final int SENTINELS = 3;

    private final List<RedisServer> sentinels = new ArrayList<>();
    private final List<Integer> ports = new ArrayList<>();
    private final List<TestNode> nodes = new ArrayList<>();

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path folder;

    @AfterEach
    void stop() {
        sentinels.forEach(RedisServer::close);
        nodes.forEach(TestNode::close);
    }

    private TestNode start(String... directives) {
        TestNode node = TestNode.start(directives);
        nodes.add(node);
        return node;
    }

    private static String info(TestNode node) {
        try (Connection client = Connection.raw(node)) {
            return client.request("INFO", "replication").frame().text();
        }
    }

    private void startSentinel(int primaryPort) throws IOException {
        int port = NodePorts.next();
        Path file = folder.resolve("sentinel-" + port + ".conf");
        Files.writeString(file, """
                port %d
                bind 127.0.0.1
                dir %s
                sentinel monitor granary 127.0.0.1 %d 2
                sentinel down-after-milliseconds granary 60000
                sentinel failover-timeout granary 5000
                """.formatted(port, folder, primaryPort));
        sentinels.add(RedisServer.launch(RedisServer.REDIS, folder, port, List.of(file.toString(), "--sentinel")));
        ports.add(port);
    }

    /** Whether a sentinel knows the replica and both of the other sentinels. */
    private static boolean knowsAll(int port) {
        String primary = cli(port, "SENTINEL", "MASTER", "granary");
        return primary.replaceAll("\\s*\\d+\\) ", " ").contains("\"num-slaves\" \"1\" \"num-other-sentinels\" \"2\"");
    }

    @Test
    void sentinelsFindEachOtherAndFailOver() throws IOException {
        TestNode primary = start("--repl-diskless-sync-delay", "0");
        TestNode replica = start("--replicaof", "127.0.0.1 " + primary.port());
        await().until(() -> info(replica).contains("master_link_status:up"));
        for (int i = 0; i < SENTINELS; i++) {
            startSentinel(primary.port());
        }
        await().ignoreExceptions().until(() -> ports.stream().allMatch(SentinelTest::knowsAll));
        try (Connection client = Connection.raw(primary)) {
            client.cli("SET", "key", "value");
            assertThat(client.cli("WAIT", "1", "0")).isEqualTo("(integer) 1");
        }
        nodes.remove(primary);
        primary.close();
        // only now, so that a slow primary is not taken for a dead one
        ports.forEach(port -> assertThat(cli(port, "SENTINEL", "SET", "granary", "down-after-milliseconds", "500")).isEqualTo("OK"));
        String promoted = "1) \"127.0.0.1\"\n2) \"" + replica.port() + "\"";
        await().until(() -> ports.stream().allMatch(
                port -> cli(port, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", "granary").equals(promoted)));
        assertThat(info(replica)).contains("role:master");
        assertThat(cli(replica.port(), "GET", "key")).isEqualTo("\"value\"");
        assertThat(cli(replica.port(), "SET", "key", "later")).isEqualTo("OK");
    }
}
