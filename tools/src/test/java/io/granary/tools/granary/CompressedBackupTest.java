package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.slots.kit.Connection;
import io.granary.slots.transcript.SampleValues;
import io.granary.tools.backup.Backup;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The subcommands on a cluster with {@code rdbcompression zstd}. */
@Tag("system")
class CompressedBackupTest extends EmbeddedStories {

    @TempDir
    private Path folder;

    private String start() throws IOException {
        cluster = EmbeddedCluster.start(1, "--rdbcompression", "zstd", "--enable-debug-command", "yes");
        return cluster.node(0).address();
    }

    private static Path onlyRdb(Path backup) throws IOException {
        try (Stream<Path> files = Files.list(backup)) {
            return files.filter(file -> file.toString().endsWith(".rdb")).findFirst().orElseThrow();
        }
    }

    @Test
    void aBackupOfAllTypesIsCompressedCheckedAndRestored() throws IOException {
        String any = start();
        Path backup = folder.resolve("backup");
        try (Connection node = Connection.to(cluster.node(0).port())) {
            SampleValues.fill(node, "");
            SampleValues.fillTypesOfRedis8(node, "");
            SampleValues.fillSketches(node, "");
            Map<String, String> expected = SampleValues.digests(node);
            Run.expecting(0, "backup", any, backup.toString());
            Path file = onlyRdb(backup);
            assertThat(Run.expecting(0, "check-rdb", file.toString()).out()).contains("compressed with zstd");
            node.ask("FLUSHALL");
            Run.expecting(0, "restore", any, backup.toString());
            assertThat(SampleValues.digests(node)).isEqualTo(expected);

            Path excerpt = Files.createDirectory(folder.resolve("excerpt"));
            new Backup(excerpt).excerpt(new Backup(backup), entry -> entry.key().text(99).startsWith("stream:"));
            assertThat(onlyRdb(excerpt)).content(StandardCharsets.ISO_8859_1).startsWith("VCS");
            node.ask("FLUSHALL");
            Run.expecting(0, "restore", any, excerpt.toString());
            expected.keySet().removeIf(key -> !key.startsWith("stream:"));
            assertThat(SampleValues.digests(node)).isEqualTo(expected).isNotEmpty();

            byte[] content = Files.readAllBytes(file);
            Files.write(file, Arrays.copyOf(content, content.length - 1));
            assertThat(Run.expecting(1, "check-rdb", file.toString()).out()).contains("the compressed data is truncated");
            assertThat(Run.expecting(1, "restore", any, backup.toString(), "--replace").err()).contains("the compressed data is truncated");
        }
    }
}
