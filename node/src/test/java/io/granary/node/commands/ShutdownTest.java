package io.granary.node.commands;

import static io.granary.slots.kit.Timeouts.TIMEOUT;
import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.Main;
import io.granary.node.embedded.NodePorts;
import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** SHUTDOWN stops a node if its options are valid. */
@Timeout(60)
@Tag("system")
class ShutdownTest {

    @TempDir
    private Path folder;

    @ParameterizedTest
    @ValueSource(strings = {
        "SHUTDOWN", "SHUTDOWN NOSAVE", "shutdown nosave", "SHUTDOWN NOW NOSAVE FORCE", "SHUTDOWN FORCE NOW"})
    void itIsNotAnsweredAndNothingBehindItRuns(String request) {
        try (TestNode node = TestNode.start(); Connection client = Connection.raw(node); Connection other = Connection.raw(node)) {
            client.send("SET before 1\r\n" + request + "\r\nSET behind 1\r\n");
            assertThat(client.reply()).isEqualTo("OK");
            assertThat(client.isSilent(20)).isTrue();
            await().until(node::shutdownAsked);
            assertThat(other.cli("EXISTS", "before")).isEqualTo("(integer) 1");
            assertThat(other.cli("EXISTS", "behind")).isEqualTo("(integer) 0");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"SHUTDOWN NOSUCH", "SHUTDOWN SAVE NOSAVE", "SHUTDOWN ABORT", "SHUTDOWN NOW ABORT"})
    void whatMakesNoSenseIsRefused(String request) {
        try (TestNode node = TestNode.start(); Connection client = Connection.raw(node)) {
            client.send(request + "\r\n");
            assertThat(client.reply()).startsWith("(error) ERR ");
            assertThat(node.shutdownAsked()).isFalse();
        }
    }

    /** Starts a node in a separate process, and waits until it accepts connections. */
    private Process start(int port, String... directives) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                ProcessHandle.current().info().command().orElseThrow(), "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC",
                "--enable-native-access=ALL-UNNAMED", "--add-exports=java.base/jdk.internal.vm=ALL-UNNAMED",
                "-cp", System.getProperty("java.class.path"), Main.class.getName(),
                "--port", Integer.toString(port), "--bind", "127.0.0.1", "--dir", folder.toString()));
        command.addAll(List.of(directives));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        // the timeout of a test does not end its wait for output
        var _ = process.onExit().orTimeout(TIMEOUT_MS, TimeUnit.MILLISECONDS).exceptionally(_ -> process.destroyForcibly());
        awaitOutput(process, "Ready to accept connections tcp");
        return process;
    }

    private static void awaitOutput(Process process, String text) throws IOException {
        BufferedReader output = process.inputReader();
        String line = output.readLine();
        while (line != null && !line.contains(text)) {
            line = output.readLine();
        }
        assertThat(line).isNotNull();
    }

    private static void awaitEnd(Process process) throws InterruptedException {
        assertThat(process.waitFor(TIMEOUT)).isTrue();
        assertThat(process.exitValue()).isZero();
        assertThat(process.inputReader().lines()).anyMatch(each -> each.contains("bye bye..."));
    }

    @Test
    void theProcessEndsWithItsNode() throws IOException, InterruptedException {
        int port = NodePorts.next();
        Process process = start(port);
        try (Connection client = Connection.raw(port)) {
            assertThat(client.cli("SET", "a", "1")).isEqualTo("OK");
            client.request("SHUTDOWN", "NOSAVE");
            assertThat(client.rest()).isEmpty();
            awaitEnd(process);
        } finally {
            process.destroyForcibly();
        }
    }

    @Test
    void aScriptIsEndedThatBecomesBusyOnlyLater() throws IOException, InterruptedException {
        int port = NodePorts.next();
        Process process = start(port, "--io-threads", "3", "--busy-reply-threshold", "1000");
        try (Connection caller = Connection.raw(port); Connection client = Connection.raw(port)) {
            caller.request("EVAL", "while true do end", "0");
            await().until(() -> client.cli("CLIENT", "LIST").contains(" cmd=eval "));
            client.request("SHUTDOWN", "NOSAVE");
            awaitEnd(process);
        } finally {
            process.destroyForcibly();
        }
    }
}
