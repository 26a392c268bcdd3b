package io.granary.node.aof;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.config.BadValueException;
import io.granary.node.config.Configuration;
import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Nodes without an {@code appendonly} line. No node saves at its end, as in a crash. */
class DefaultPersistenceTest {

    private static final String[] CLUSTER_MODE = {"--cluster-enabled", "yes", "--cluster-require-full-coverage", "no"};

    @TempDir
    private Path folder;

    private TestNode start(String... directives) {
        return TestNode.start(Stream.concat(Stream.of("--dir", folder.toString()), Stream.of(directives)).toArray(String[]::new));
    }

    private void run(List<String> commands, String... directives) {
        try (TestNode node = start(directives); Connection client = node.connect()) {
            commands.forEach(command -> assertThat(client.cli(command.split(" "))).doesNotContain("error"));
        }
    }

    private String loaded(String key, String... directives) {
        try (TestNode node = start(directives); Connection client = node.connect()) {
            return await().until(() -> client.cli("GET", key), reply -> !reply.contains("CLUSTERDOWN The cluster is down"));
        }
    }

    @Test
    void anAcknowledgedWriteIsInTheAppendOnlyFile() {
        run(List.of("SET k 1"));
        assertThat(loaded("k")).isEqualTo("\"1\"");
    }

    @Test
    void withoutSavePointsThereAreNoFiles() {
        run(List.of("SET k 1"), "--save", "");
        assertThat(folder).isEmptyDirectory();
    }

    @Test
    void aStaleAppendOnlyFileDoesNotHideTheSnapshot() {
        run(List.of("SET k stale"), "--appendonly", "yes");
        run(List.of("SET k new", "SAVE"), "--appendonly", "no");
        run(List.of("APPEND k est"));
        assertThat(loaded("k")).isEqualTo("\"newest\"");
    }

    @Test
    void aServerDoesNotLoadTheFileOfOneWithAnotherDbfilename() {
        run(List.of("SET k 1"), "--dbfilename", "a.rdb");

        assertThatThrownBy(() -> loaded("k", "--dbfilename", "b.rdb")).hasMessageContaining("belongs to a server with 'dbfilename a.rdb'");
        assertThat(loaded("k", "--dbfilename", "b.rdb", "--appenddirname", "b")).isEqualTo("(nil)");
        assertThat(loaded("k", "--dbfilename", "renamed.rdb", "--appendonly", "yes")).isEqualTo("\"1\"");
    }

    @Test
    void aSingleServerEntersClusterModeWithItsSnapshot() {
        run(List.of("MSET foo 1 bar 2"));
        assertThatThrownBy(() -> loaded("bar", CLUSTER_MODE)).hasMessageContaining("SHUTDOWN SAVE");

        run(List.of("SAVE"));
        assertThat(loaded("bar", CLUSTER_MODE)).isEqualTo("\"2\"");
        assertThat(loaded("foo", CLUSTER_MODE)).isEqualTo("\"1\"");
    }

    @Test
    void aServerThatHasNoWritesEntersClusterMode() {
        run(List.of("PING"));
        assertThat(loaded("k", CLUSTER_MODE)).contains("Hash slot not served");
    }

    @ParameterizedTest
    @CsvSource({"'save 60 1', save, '', yes", "'save \"\"', save, 60 1, no", "'save \"\"', appendonly, yes, yes", "'', appendonly, no, no"})
    void aRewrittenConfigurationKeepsThePresentValue(String line, String name, String value, String appendOnly)
            throws IOException, BadValueException {
        String file = Files.writeString(folder.resolve("granary.conf"), line + "\n").toString();
        Configuration running = Configuration.of(file);
        running.set(List.of(name, value), true);
        running.rewrite();

        assertThat(List.of(running.rawValue("appendonly"), Configuration.of(file).rawValue("appendonly"))).containsOnly(appendOnly);
    }
}
