package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.NodePorts;
import io.granary.resp.Frame;
import io.granary.slots.transcript.Connection;
import io.granary.tools.docs.TestDistribution;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * The rule of {@code setup.md} for the size of a container holds for a real process. The test needs no cgroup: it compares the rule with
 * the highest resident memory, which also includes the files that the process has mapped.
 */
@Tag("system")
@Timeout(120)
@EnabledOnOs(OS.LINUX)
class SizeOfContainerTest {

    private static final int MAXMEMORY_MB = 100;
    private static final int CONTAINER_MB = MAXMEMORY_MB * 5 / 2 + 128;
    private static final int PIPELINE_BYTES = 100_000;

    private int keys;

    /** Writes new keys with as many bytes as the cache holds. */
    private void write(Connection client, int valueBytes) {
        String value = "v".repeat(valueBytes);
        for (long written = 0; written < (long) MAXMEMORY_MB << 20; written += PIPELINE_BYTES) {
            List<List<byte[]>> pipeline = IntStream.range(0, PIPELINE_BYTES / valueBytes)
                    .mapToObj(_ -> Stream.of("SET", "key:" + keys++, value).map(word -> word.getBytes(StandardCharsets.US_ASCII)).toList())
                    .toList();
            assertThat(client.askAll(pipeline)).noneMatch(Frame::isError);
        }
    }

    private static long highestMb(Process node) throws IOException {
        return Files.readAllLines(Path.of("/proc/" + node.pid() + "/status")).stream().filter(line -> line.startsWith("VmHWM:"))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) >> 10).sum();
    }

    @Test
    void aCacheWhoseValuesGrowAndThatIsFlushedStaysInItsContainer(@TempDir Path folder) throws IOException {
        int port = NodePorts.next();
        ProcessBuilder launcher = new ProcessBuilder(
                TestDistribution.built() + "/bin/granary-server", "--bind", "127.0.0.1", "--port", Integer.toString(port),
                "--dir", folder.toString(), "--save", "", "--maxmemory", MAXMEMORY_MB + "mb", "--maxmemory-policy", "allkeys-lru");
        launcher.environment().put("JAVA25_HOME", System.getProperty("java.home"));
        // as the launcher chooses it in such a container
        launcher.environment().put("GRANARY_HEAP", CONTAINER_MB / 4 + "m");
        Process node = launcher.redirectErrorStream(true).redirectOutput(folder.resolve("log").toFile()).start();
        try {
            await().atMost(Duration.ofMinutes(1)).until(() -> Files.readString(folder.resolve("log")).contains("Ready to accept"));
            try (Connection client = Connection.to(port)) {
                for (int flushes = 0; flushes < 2; flushes++) {
                    IntStream.of(400, 1_600, 7_000).forEach(valueBytes -> write(client, valueBytes));
                    client.ask("FLUSHALL");
                }
            }
            assertThat(highestMb(node)).isBetween(2L * MAXMEMORY_MB, (long) CONTAINER_MB);
        } finally {
            node.destroyForcibly().onExit().join();
        }
    }
}
