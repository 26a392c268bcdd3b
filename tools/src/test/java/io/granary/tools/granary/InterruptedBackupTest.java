package io.granary.tools.granary;

import static io.granary.slots.kit.Timeouts.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.tools.client.Address;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Backups as real processes, which the user ends with Ctrl-C. */
@Tag("system")
class InterruptedBackupTest extends EmbeddedStories {

    private static final int KEYS = 500;

    @TempDir
    private Path folder;

    @Test
    void leavesWhatTheNextCommandNeeds() throws IOException, InterruptedException {
        cluster = EmbeddedCluster.start(1);
        String any = cluster.node(0).address();
        Keys.write(Address.parse(any), KEYS);
        String once = folder.resolve("once").toString();
        String continuous = folder.resolve("continuous").toString();

        tell(0, "CONFIG", "SET", "rdb-key-save-delay", "100000");
        Run run = interruptedAfter("/s", "backup", any, once);
        assertThat(run.out() + run.err()).containsPattern("\\(\\d+ %\\), .*/s")
                .contains("interrupted; the same command takes the backup again");
        tell(0, "CONFIG", "SET", "rdb-key-save-delay", "0");
        Run.expecting(0, "backup", any, once);

        run = interruptedAfter("every second can be restored", "backup", any, continuous, "--continuous", "--json");
        ObjectMapper json = new ObjectMapper().enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
        assertThat(json.readTree(run.out()).get("folder").asText()).isEqualTo(continuous);

        Run.expecting(0, "call", any, "FLUSHALL");
        assertThat(Run.expecting(0, "restore", any, once).out()).contains("Restored " + KEYS + " keys");
    }

    @Test
    void aPartOfACompressedBackupIsNotRestored() throws IOException, InterruptedException {
        cluster = EmbeddedCluster.start(1, "--rdbcompression", "zstd");
        String any = cluster.node(0).address();
        Keys.write(Address.parse(any), KEYS);
        String backup = folder.resolve("backup").toString();

        tell(0, "CONFIG", "SET", "rdb-key-save-delay", "100000");
        interruptedAfter("/s", "backup", any, backup);
        assertThat(Run.of("restore", any, backup, "--replace").code()).isNotZero();
        tell(0, "CONFIG", "SET", "rdb-key-save-delay", "0");
        Run.expecting(0, "backup", any, backup);

        Run.expecting(0, "call", any, "FLUSHALL");
        assertThat(Run.expecting(0, "restore", any, backup).out()).contains("Restored " + KEYS + " keys");
    }

    /** Ends the process as soon as it has printed a text. */
    private Run interruptedAfter(String text, String... arguments) throws IOException, InterruptedException {
        Path out = folder.resolve("out");
        Path err = folder.resolve("err");
        Process process = new ProcessBuilder(CliProcess.command(arguments)).redirectOutput(out.toFile())
                .redirectError(err.toFile()).start();
        try {
            await().until(() -> (Files.readString(out) + Files.readString(err)).contains(text));
            process.destroy();   // SIGTERM ends the process as SIGINT does
            assertThat(process.waitFor(TIMEOUT)).isTrue();
        } finally {
            process.destroyForcibly();
        }
        return new Run(process.exitValue(), Files.readString(out), Files.readString(err));
    }
}
