package io.granary.node.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.config.Configuration;
import io.granary.node.log.NodeLog;
import io.granary.persistence.disk.FileDisk;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Saves and slot moves take turns to read the data, so that neither has to wait long. */
class TurnsTest {

    @TempDir
    private Path folder;

    private Data data;
    private Persistence persistence;

    @BeforeEach
    void open() {
        String[] directives = {"--cluster-enabled", "yes", "--dir", folder.toString()};
        data = new Data(true, directives);
        persistence = new Persistence(data.services, new FileDisk(), NodeLog.silent(), Configuration.of(directives), () -> 0,
                () -> null);
    }

    @AfterEach
    void close() {
        persistence.close();
        data.close();
    }

    @Test
    void aSaveThatIsDueComesBeforeTheNextMoveAndThatBeforeTheNextSave() {
        Snapshots snapshots = persistence.snapshots();
        assertThat(snapshots.lend(() -> { })).isTrue();
        persistence.saves().schedule();
        persistence.saves().tick();
        assertThat(folder.resolve("dump.rdb")).doesNotExist();
        snapshots.handBack();
        assertThat(snapshots.lend(() -> { })).isFalse();

        persistence.saves().tick();
        await().until(() -> !snapshots.running());
        assertThat(folder.resolve("dump.rdb")).exists();
        persistence.saves().schedule();
        assertThat(snapshots.lend(() -> { })).isTrue();
        snapshots.handBack();
    }

    @Test
    void afterAFaultNothingIsSaved() {
        persistence.snapshots().halt();
        assertThat(persistence.saves().saveHere()).isFalse();
        assertThat(persistence.saves().begin()).isFalse();
        assertThat(folder.resolve("dump.rdb")).doesNotExist();
    }

    @Test
    void whatAKilledProcessHasLeftBehindGoesAtTheStart() throws Exception {
        long dead = new ProcessBuilder("true").start().onExit().get().pid();
        Path left = Files.createFile(folder.resolve("temp-" + dead + ".rdb"));
        Path another = Files.createFile(folder.resolve("temp-1.rdb"));
        Path own = Files.createFile(folder.resolve("temp-of-mine.rdb"));
        Path received = Files.createFile(folder.resolve("temp-sync-" + dead + ".rdb"));
        persistence.loading().removeLeftovers();
        assertThat(left).doesNotExist();
        assertThat(received).doesNotExist();
        assertThat(own).exists();
        assertThat(another).exists();
    }
}
