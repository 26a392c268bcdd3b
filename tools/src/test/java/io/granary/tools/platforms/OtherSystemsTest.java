package io.granary.tools.platforms;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.granary.node.embedded.NodePorts;
import io.granary.node.kit.OneRequest;
import io.granary.slots.tier.Programs;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.cluster.TestLauncher;
import io.granary.tools.docs.TestDistribution;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.StandardSocketOptions;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The launchers on a Linux that has one rule or setting of another system. */
@Tag("system")
class OtherSystemsTest {

    private static final String JAVA = System.getProperty("java.home");

    private final Path cli = TestDistribution.built().resolve("bin/granary");
    private final Path server = cli.resolveSibling("granary-server");
    private final Map<String, String> environment = new HashMap<>(Map.of("JAVA25_HOME", JAVA, "JAVA_OPTS", TestLauncher.SHORT_LIFE));

    @TempDir
    private Path folder;
    private Process node;

    @AfterEach
    void stop() {
        if (node != null) {
            node.destroyForcibly().onExit().join();
        }
    }

    /** On macOS, a socket can bind 127.0.0.1 beside a listener on all addresses, and then gets its clients. */
    @Test
    void upOnAMacLeavesThePortOfAnotherServerAndTheSessionOfItsCaller() throws IOException {
        int taken = NodePorts.next(3) + 1;
        Path source = Files.writeString(folder.resolve("bind.c"), """
                #include <sys/socket.h>
                #include <sys/syscall.h>
                #include <unistd.h>

                int bind(int descriptor, const struct sockaddr *address, socklen_t length) {
                    setsockopt(descriptor, SOL_SOCKET, SO_REUSEPORT, &(int) {1}, sizeof(int));
                    return syscall(SYS_bind, descriptor, address, length);
                }
                """);
        run(Programs.find("gcc"), "-shared", "-fPIC", "-o", folder.resolve("bind.so"), source);
        environment.put("LD_PRELOAD", folder.resolve("bind.so").toString());
        try (ServerSocket other = new ServerSocket()) {
            other.setOption(StandardSocketOptions.SO_REUSEPORT, true).bind(new InetSocketAddress("127.0.0.1", taken));
            run(cli, "up", "--nodes", 1, "--port", taken + 1, "--data", folder);
            String pid = InfoText.parse(OneRequest.ask(taken + 1, "INFO", "server")).text("process_id");
            assertAll(
                    () -> assertThat(OneRequest.cli(taken + 1, "CONFIG", "GET", "standalone-port")).contains(Integer.toString(taken - 1)),
                    () -> assertThat(Files.readString(Path.of("/proc", pid, "stat")).split(" ", -1)[5]).as("the session").isEqualTo(pid));
        } finally {
            run(cli, "down", "--data", folder);
        }
    }

    @Test
    void aNodeWithoutProcSavesItsUsers() throws IOException {
        // Java finds its libraries through /proc/self/exe
        environment.put("LD_LIBRARY_PATH", JAVA + "/lib");
        int port = start(List.of(Programs.find("unshare"), "--mount", "sh", "-c", "mount -t tmpfs none /proc && exec \"$0\" \"$@\""),
                "--cluster-enabled", "yes", "--cluster-shared", "users");
        assertThat(OneRequest.ask(port, "ACL", "SETUSER", "reader", "on")).isEqualTo("OK");
        assertThat(OneRequest.cli(port, "PROBLEMS") + log()).doesNotContain("Mount point");
    }

    @Test
    void aNodeWithALimitOfReservedMemoryKeepsItForItself() throws IOException {
        start(List.of(Programs.find("prlimit"), "--data=" + (6L << 30)), "--rehearsal", "yes");
        await().until(() -> log().contains("The JIT warm-up has"));
        assertThat(log()).contains("The JIT warm-up has ended early: the system limits reserved memory");
    }

    @Test
    void theProgramsAndMavenStartAlthoughTheEnvironmentNamesACollector() throws IOException {
        environment.putAll(Map.of("JAVA_TOOL_OPTIONS", "-XX:+UseG1GC -Dother=kept", "JDK_JAVA_OPTIONS", "'-XX:+UseZGC'",
                "_JAVA_OPTIONS", "-XX:+UseParallelGC", "MAVEN_OPTS", "-XX:+UseG1GC"));
        assertThat(run(cli, "--version")).contains("-Dother=kept");
        assertThat(run(server, "--version")).contains("-Dother=kept");
        assertThat(run("../mvnw", "-version")).contains("Apache Maven").doesNotContain("fetching");
    }

    @Test
    void gitForWindowsKeepsTheLineEnds() throws IOException {
        assertThat(run(Programs.find("git"), "-c", "core.autocrlf=true", "cat-file", "--filters", "HEAD:bin/granary"))
                .startsWith("#!/bin/sh\n");
    }

    /** Starts a node through another program. Returns its port. */
    private int start(List<Object> through, String... directives) throws IOException {
        int port = NodePorts.next();
        List<Object> words = new ArrayList<>(through);
        words.addAll(List.of(server, "--bind", "127.0.0.1", "--port", port, "--dir", folder));
        words.addAll(List.of(directives));
        node = program(words.toArray()).redirectOutput(folder.resolve("log").toFile()).start();
        await().until(() -> !node.isAlive() || log().contains("Ready to accept"));
        assertThat(node.isAlive()).as(log()).isTrue();
        return port;
    }

    private String log() throws IOException {
        return Files.readString(folder.resolve("log"));
    }

    private String run(Object... words) throws IOException {
        Process process = program(words).start();
        String printed = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.onExit().join().exitValue()).as(printed).isZero();
        return printed;
    }

    private ProcessBuilder program(Object... words) {
        ProcessBuilder builder = new ProcessBuilder(Stream.of(words).map(Object::toString).toList()).redirectErrorStream(true);
        builder.environment().putAll(environment);
        return builder;
    }
}
