package io.granary.node.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.Main;
import io.granary.node.embedded.NodePorts;
import io.granary.slots.kit.Connection;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Nodes on a machine without IPv6. They run in a JVM that may only use IPv4, which has the same effect. */
@Timeout(60)
@Tag("system")
class NoIpv6Test {

    @TempDir
    private Path folder;

    private Process start(int port, String... directives) throws IOException {
        List<String> words = new ArrayList<>(List.of(
                ProcessHandle.current().info().command().orElseThrow(), "-Djava.net.preferIPv4Stack=true",
                "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "--enable-native-access=ALL-UNNAMED",
                "--add-exports=java.base/jdk.internal.vm=ALL-UNNAMED", "-cp", System.getProperty("java.class.path"),
                Main.class.getName(), "--port", Integer.toString(port), "--dir", folder.toString(), "--save", ""));
        words.addAll(List.of(directives));
        return new ProcessBuilder(words).redirectErrorStream(true).start();
    }

    private static String logUntil(BufferedReader output, String words) throws IOException {
        StringBuilder log = new StringBuilder();
        while (log.indexOf(words) < 0) {
            String line = output.readLine();
            assertThat(line).as("%s after %s", words, log).isNotNull();
            log.append(line).append('\n');
        }
        return log.toString();
    }

    /** Every list of addresses: for clients, the bus, the standalone port and metrics. */
    @Test
    void aNodeListensOnItsOtherAddresses() throws IOException {
        int port = NodePorts.next();
        int standalone = NodePorts.next();
        int metrics = NodePorts.next();
        Process node = start(port, "--bind", "127.0.0.1", "::1", "--cluster-enabled", "yes",
                "--standalone-port", Integer.toString(standalone),
                "--metrics-port", Integer.toString(metrics), "--metrics-bind", "127.0.0.1", "::1");
        try (BufferedReader output = node.inputReader()) {
            String log = logUntil(output, "Ready to accept connections tcp");
            for (int each : List.of(port, port + 10_000, standalone, metrics)) {
                assertThat(log).contains("Not listening on ::1:" + each);
                try (Socket socket = new Socket()) {
                    socket.connect(new InetSocketAddress("127.0.0.1", each));
                }
            }
            try (Connection client = Connection.to(port)) {
                assertThat(client.ask("PING").text()).isEqualTo("PONG");
            }
        } finally {
            node.destroyForcibly();
        }
    }

    @Test
    void aNodeWithoutAnyAddressDoesNotStart() throws IOException, InterruptedException {
        int port = NodePorts.next();
        Process node = start(port, "--bind", "::1");
        try (BufferedReader output = node.inputReader()) {
            assertThat(output.lines().collect(Collectors.joining("\n"))).contains("Failed listening on port " + port + " (TCP), aborting.");
            assertThat(node.waitFor()).isEqualTo(1);
        } finally {
            node.destroyForcibly();
        }
    }
}
