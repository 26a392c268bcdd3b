package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.NodePorts;
import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import io.granary.slots.tier.Programs;
import io.granary.tools.docs.TestDistribution;
import io.granary.tools.trial.Program;
import io.granary.tools.trial.TrialNode;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The directives whose effect only the operating system shows. */
@Tag("system")
class SystemDirectivesTest {

    /** Runs a command with the folder of the first argument as its {@code /dev}, in a mount namespace of its own. */
    private static final String WITH_OWN_DEVICES = """
            for device in null random urandom; do touch "$0/$device"; mount --bind /dev/$device "$0/$device"; done
            mount --rbind "$0" /dev
            exec "$@"
            """;

    @TempDir
    Path folder;

    @Test
    void theSyslogGetsTheLinesThatItGetsFromRedis() throws IOException {
        for (Path server : List.of(Programs.find("redis-server"), TestDistribution.built().resolve("bin/granary-server"))) {
            assertThat(syslogOf(server)).as(server.toString()).anyMatch(line -> line.startsWith("<157>cache: Ready to accept"))
                    .filteredOn(line -> line.contains("100%s")).containsExactly(
                            "<157>cache: 100%s é", "<156>cache: 100%s é",
                            "<159>cache: 100%s é", "<158>cache: 100%s é", "<157>cache: 100%s é", "<156>cache: 100%s é");
        }
    }

    /** The lines without their time and process ID. A script logs at each level, before and after a change of {@code loglevel}. */
    private List<String> syslogOf(Path server) throws IOException {
        Path devices = Files.createTempDirectory(folder, "dev");
        Program program = new Program("server", List.of(
                Programs.find("unshare").toString(), "--mount", "sh", "-ec", WITH_OWN_DEVICES, devices.toString(), server.toString()));
        TrialNode node = new TrialNode(program, NodePorts.next(), folder.resolve(server.getFileName()),
                List.of("--save", "", "--syslog-enabled", "yes", "--syslog-ident", "cache", "--syslog-facility", "local3"));
        try (ServerSocketChannel syslog = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            syslog.bind(UnixDomainSocketAddress.of(devices.resolve("log"))).configureBlocking(false);
            node.start();
            try {
                await().until(node::answers);
                for (String level : List.of("notice", "debug")) {
                    node.ask("CONFIG", "SET", "loglevel", level);
                    node.ask("EVAL", "for level = 0, 3 do redis.log(level, '100%s \\195\\169') end return 'done'", 0);
                }
            } finally {
                node.kill();
            }
            assertThat(node.log()).content().contains("100%s");
            try (SocketChannel connection = syslog.accept()) {
                assertThat(connection).as("the connection to the syslog").isNotNull();
                String lines = new String(Channels.newInputStream(connection).readAllBytes(), StandardCharsets.UTF_8);
                return List.of(lines.replaceAll(">.{15} cache\\[\\d+]", ">cache").split("\0"));
            }
        }
    }

    @Test
    void theUnixSocketBelongsToItsGroup() throws IOException {
        Path socket = folder.resolve("socket");
        try (TestNode node = TestNode.start("--unixsocket", socket.toString(), "--unixsocketgroup", "daemon");
                Connection client = Connection.raw(node)) {
            assertThat(Files.getAttribute(socket, "posix:group")).hasToString("daemon");
            client.configure("unixsocketgroup", "bin");
            assertThat(client.cli("CONFIG", "SET", "unixsocketgroup", "unknown")).contains("there is no group unknown");
            assertThat(Files.getAttribute(socket, "posix:group")).hasToString("bin");
        }
        assertThatThrownBy(() -> TestNode.start("--unixsocket", socket.toString(), "--unixsocketgroup", "unknown").close())
                .hasMessageContaining("Failed opening Unix socket").hasMessageContaining("there is no group unknown");
    }

    @Test
    void theSocketsForClientsAndTheBusHaveTheMark() throws IOException {
        try (TestNode node = TestNode.start("--cluster-enabled", "yes", "--socket-mark-id", "4000000000")) {
            for (int port : List.of(node.port(), node.port() + 10_000)) {
                Process sockets = new ProcessBuilder(Programs.find("ss").toString(), "-Hlnte", "sport", "=", ":" + port).start();
                assertThat(sockets.getInputStream()).asString(StandardCharsets.UTF_8).contains("fwmark:0xee6b2800");
            }
        }
    }
}
