package io.granary.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import io.granary.node.config.Configuration;
import io.granary.node.embedded.NodePorts;
import io.granary.node.log.NodeLog;
import io.granary.node.process.Shutdown;
import io.granary.node.process.StartFailure;
import io.granary.slots.transcript.Connection;
import io.netty.channel.uring.IoUring;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A replica warms up on a scratch node, which no other program can use, and which leaves no trace. */
@EnabledOnOs(OS.LINUX)
final class WarmUpTest {

    private static final Duration DEADLINE = Duration.ofMinutes(2);
    private static final int ROUNDS = 3;
    private static final String LISTENING = "0A";

    @TempDir
    private Path folder;

    private final List<Node> nodes = new ArrayList<>();

    @AfterEach
    void stop() {
        nodes.forEach(Node::stop);
    }

    /** The load ends with an exception if the node answers a command with an error. */
    @ParameterizedTest
    @ValueSource(strings = {"auto", "nio"})
    void aScratchNodeOfAClusterAnswersTheLoadAndHasOnePortWithAPassword(String transport) throws Exception {
        Set<Integer> before = ports();
        AtomicInteger asked = new AtomicInteger();
        ScratchLoad.play(Configuration.of("--cluster-enabled", "yes", "--io-transport", transport, "--dir", folder.toString()), () -> {
            if (asked.incrementAndGet() == ROUNDS) {
                assertThat(portsBeside(before)).singleElement().satisfies(port -> assertThatIOException()
                        .isThrownBy(() -> new ScratchClient(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), "").close())
                        .withMessageStartingWith("WRONGPASS"));
            }
            return asked.get() <= ROUNDS;
        });
        assertThat(asked).hasValue(ROUNDS + 1);
        assertThat(portsBeside(before)).isEmpty();
        assertThat(folder).isEmptyDirectory();
    }

    /** Many containers forbid io_uring. */
    @Test
    @Tag("system")
    void aScratchNodeUsesIoUringIfTheRealNodeDoes() throws Exception {
        IoUring.ensureAvailability();
        String ring = "anon_inode:[io_uring]";
        int before = Collections.frequency(openFiles(), ring);
        AtomicInteger asked = new AtomicInteger();
        ScratchLoad.play(Configuration.of("--io-transport", "io_uring"), () -> {
            assertThat(Collections.frequency(openFiles(), ring)).isGreaterThan(before);
            return asked.incrementAndGet() <= ROUNDS;
        });
        assertThat(asked).hasValue(ROUNDS + 1);
    }

    @Test
    void aReplicaWarmsUpWithoutATraceUntilItIsPromoted() throws Exception {
        int primaryPort = NodePorts.next();
        int port = NodePorts.next();
        start(primaryPort, "0", new ByteArrayOutputStream());
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        Node replica = start(port, "1", log);
        Set<Integer> before = ports();
        try (Connection client = Connection.to(port)) {
            client.ask("REPLICAOF", "127.0.0.1", Integer.toString(primaryPort));
            await().atMost(DEADLINE).until(() -> replica.replication().state().connected());
            await().atMost(DEADLINE).until(() -> !portsBeside(before).isEmpty());
            client.ask("REPLICAOF", "NO", "ONE");
            await().atMost(DEADLINE).until(() -> !runs("warm-up"));

            assertThat(portsBeside(before)).isEmpty();
            assertThat(client.ask("INFO", "everything").text())
                    .contains("total_connections_received:1\r\n", "sync_full:0\r\n").doesNotContain("cmdstat_auth", "cmdstat_set", "db0:");
            assertThat(log.toString(StandardCharsets.UTF_8)).contains("Warming up")
                    .doesNotContain("asks for synchronization", "warm-up has failed");
        }
    }

    private Node start(int port, String delay, ByteArrayOutputStream log) throws IOException, StartFailure {
        Path own = Files.createDirectory(folder.resolve(Integer.toString(port)));
        Configuration configuration = Configuration.of(
                "--bind", "127.0.0.1", "--port", Integer.toString(port), "--dir", own.toString(), "--save", "", "--io-threads", "1",
                "--repl-diskless-sync-delay", "0", "--replica-warmup-delay", delay);
        Node node = Main.node(configuration, NodeLog.open(configuration, log), new Shutdown());
        nodes.add(node);
        node.start();
        return node;
    }

    private static boolean runs(String thread) {
        return Thread.getAllStackTraces().keySet().stream().anyMatch(each -> each.getName().equals(thread));
    }

    private static List<Integer> portsBeside(Set<Integer> known) {
        return ports().stream().filter(port -> !known.contains(port)).toList();
    }

    private static List<String> openFiles() {
        List<String> open = new ArrayList<>();
        try (Stream<Path> files = Files.list(Path.of("/proc/self/fd"))) {
            for (Path file : files.toList()) {
                try {
                    open.add(Files.readSymbolicLink(file).toString());
                } catch (NoSuchFileException _) {
                    // closed meanwhile
                }
            }
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
        return open;
    }

    /** The TCP ports on which this process listens. */
    private static Set<Integer> ports() {
        List<String> open = openFiles();
        List<String> sockets = new ArrayList<>();
        try {
            for (Path table : List.of(Path.of("/proc/self/net/tcp"), Path.of("/proc/self/net/tcp6"))) {
                sockets.addAll(Files.exists(table) ? Files.readAllLines(table) : List.of());
            }
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
        return sockets.stream().map(line -> line.strip().split(" +", -1))
                .filter(fields -> fields[3].equals(LISTENING) && open.contains("socket:[" + fields[9] + "]"))
                .map(fields -> Integer.parseInt(fields[1].substring(fields[1].indexOf(':') + 1), 16)).collect(Collectors.toSet());
    }
}
