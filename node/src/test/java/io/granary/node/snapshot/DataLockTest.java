package io.granary.node.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.node.kit.TestNode;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.disk.FileDisk;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Servers in one directory neither load nor overwrite each other's data. */
class DataLockTest {

    @TempDir
    private Path folder;

    private TestNode start(String... directives) {
        return TestNode.start(
                Stream.concat(Stream.of("--dir", folder.toString(), "--appendonly", "no"), Stream.of(directives)).toArray(String[]::new));
    }

    private static String ask(TestNode node, String command) {
        try (Connection client = node.connect()) {
            return client.cli(command.split(" "));
        }
    }

    @Test
    void theRdbFileBelongsToOneServer() {
        try (TestNode first = start()) {
            assertThatThrownBy(() -> start().close()).hasMessageContainingAll("dump.rdb is in use by another server", "'dbfilename'");
            ask(first, "SET k first");
            ask(first, "SAVE");
            assertThatThrownBy(() -> start("--save", "").close()).hasMessageContaining("dump.rdb is in use");
        }
        try (TestNode next = start()) {
            assertThat(ask(next, "GET k")).contains("first");
        }
    }

    @Test
    void theAppendOnlyFileBelongsToOneServer() {
        try (TestNode first = start("--appendonly", "yes", "--save", "")) {
            ask(first, "SET k first");
            assertThatThrownBy(() -> start("--appendonly", "yes", "--dbfilename", "other.rdb").close())
                    .hasMessageContainingAll("appendonlydir is in use by another server", "'appenddirname'");
            try (TestNode cache = start("--appendonly", "no", "--save", "")) {
                assertThat(ask(cache, "GET k")).contains("nil");
            }
        }
        try (TestNode other = start("--appendonly", "no", "--dbfilename", "other.rdb")) {
            assertThat(ask(other, "GET k")).contains("nil");
        }
    }

    @Test
    void aServerDoesNotTakeTheAppendOnlyFileOfAnEarlierReleaseBesideIt() throws IOException {
        String[] ofOwner = {"--appendonly", "yes", "--appendfsync", "always", "--dbfilename", "b.rdb"};
        try (TestNode owner = start(ofOwner)) {
            ask(owner, "SET k owner");
        }
        Files.delete(folder.resolve("appendonlydir.order"));
        try (TestNode other = start("--appendonly", "no"); TestNode owner = start(ofOwner)) {
            assertThat(ask(other, "GET k")).contains("nil");
            assertThat(ask(owner, "GET k")).contains("owner");
        }
    }

    @Test
    void aServerWithoutFilesDoesNotKeepTheAppendOnlyFileLocked() {
        start("--appendonly", "yes", "--save", "").close();
        try (TestNode _ = start("--appendonly", "no", "--save", ""); TestNode owner = start("--appendonly", "yes", "--save", "")) {
            assertThat(ask(owner, "SET k 1")).contains("OK");
        }
    }

    @Test
    void serversWithTheirOwnFileNamesShareADirectory() {
        for (String count : new String[] {"1", "2"}) {
            try (TestNode one = start("--appendonly", "yes", "--appendfilename", "1.aof", "--dbfilename", "1.rdb");
                    TestNode two = start("--appendonly", "yes", "--appendfilename", "2.aof", "--dbfilename", "2.rdb")) {
                for (TestNode node : new TestNode[] {one, two}) {
                    assertThat(ask(node, "SAVE")).contains("OK");
                    assertThat(ask(node, "INCR k")).endsWith(count);
                    assertThat(node.log()).doesNotContain(".kept-");
                }
            }
        }
    }

    @Test
    void serversWithoutFilesShareADirectoryUntilOneSaves() {
        try (TestNode one = start("--save", ""); TestNode two = start("--save", "")) {
            assertThat(folder).isEmptyDirectory();
            assertThat(ask(one, "SAVE")).contains("OK");
            assertThat(ask(two, "SAVE")).contains("ERR");
            assertThat(two.log()).contains("dump.rdb is in use");
        }
    }

    @Test
    void theLockFollowsTheDirectives() {
        try (TestNode one = start("--enable-protected-configs", "yes"); TestNode _ = start("--dbfilename", "two.rdb")) {
            assertThat(ask(one, "CONFIG SET dbfilename two.rdb")).contains("two.rdb is in use");
            assertThat(ask(one, "CONFIG SET dbfilename one.rdb")).contains("OK");
            assertThatThrownBy(() -> start("--dbfilename", "one.rdb").close()).hasMessageContaining("one.rdb is in use");
            start().close();
        }
    }

    @Test
    void aReadOnlyDirectoryIsLoadedWithoutALock() {
        try (TestNode writer = start()) {
            ask(writer, "SET k saved");
            ask(writer, "SAVE");
        }
        Disk readOnly = (Disk) Proxy.newProxyInstance(Disk.class.getClassLoader(), new Class<?>[] {Disk.class}, (_, method, arguments) -> {
            if (Set.of("tryLock", "write", "create", "append", "delete", "move").contains(method.getName())) {
                throw new AccessDeniedException(arguments[0].toString());
            }
            try {
                return method.invoke(new FileDisk(), arguments);
            } catch (InvocationTargetException failure) {
                throw failure.getCause();
            }
        });
        try (TestNode reader = TestNode.startWith(readOnly, "--dir", folder.toString(), "--save", "")) {
            assertThat(ask(reader, "GET k")).contains("saved");
        }
    }
}
