package io.granary.tools.granary;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.NodePorts;
import io.granary.node.kit.OneRequest;
import io.granary.node.simulation.Simulated;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

/** What an operator is told who ends a move, gives it up, or whose old server has failed. */
@Tag("system")
class StopFollowingTest {

    private EmbeddedCluster cluster;
    private EmbeddedCluster server;
    private String old;
    private String any;
    private int metricsPort;

    @BeforeEach
    void follow() throws IOException {
        metricsPort = NodePorts.next();
        cluster = EmbeddedCluster.start(1, "--metrics-port", Integer.toString(metricsPort));
        any = cluster.node(0).address();
        server = EmbeddedCluster.unformed(1, "--cluster-enabled", "no", "--repl-diskless-sync-delay", "0");
        old = server.node(0).address();
        try (Connection connection = Connection.open(Address.parse(old), TIMEOUT_MS)) {
            connection.call("SET", "key", "value");
        }
        Run.expecting(0, "follow", old, any);
    }

    @AfterEach
    void stop() {
        if (server != null) {
            server.close();
        }
        if (cluster != null) {
            cluster.close();
        }
    }

    @Simulated
    void theClusterKeepsItsKeysAndFollowsNoServerAfterwards() throws IOException {
        assertThat(Run.expecting(1, "follow", old, any).err()).contains("follows " + old + " already", "--stop");
        assertThat(Run.expecting(0, "following", any, "--stop", "--yes").out()).contains("follows no server any more");
        assertThat(Run.expecting(0, "following", any).out()).contains("The cluster follows no server");
        assertThat(Run.expecting(1, "take-over", any).err()).contains("follows no server");
        try (Connection connection = Connection.open(Address.parse(any), TIMEOUT_MS)) {
            assertThat(connection.text("GETSET", "key", "new")).isEqualTo("value");
        }
    }

    @Simulated
    void theCopyCanBeDeletedAndBegunAgain() throws IOException {
        Run.expecting(0, "following", any, "--stop", "--discard", "--yes");
        try (Connection connection = Connection.open(Address.parse(any), TIMEOUT_MS)) {
            assertThat(connection.call("DBSIZE").text()).isEqualTo("0");
        }
        assertThat(Run.expecting(0, "follow", old, any).out()).contains("1 key copied");
    }

    @Simulated
    void anOldServerThatRestartsEmptyIsCopiedOnlyOnRequest() throws IOException {
        assertThat(Run.expecting(1, "following", any, "--copy-again", "--yes").err()).contains("does not wait for a new copy");
        try (Connection connection = Connection.open(Address.parse(old), TIMEOUT_MS)) {
            connection.call("CONFIG", "SET", "save", "");
        }
        server.node(0).stop();
        server.node(0).start();

        await().until(() -> Run.of("following", any).err().contains("--copy-again"));
        assertThat(Run.expecting(3, "take-over", any).err()).contains("may have lost its data");
        Run.expecting(0, "following", any, "--copy-again", "--yes");
        try (Connection connection = Connection.open(Address.parse(any), TIMEOUT_MS)) {
            await().until(() -> connection.text("EXISTS", "key").equals("0"));
        }
    }

    @Simulated
    void aTakeOverMovesTheWrites() throws IOException {
        try (Connection operator = Connection.open(Address.parse(old), TIMEOUT_MS)) {
            operator.call("ACL", "SETROLE", "reader", "~*", "+get");
            operator.call("ACL", "SETUSER", "report", "on", ">secret", "role=reader");
        }

        assertThat(Run.expecting(0, "take-over", any).out()).contains("The old server refuses writes");

        try (Connection before = Connection.open(Address.parse(old), TIMEOUT_MS);
                Connection after = Connection.open(Address.parse(any), TIMEOUT_MS)) {
            assertThatThrownBy(() -> before.call("SET", "key", "late")).hasMessageStartingWith("NOREPLICAS");
            before.call("AUTH", "report", "secret");
            assertThatThrownBy(() -> before.call("GET", "key")).hasMessageStartingWith("NOPERM");
            assertThat(after.text("GETSET", "key", "new")).isEqualTo("value");
        }
    }

    @Simulated
    void aTakeOverWithoutTheOldServerSaysThatItIsMissing() {
        server.node(0).stop();
        await().until(() -> Run.of("following", any, "--json").json().path("links").path(0).path("lagMs").asInt() == -1);
        assertThat(Run.of("take-over", any, "--timeout", "2").err()).contains("does not get the changes of " + old)
                .doesNotContain("still copies");
    }

    @Simulated
    void aDeadServerShowsInStatusCheckAndMetricsUntilTheStop() throws IOException {
        await().untilAsserted(() ->
                assertThat(metrics()).contains("\ngranary_following_up 1\n", "\ngranary_following_lag_seconds "));

        server.node(0).stop();

        await().untilAsserted(() -> assertThat(Run.of("status", any).out())
                .contains("does not keep up with " + old, "no primary of the source was found", "--stop"));
        assertThat(Run.expecting(ExitCode.UNHEALTHY, "check", any, "--json").out()).contains("following-stalled");
        assertThat(metrics()).contains("\ngranary_following_up 0\n").doesNotContain("granary_following_lag_seconds");

        Run.expecting(0, "following", any, "--stop", "--yes");
        Run.expecting(0, "check", any);
        assertThat(metrics()).contains("granary_").doesNotContain("granary_following");
    }

    /** The refusal stands for a take-over whose runner has failed. The next runner cannot know whether the dead node has taken over. */
    @Simulated
    void theAdviceForATakeOverThatCannotBeUndoneCompletesIt() throws IOException {
        Run.expecting(0, "following", any, "--stop", "--yes");
        try (EmbeddedCluster large = EmbeddedCluster.startWithReplicas(3, 1)) {
            String next = large.node(3).address();
            Run.expecting(0, "follow", old, next);
            large.node(4).stop();
            OneRequest.ask(server.node(0), "CONFIG", "SET", "min-replicas-to-write", "1000000");
            OneRequest.ask(large.node(3), "CLUSTER", "FAILOVER");

            String cause = "the old server still refuses writes, because " + large.node(4).address() + " may have taken over";
            // the former runner may report the same until it has handed over
            String line = await().until(() -> Run.of("status", next).out().lines()
                    .filter(each -> each.contains(cause) && each.contains(next + " cannot")).findFirst(),
                    Optional::isPresent).orElseThrow();
            assertThat(line).contains("cannot undo a take-over from " + old).doesNotContain("--stop");
            assertThat(Run.expecting(ExitCode.UNHEALTHY, "following", next).err()).contains(cause, "repeat granary take-over");

            Run.following(line);
            assertThat(OneRequest.ask(large.node(2), "GETSET", "key", "new")).isEqualTo("value");
        }
    }

    private String metrics() throws IOException {
        try (Socket socket = new Socket(Address.LOOPBACK, metricsPort)) {
            socket.getOutputStream().write("GET /metrics HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
