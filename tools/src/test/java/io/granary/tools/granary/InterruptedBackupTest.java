package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.tools.client.Address;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A backup that the user ends with Ctrl-C. */
@Tag("system")
class InterruptedBackupTest extends EmbeddedStories {

    private static final int KEYS = 500;
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @Test
    void saysHowToContinueAndTheSameCommandDoes(@TempDir Path folder) throws IOException, InterruptedException {
        cluster = EmbeddedCluster.start(1);
        String any = cluster.node(0).address();
        Keys.write(Address.parse(any), KEYS);
        tell(0, "CONFIG", "SET", "rdb-key-save-delay", "100000");
        Path log = folder.resolve("log");
        String backup = folder.resolve("backup").toString();
        Process process = CliProcess.start(log, "backup", any, backup);
        try {
            await().atMost(PATIENCE).until(() -> Files.readString(log).contains("/s"));
            process.destroy();   // SIGTERM ends the process as SIGINT does
            assertThat(process.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
        } finally {
            process.destroyForcibly();
        }
        assertThat(Files.readString(log)).containsPattern("\\(\\d+ %\\), .*/s").contains("interrupted; the same command takes the backup anew");

        tell(0, "CONFIG", "SET", "rdb-key-save-delay", "0");
        Run.expecting(0, "backup", any, backup);
        Run.expecting(0, "call", any, "FLUSHALL");
        assertThat(Run.expecting(0, "restore", any, backup).out()).contains("Restored " + KEYS + " keys");
    }

    @Test
    void aContinuousBackupForAProgramPrintsOneDocumentAndItsNewsAsErrors(@TempDir Path folder) throws IOException, InterruptedException {
        cluster = EmbeddedCluster.start(1);
        String backup = folder.resolve("backup").toString();
        Path out = folder.resolve("out");
        Path news = folder.resolve("news");
        Process process = new ProcessBuilder(CliProcess.command("backup", cluster.node(0).address(), backup, "--continuous", "--json"))
                .redirectOutput(out.toFile()).redirectError(news.toFile()).start();
        try {
            await().atMost(PATIENCE).until(() -> Files.readString(news).contains("every second can be restored"));
            process.destroy();
            assertThat(process.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
        } finally {
            process.destroyForcibly();
        }
        ObjectMapper json = new ObjectMapper().enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
        assertThat(json.readTree(Files.readString(out)).get("folder").asText()).isEqualTo(backup);
    }
}
