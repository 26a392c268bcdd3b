package io.granary.tools.docker;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.NodePorts;
import io.granary.slots.tier.Programs;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** The image's {@code redis-cli}, run by busybox as in the image, on two nodes with a password. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("system")
class StandInForRedisCliTest {

    private static final int TIMEOUT_MS = 5000;
    private static final String PASSWORD = "correct-horse";
    /** The second node's. */
    private static final String KEY = "foo";
    private static final int SLOT = 12182;

    private Path busybox;
    private Path tools;
    private EmbeddedCluster cluster;

    @BeforeAll
    void start(@TempDir Path folder) throws IOException {
        busybox = Programs.find("busybox");
        tools = folder;
        for (String tool : List.of("nc", "sed", "tr")) {
            Files.createSymbolicLink(folder.resolve(tool), busybox);
        }
        cluster = EmbeddedCluster.start(2);
        ask(0, "CONFIG", "SET", "requirepass", PASSWORD);
        ask(1, "CONFIG", "SET", "requirepass", PASSWORD);
    }

    @AfterAll
    void stop() {
        if (cluster != null) {
            cluster.close();
        }
    }

    private String ask(int node, Object... command) throws IOException {
        try (Connection connection = Connection.open(Address.parse(cluster.node(node).address()), TIMEOUT_MS)) {
            if (!command[0].equals("CONFIG")) {
                connection.call("AUTH", PASSWORD);
            }
            return connection.text(command);
        }
    }

    /** What the first node's client prints. */
    private String cli(String... words) throws IOException {
        return new String(process(words).getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    private Process process(String... words) throws IOException {
        List<String> command = new ArrayList<>(List.of(busybox.toString(), "sh", "../docker/redis-cli",
                "-p", Integer.toString(cluster.node(0).port())));
        command.addAll(List.of(words));
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().put("PATH", tools.toString());
        builder.environment().put("GRANARY_PASSWORD", PASSWORD + "\r\n");
        return builder.start();
    }

    @Test
    void theStatusTellsWhetherANodeHasReplied() throws IOException, InterruptedException {
        assertThat(process("-a", PASSWORD, "PING").waitFor()).isZero();
        assertThat(process("NO-SUCH-COMMAND").waitFor()).isZero();
        assertThat(process("quit").waitFor()).isZero();
        assertThat(process("CLIENT", "REPLY", "OFF").waitFor()).isEqualTo(1);
        assertThat(process("-p", Integer.toString(NodePorts.next()), "PING").waitFor()).isEqualTo(1);
    }

    @Test
    void redirectsAreFollowedIfAskedFor() throws IOException {
        assertThat(cli("SET", KEY, "1")).isEqualTo("(error) MOVED " + SLOT + " " + cluster.node(1).address() + "\n");
        assertThat(cli("-c", "SET", KEY, "a value")).isEqualTo("OK\n");
        assertThat(cli("-c", "GET", KEY)).isEqualTo("a value\n");
        assertThat(cli("-c", "GET", "bar")).isEqualTo(cli("GET", "bar"));
    }

    @Test
    void aSlotOnItsWayIsAskedForAtItsTarget() throws IOException {
        String here = ask(0, "CLUSTER", "MYID");
        String there = ask(1, "CLUSTER", "MYID");
        ask(0, "CLUSTER", "SETSLOT", SLOT, "IMPORTING", there);
        ask(1, "CLUSTER", "SETSLOT", SLOT, "MIGRATING", here);
        try {
            assertThat(cli("-c", "SET", "{foo}new", "sent on twice")).isEqualTo("OK\n");
            assertThat(cli("-c", "GET", "{foo}new")).isEqualTo("sent on twice\n");
            assertThat(ask(0, "DBSIZE")).isEqualTo("1");
        } finally {
            ask(0, "FLUSHALL");
            ask(0, "CLUSTER", "SETSLOT", SLOT, "STABLE");
            ask(1, "CLUSTER", "SETSLOT", SLOT, "STABLE");
        }
    }

    @Test
    void valuesAndNumbersAreNoErrors() throws IOException {
        assertThat(cli("-c", "DECR", "{foo}number")).isEqualTo("-1\n");
        assertThat(cli("-c", "GET", "{foo}number")).isEqualTo("-1\n");
        assertThat(cli("-c", "MGET", "{foo}number", "{foo}number")).isEqualTo("-1\n-1\n");
        assertThat(cli("-c", "LPUSH")).startsWith("(error) ERR ");
    }
}
