package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.problem.Reported;
import io.granary.node.simulation.Folders;
import io.granary.node.simulation.Simulated;
import io.granary.node.trial.JvmNode;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** An operator puts a backup into the folder of a primary, whose replica has later data. */
@Tag("system")
class ReplacedFileTest {

    private static final String RDB = "dump.rdb";
    private static final String AOF = "appendonlydir";

    @TempDir
    private Path backup;
    private DurableCluster cluster;
    private JvmNode first;
    private JvmNode second;

    /** Only the backup has the key afterwards. */
    private void start(String... directives) throws IOException {
        cluster = new DurableCluster(1000, directives);
        first = cluster.p1;
        second = cluster.newReplica("R1", first);
        cluster.awaitCountedReplicas();
        assertThat(first.accepts("SET", "{b}", "restored")).isTrue();
        cluster.await("P1 saves", () -> first.accepts("SAVE"));
        Folders.copy(first.folder(), backup);
        assertThat(first.ask("DEL", "{b}")).isEqualTo("1");
        assertThat(first.accepts("SAVE")).isTrue();
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Simulated
    void aSnapshotIsKeptAlsoAfterACrash() throws IOException {
        start("--appendonly", "no", "--save", "3600 1");
        second.terminate();
        first.kill();

        restoreInVain(RDB, "shard");
        followTheAdvice(RDB, second, first);
    }

    @Simulated
    void anAppendOnlyFolderIsKept() throws IOException {
        start();
        second.terminate();
        first.terminate();

        restoreInVain(AOF, "shard");
        followTheAdvice(AOF, second, first);
    }

    @Simulated
    void aSnapshotBesideAnAppendOnlyFileIsKept() throws IOException {
        start();
        second.terminate();
        first.terminate();

        restoreInVain(RDB, "append-only file");
        followTheAdvice(RDB, first, second);
    }

    @Simulated
    void theReportEndsWithTheCopy() throws IOException {
        start();
        first.terminate();
        restoreInVain(RDB, "append-only file");

        Files.delete(copyOf(RDB));

        cluster.await("P1 has no problem", () -> unused(first).isEmpty());
    }

    private void restoreInVain(String name, String winner) throws IOException {
        delete(first, name);
        Files.move(backup.resolve(name), first.folder().resolve(name));
        startAll();

        assertThat(first.ask("DBSIZE")).isEqualTo("0");
        assertThat(unused(first)).containsExactly(
                "has found a replaced " + name + ", but uses the data of its " + winner + "; a copy is kept as " + copyOf(name));
        assertThat(unused(second)).isEmpty();
    }

    private void followTheAdvice(String name, JvmNode primary, JvmNode replica) throws IOException {
        for (JvmNode node : List.of(replica, primary)) {
            node.terminate();
            delete(node, RDB);
            delete(node, AOF);
        }
        Files.move(copyOf(name), primary.folder().resolve(name));
        startAll();

        assertThat(primary.ask("GET", "{b}")).isEqualTo("restored");
        cluster.awaitEqualReplicas();
        assertThat(unused(primary)).isEmpty();
        assertThat(unused(replica)).isEmpty();
    }

    private void startAll() {
        cluster.startAllBut(List.of());
        cluster.awaitCountedReplicas();
    }

    private static void delete(JvmNode node, String name) {
        Folders.delete(node.folder().resolve(name));
    }

    private Path copyOf(String name) throws IOException {
        try (Stream<Path> files = Files.list(first.folder())) {
            return files.filter(file -> file.getFileName().toString().startsWith(name + ".kept-")).findFirst().orElseThrow();
        }
    }

    private static List<String> unused(JvmNode node) {
        try (Connection client = Connection.to(node.port())) {
            return Reported.in(client.ask("PROBLEMS")).stream().filter(each -> each.code().equals("file-unused")).map(Reported::cause)
                    .toList();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
