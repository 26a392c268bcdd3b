package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Old backups are removed by rule. */
@Tag("system")
class OldBackupsTest extends EmbeddedStories {

    @TempDir
    private Path backups;

    private Path backup(String name, String... options) {
        Path folder = backups.resolve(name);
        Run.expecting(0, Stream.concat(Stream.of("backup", cluster.node(0).address(), folder.toString()), Stream.of(options))
                .toArray(String[]::new));
        return folder;
    }

    private static void age(Path folder, int days) throws IOException {
        Files.setLastModifiedTime(folder.resolve("nodes.json"), FileTime.from(Instant.now().minus(Duration.ofDays(days))));
    }

    private Stream<String> left() throws IOException {
        try (Stream<Path> folders = Files.list(backups)) {
            return folders.map(folder -> folder.getFileName().toString()).toList().stream();
        }
    }

    @Test
    void onlyOldBackupsOfThisClusterAreRemoved() throws IOException {
        cluster = EmbeddedCluster.start(1, "--repl-diskless-sync-delay", "0");
        age(backup("old"), 8);
        age(backup("young"), 6);
        Path noted = backup("noted");
        age(noted, 8);
        Files.writeString(noted.resolve("note.txt"), "the day before the migration");
        Path other = backup("other-cluster");
        Files.writeString(other.resolve("nodes.json"), Files.readString(other.resolve("nodes.json")).replace(id(0), "f".repeat(40)));
        age(other, 8);
        Path formerHome = backup("former-home");
        String node = Files.readString(formerHome.resolve("nodes.json")).strip().replaceAll("^\\[|]$", "");
        Files.writeString(formerHome.resolve("nodes.json"),
                "[" + node + "," + node.replace(id(0), "e".repeat(40)) + "," + node.replace(id(0), "f".repeat(40)) + "]");
        age(formerHome, 8);
        Path incomplete = backup("incomplete");
        Files.delete(incomplete.resolve("nodes.json"));
        Files.createDirectory(backups.resolve("empty"));

        backup("new", "--keep", "7d");
        assertThat(left()).containsExactlyInAnyOrder(
                "young", "noted", "other-cluster", "former-home", "incomplete", "empty", "new");

        // a backup that fails removes nothing
        Run.expecting(1, "backup", cluster.node(0).address(), backups.resolve("new").toString(), "--keep", "1m");
        assertThat(left()).contains("young");
    }
}
