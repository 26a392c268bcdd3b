package io.granary.tools.granary;

import static io.granary.slots.kit.Timeouts.TIMEOUT;
import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.NodePorts;
import io.granary.node.tls.TestCertificates;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.docs.TestDistribution;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The launchers, the entry point, the CLI and the node read an input alike. The environment names a locale that no machine has. */
@Tag("system")
class OneMeaningTest {

    private final int port = NodePorts.next();
    private final Path folder;

    OneMeaningTest(@TempDir Path folder) {
        this.folder = folder;
    }

    @AfterEach
    void endDaemon() throws IOException {
        Path pid = folder.resolve("pid");
        if (Files.exists(pid)) {
            ProcessHandle.of(Long.parseLong(Files.readString(pid).strip())).ifPresent(ProcessHandle::destroyForcibly);
        }
    }

    /** Runs a script, which has to end: so a node that it starts has become a daemon. Returns what the script has printed. */
    private String run(int status, String script) throws IOException, InterruptedException {
        Path printed = folder.resolve("printed");
        Files.writeString(folder.resolve("script"), script);
        ProcessBuilder builder = new ProcessBuilder("bash", "-e", "script").directory(folder.toFile());
        builder.environment().keySet().removeIf(name -> name.startsWith("LC_"));
        builder.environment().putAll(Map.of("LANG", "xx_XX.UTF-8", "JAVA25_HOME", System.getProperty("java.home"),
                "PATH", TestDistribution.built().resolve("bin") + ":" + Path.of("../docker").toAbsolutePath() + ":" + System.getenv("PATH"),
                "PORT", Integer.toString(port), "PLACE", "--bind 127.0.0.1 --port " + port + " --pidfile " + folder.resolve("pid")));
        Process shell = builder.redirectErrorStream(true).redirectOutput(printed.toFile()).start();
        assertThat(shell.waitFor(TIMEOUT)).as("the script ends").isTrue();
        assertThat(shell.exitValue()).as(Files.readString(printed)).isEqualTo(status);
        return Files.readString(printed);
    }

    private String setting(String password, String name) throws IOException {
        try (Connection node = Connection.open(Address.local(port), TIMEOUT_MS)) {
            node.call("AUTH", password);
            return node.call("CONFIG", "GET", name).items().get(1).text();
        }
    }

    @Test
    void aFileFromWindowsOverridesTheDefaultsOfTheImageAndASecretLosesItsLineEnd() throws IOException, InterruptedException {
        Files.writeString(folder.resolve("node.cfg"),
                "PROTECTED-MODE yes\r\nrequirepass old\r\n\"Daemonize\" 'yes' \r\n", StandardCharsets.UTF_16);
        assertThat(run(0, """
                export GRANARY_PASSWORD=$'café "a" \\\\n\\r\\n'
                entrypoint redis-server node.cfg $PLACE
                granary call -p $PORT ECHO Grüße
                """)).contains("GRANARY_PASSWORD has a line end").contains("Grüße");
        String password = "café \"a\" \\n";
        assertThat(setting(password, "protected-mode")).isEqualTo("yes");
        assertThat(setting(password, "shutdown-on-sigterm")).isEqualTo("failover");
    }

    @Test
    void secretsFromFilesAndTlsFromTheEnvironmentReachTheNodeAndTheCli() throws IOException, InterruptedException {
        TestCertificates.in(folder);
        assertThat(run(0, """
                printf 'new café\\r\\n' > new; printf 'old one' > old
                export GRANARY_PASSWORD_FILE=new GRANARY_PREVIOUS_PASSWORD_FILE=old TLS_PORT=%d
                entrypoint $PLACE --daemonize yes --tls-port $TLS_PORT \\
                    --tls-cert-file node.crt --tls-key-file node.key --tls-ca-cert-file ca.crt
                GRANARY_PREVIOUS_PASSWORD_FILE=missing GRANARY_TLS=yes GRANARY_TLS_CACERT=ca.crt GRANARY_TLS_CERT=client.crt \\
                    GRANARY_TLS_KEY=client.key granary call -p $TLS_PORT ECHO encrypted
                GRANARY_PASSWORD_FILE= GRANARY_PASSWORD=newest granary call -p $PORT ECHO fallback
                """.formatted(NodePorts.next()))).contains("encrypted", "fallback");
        assertThat(setting("new café", "previous-password")).isEqualTo("old one");
    }

    @Test
    void anAmbiguousPasswordFileIsRefused() throws IOException, InterruptedException {
        for (String content : List.of("", "one\\ntwo", "\\xef\\xbb\\xbfone", "o\\x00n\\x00")) {
            assertThat(run(1, "printf '" + content + "' > secret; GRANARY_PASSWORD_FILE=secret entrypoint $PLACE --daemonize yes"))
                    .contains("must contain one line");
        }
        assertThat(run(2, "GRANARY_PASSWORD_FILE=secret granary call -p $PORT PING")).contains("must contain one line");
        assertThat(run(1, "GRANARY_PASSWORD_FILE=missing entrypoint $PLACE --daemonize yes")).contains("cannot read missing");
    }

    @Test
    void pipesAndTheStandardInputReachTheNode() throws IOException, InterruptedException {
        run(0, """
                printf '# old Mac\\rtimeout 70\\r' | GRANARY_PROMISE=OFF entrypoint granary-server \\
                    <(echo hz 20; echo Memory-Limit 1GB) \\
                    --include <(echo tcp-keepalive 9) --requirepass café '--DAEMONIZE true' $PLACE -
                """);
        assertThat(setting("café", "timeout")).isEqualTo("70");
        assertThat(setting("café", "hz")).isEqualTo("20");
        assertThat(setting("café", "tcp-keepalive")).isEqualTo("9");
        assertThat(Path.of("/proc", Files.readString(folder.resolve("pid")).strip(), "cmdline")).content(StandardCharsets.UTF_8)
                .as("the options of a small node").contains("FreqInlineSize=100").doesNotContain("+UseTransparentHugePages");
    }

    @Test
    void aPasswordThatWouldChangeIsRefused() throws IOException, InterruptedException {
        assertThat(run(1, "GRANARY_PASSWORD=$'\\n' entrypoint $PLACE --daemonize yes")).contains("GRANARY_PASSWORD has only a line end");
        assertThat(run(1, "granary-server --requirepass $'caf\\xe9' $PLACE --daemonize yes")).contains("argument 2 is not valid UTF-8");
    }
}
