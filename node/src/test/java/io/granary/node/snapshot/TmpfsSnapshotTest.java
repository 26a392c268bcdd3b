package io.granary.node.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.TestNode;
import io.granary.node.process.MemoryMeter;
import io.granary.slots.kit.Connection;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.io.TempDirFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A cgroup pays for the files of a tmpfs. */
@Tag("system")
class TmpfsSnapshotTest {

    private static final long MB = 1 << 20;

    static final class InTmpfs implements TempDirFactory {
        @Override
        public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext extension) throws IOException {
            return Files.createTempDirectory(Path.of("/dev/shm"), "granary");
        }
    }

    /** It has 24 MB left for files. */
    private record Cgroup(File directory) implements MemoryMeter {
        @Override
        public long limitBytes() {
            return 512 * MB;
        }

        @Override
        public long usedBytes(long limitBytes) {
            return 488 * MB + bytesOf(directory);
        }

        @Override
        public void release(long worthwhileBytes) {
            // the process has no garbage
        }

        private static long bytesOf(File file) {
            File[] children = file.listFiles();
            return children == null ? file.length() : Stream.of(children).mapToLong(Cgroup::bytesOf).sum();
        }
    }

    @ParameterizedTest
    @CsvSource({"BGSAVE, rdb_last_bgsave_status", "BGREWRITEAOF, aof_last_bgrewrite_status"})
    void aSnapshotThatDoesNotFitFailsAndFreesItsFile(String command, String status, @TempDir(factory = InTmpfs.class) Path directory) {
        Cgroup cgroup = new Cgroup(directory.toFile());
        try (TestNode node = TestNode.startMeasured(cgroup, "--dir", directory.toString(), "--rdbcompression", "no", "--save", "");
                Connection client = node.connect()) {
            assertThat(client.cli("DEBUG", "POPULATE", "3000", "key", "10000")).isEqualTo("OK");
            client.ask(command);
            await().until(() -> client.ask("INFO", "persistence").text().contains(status + ":err"));
            await().until(() -> node.log().contains("its file takes memory") && Cgroup.bytesOf(directory.toFile()) < MB);
            assertThat(client.cli("SET", "small", "1")).isEqualTo("OK");
        }
    }
}
