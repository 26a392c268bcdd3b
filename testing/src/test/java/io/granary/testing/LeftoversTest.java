package io.granary.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** A JVM that runs many tests with clusters keeps nothing of them: no thread, no open file, no folder, no native memory. */
@EnabledOnOs(OS.LINUX)
@Tag("system")
class LeftoversTest {

    private static final Path OPEN_FILES = Path.of("/proc/self/fd");
    private static final Path STATUS = Path.of("/proc/self/status");

    /** Memory that the allocator of the C library keeps for its next use, and code that is compiled meanwhile. */
    private static final long RESIDENT_GROWTH_KB_MAX = 150_000;

    @Test
    void closedClustersLeaveNothing() throws IOException {
        clustersLeaveNothing(5);
    }

    @Test
    @Tag("soak")
    void aHundredClosedClustersLeaveNothing() throws IOException {
        clustersLeaveNothing(100);
    }

    private static void clustersLeaveNothing(int count) throws IOException {
        // the first ones load classes, whose files stay open, and start the threads that all of Netty shares
        run(2);
        List<String> threads = threads();
        long files = openFiles();
        long residentKb = residentKb();

        run(count);

        // another thread for the checks would count as left behind
        Awaitility.await().pollInSameThread().untilAsserted(() -> {
            assertThat(threads()).hasSizeLessThanOrEqualTo(threads.size());
            assertThat(openFiles()).isLessThanOrEqualTo(files);
        });
        assertThat(residentKb() - residentKb).isLessThan(RESIDENT_GROWTH_KB_MAX);
    }

    private static void run(int count) {
        for (int i = 0; i < count; i++) {
            Path folder;
            try (TestCluster cluster = TestCluster.start(3, 1)) {
                folder = cluster.cluster().directory();
                cluster.kill(cluster.primaryOf("key"));
                cluster.awaitOk();
            }
            assertThat(folder).doesNotExist();
        }
    }

    private static List<String> threads() {
        return Thread.getAllStackTraces().keySet().stream().map(Thread::getName).sorted().toList();
    }

    private static long openFiles() throws IOException {
        try (Stream<Path> files = Files.list(OPEN_FILES)) {
            return files.count();
        }
    }

    private static long residentKb() throws IOException {
        System.gc();
        String line = Files.readAllLines(STATUS).stream().filter(each -> each.startsWith("VmRSS:")).findFirst().orElseThrow();
        return Long.parseLong(line.replaceAll("[^0-9]", ""));
    }
}
