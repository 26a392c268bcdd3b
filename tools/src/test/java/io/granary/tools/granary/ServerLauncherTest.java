package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.NodePorts;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.docs.TestDistribution;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code bin/granary-server} that goes to the background, called without a locale, as by cron. */
@Tag("system")
class ServerLauncherTest {

    private static final int TIMEOUT_MS = 60_000;
    private static final Pattern HEAP_MAX = Pattern.compile("jvm_heap_max:(\\d+)");

    private interface Check {
        void of(Connection node) throws IOException;
    }

    private Path folder;
    private String javaOptions = "";

    @BeforeEach
    void layOut(@TempDir Path files) throws IOException {
        folder = files;
        TestDistribution.in(folder, Path.of("").toAbsolutePath().getParent());
    }

    private Process start(String... words) throws IOException {
        List<String> command = new ArrayList<>(List.of("--daemonize", "yes"));
        command.addAll(List.of(words));
        return launch(command);
    }

    /** The launcher gets no folder for temporary files, as on a machine that can only read its disk. */
    private Process launch(List<String> words) throws IOException {
        List<String> command = new ArrayList<>(words);
        command.addFirst(folder.resolve("bin/granary-server").toString());
        ProcessBuilder launcher = new ProcessBuilder(command).redirectErrorStream(true);
        launcher.environment().keySet().removeAll(List.of("LANG", "LC_ALL", "LC_CTYPE"));
        launcher.environment().put("JAVA25_HOME", System.getProperty("java.home"));
        launcher.environment().put("JAVA_OPTS", javaOptions);
        launcher.environment().put("TMPDIR", folder.resolve("missing").toString());
        return launcher.start();
    }

    @Test
    void whoStartsItIsToldWhatIsWrong() throws IOException, InterruptedException {
        Process refused = start("--nosuch", "1");
        assertThat(new String(refused.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                .contains("Bad directive or wrong number of arguments");
        assertThat(refused.waitFor()).isEqualTo(1);
    }

    /** Netty is first used when the rule is read. Without a log of the node, it would print debug messages. */
    @Test
    void nettyPrintsNothingWhileTheConfigurationIsRead() throws IOException {
        Path everything = Files.writeString(folder.resolve("logback.xml"), """
                <configuration>
                  <appender name="out" class="ch.qos.logback.core.ConsoleAppender">
                    <encoder><pattern>%logger %msg%n</pattern></encoder>
                  </appender>
                  <root level="DEBUG"><appender-ref ref="out"/></root>
                </configuration>
                """);
        javaOptions = "-Dlogback.configurationFile=" + everything;
        Process refused = start("--daemonize", "no", "--cluster-endpoint-rule", "10.0.0.0/8 ip", "--nosuch", "1");
        assertThat(new String(refused.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                .contains("Bad directive or wrong number of arguments").doesNotContain("io.netty");
    }

    /** The JVM refuses to start if this lower limit is above the upper one. */
    @Test
    void javaOptsMaySetALimitOfTheFreeHeap() throws IOException {
        javaOptions = "-XX:MinHeapFreeRatio=40";
        Process refused = start("--daemonize", "no", "--nosuch", "1");
        assertThat(new String(refused.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                .contains("Bad directive or wrong number of arguments");
    }

    @Test
    void itListensWhenTheLauncherReturnsAndHasReadItsInput() throws IOException, InterruptedException {
        int port = NodePorts.next();
        Path data = Files.createDirectory(folder.resolve("Bü"));
        Process launcher = start("--pidfile", "pid", "-");
        try (OutputStream input = launcher.getOutputStream()) {
            input.write(("port " + port + "\ndir \"" + data + "\"\nsave \"\"\n").getBytes(StandardCharsets.UTF_8));
        }
        assertThat(launcher.waitFor()).isZero();
        requireNode(port, data.resolve("pid"), _ -> { });
    }

    private static void requireNode(int port, Path pidFile, Check check) throws IOException {
        try (Connection node = Connection.open(Address.local(port), TIMEOUT_MS)) {
            assertThat(node.text("PING")).isEqualTo("PONG");
            check.of(node);
        } finally {
            long pid = Long.parseLong(Files.readString(pidFile).strip());
            ProcessHandle node = ProcessHandle.of(pid).orElseThrow();
            node.destroy();
            node.onExit().join();
        }
    }

    /** Each host may have a common file that the configurations of its nodes include. */
    @Test
    void directivesForTheLauncherMayComeFromIncludedFilesAndTheInput() throws IOException, InterruptedException {
        int port = NodePorts.next();
        Path pidFile = folder.resolve("pid");
        Path common = Files.createDirectory(folder.resolve("common files"));
        Files.writeString(common.resolve("1.conf"), "Daemonize \"YES\"\r\nsave \"\"");
        Files.writeString(common.resolve("2.conf"), "cluster-databases 300");
        Process launcher = launch(List.of("-"));
        try (OutputStream input = launcher.getOutputStream()) {
            input.write("port %d%ndir %s%npidfile %s%ncluster-enabled yes%ninclude \"%s/*.conf\"".formatted(port, folder, pidFile, common)
                    .getBytes(StandardCharsets.UTF_8));
        }
        assertThat(launcher.waitFor()).isZero();
        requireNode(port, pidFile, node -> {
            Matcher heap = HEAP_MAX.matcher(node.text("INFO", "jvm"));
            assertThat(heap.find()).isTrue();
            // 3 MB for each database
            assertThat(Long.parseLong(heap.group(1))).isGreaterThan(300 * 3_000_000L);
        });
    }
}
