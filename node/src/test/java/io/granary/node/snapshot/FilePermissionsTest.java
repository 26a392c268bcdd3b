package io.granary.node.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.config.Configuration;
import io.granary.node.kit.TestNode;
import io.granary.node.log.NodeLog;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The permissions of the files of a node that runs in another program, whose umask it cannot choose. */
class FilePermissionsTest {

    private static final int OF_OTHERS = 7;
    private static final int SET_GROUP_ID = 1 << 10;

    private final Path folder;

    FilePermissionsTest(@TempDir Path folder) {
        this.folder = folder;
    }

    private static int mode(Path file) throws IOException {
        return (int) Files.getAttribute(file, "unix:mode");
    }

    private static Path openToAll(Path file) throws IOException {
        return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
    }

    private static List<Path> filesIn(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.skip(1).toList();
        }
    }

    private static void assertPrivate(Path file) throws IOException {
        assertThat(mode(file) & OF_OTHERS).as("the permissions of others on %s", file).isZero();
    }

    @Test
    void otherUsersHaveNoAccessToAnyFile() throws IOException {
        Path users = openToAll(Files.createFile(folder.resolve("users.acl")));
        try (TestNode node = TestNode.start("--dir", folder.toString(), "--cluster-enabled", "yes", "--aclfile", users.toString());
                Connection client = Connection.raw(node)) {
            assertThat(client.cli("ACL", "SAVE")).isEqualTo("OK");
            assertThat(client.cli("SAVE")).isEqualTo("OK");
        }
        NodeLog.open(Configuration.of("--logfile", folder.resolve("log").toString()), OutputStream.nullOutputStream()).warning("a key");
        assertThat(filesIn(folder)).contains(folder.resolve("dump.rdb"), folder.resolve("appendonlydir"), folder.resolve("log"))
                .allSatisfy(FilePermissionsTest::assertPrivate);
    }

    /** Kubernetes sets the bit for the group ID on the directories of a volume, so that new files belong to {@code fsGroup}. */
    @Test
    void theAppendOnlyFileOfAnEarlierReleaseBecomesPrivate() throws IOException {
        try (TestNode node = TestNode.start("--dir", folder.toString()); Connection client = Connection.raw(node)) {
            assertThat(client.cli("SET", "key", "value")).isEqualTo("OK");
        }
        Path directory = folder.resolve("appendonlydir");
        for (Path file : filesIn(directory)) {
            openToAll(file);
        }
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxrwxr-x"));
        int shared = mode(directory) | SET_GROUP_ID;
        Files.setAttribute(directory, "unix:mode", shared);
        try (TestNode node = TestNode.start("--dir", folder.toString()); Connection client = Connection.raw(node)) {
            assertThat(client.cli("GET", "key")).isEqualTo("\"value\"");
            assertThat(mode(directory)).isEqualTo(shared & ~OF_OTHERS);
        }
    }

    @Test
    void aRewrittenConfigurationBecomesPrivate() throws Exception {
        Path file = openToAll(Files.writeString(folder.resolve("granary.conf"), "timeout 1\n"));
        Configuration configuration = Configuration.of(file.toString());
        configuration.set(List.of("requirepass", "secret"), false);
        configuration.rewrite();
        assertThat(Files.getPosixFilePermissions(file)).isEqualTo(PosixFilePermissions.fromString("rw-r-----"));
    }
}
