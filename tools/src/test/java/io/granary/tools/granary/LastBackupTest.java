package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.granary.node.embedded.EmbeddedCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What {@code check} tells besides problems: the age of the last backup, and the hot keys. */
@Tag("system")
class LastBackupTest extends EmbeddedStories {

    @BeforeEach
    void start() {
        cluster = EmbeddedCluster.start(2, "--cluster-shared", "settings");
    }

    @Test
    void allNodesKnowWhenTheyWereBackedUp(@TempDir Path folder) throws IOException {
        String any = cluster.node(0).address();
        assertThat(Run.expecting(0, "check", any).out()).doesNotContain("backup");
        long before = System.currentTimeMillis() / 1000;

        Run.expecting(0, "backup", any, folder.resolve("first").toString());

        for (int node = 0; node < 2; node++) {
            assertThat(Long.parseLong(tell(node, "INFO", "persistence").replaceAll("(?s).*last_backup_time:(\\d+).*", "$1")))
                    .isBetween(before, System.currentTimeMillis() / 1000);
        }
        assertThat(Run.expecting(0, "check", any).out()).containsPattern("The last backup is \\d+s old");
        assertThat(Run.expecting(0, "check", any, "--json").json().get("backupAgeSeconds").asLong()).isBetween(0L, 60L);
        // a backup does not bring the note of an earlier one
        assertThat(Run.expecting(0, "backup", any, folder.resolve("second").toString()).out()).contains("0 shared settings");
    }

    @Test
    void anOldBackupIsToldOnceAndNotWithAnUndo(@TempDir Path folder) throws IOException {
        String any = cluster.node(0).address();
        Run.expecting(0, "call", any, "CONFIG", "SET", "last-backup", Long.toString(System.currentTimeMillis() / 1000 - 3 * 86_400));

        assertThat(Run.expecting(0, "check", any).out()).startsWith("All slots are served, but the last backup is 3 days old. Run ")
                .containsOnlyOnce("last backup");
        assertThat(Run.expecting(0, "undo", any).out()).startsWith("0 keys are back");

        Run.following(Run.expecting(0, "status", any).firstLine().replace("backup-$(date +%F)", folder.resolve("today").toString()));
        assertThat(Run.expecting(0, "status", any).out()).doesNotContain("backup");
    }

    @Test
    void theBusiestKeyOfTheWholeClusterIsFound() throws IOException {
        CompletableFuture<JsonNode> found = CompletableFuture.supplyAsync(() -> {
            try {
                return Run.expecting(0, "check", cluster.node(0).address(), "--hot-keys", "2", "--json").json();
            } catch (IOException e) {
                throw new AssertionError(e);
            }
        });
        // each node has one of the keys
        while (!found.isDone()) {
            tell(1, "SET", "a", "x".repeat(100_000));
            tell(0, "SET", "b", "x");
        }

        JsonNode keys = found.join().get("hotKeys");
        assertThat(keys.get(0).get("key").asText()).isEqualTo("a");
        assertThat(keys.get(0).get("node").asText()).isEqualTo(cluster.node(1).address());
        assertThat(keys.findValuesAsText("key")).contains("b");
        assertThat(tell(0, "HOTKEYS", "START", "METRICS", 1, "CPU")).as("the session of the tool has ended").isEqualTo("OK");
    }
}
