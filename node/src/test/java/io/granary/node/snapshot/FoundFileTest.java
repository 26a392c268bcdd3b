package io.granary.node.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.config.Configuration;
import io.granary.node.log.NodeLog;
import io.granary.persistence.RdbOrigin.ReplicationPoint;
import io.granary.persistence.disk.FileDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How a starting node judges the RDB file that it finds. */
class FoundFileTest {

    private static final ReplicationPoint POINT = new ReplicationPoint("0123456789".repeat(4), 1234, 0);
    private static final Loading.FileFacts WHOLE = new Loading.FileFacts(true, false, POINT.offset(), POINT.id());
    private static final Loading.FileFacts OLD = new Loading.FileFacts(false, false, POINT.offset(), POINT.id());

    @TempDir
    private Path folder;

    private Data data;
    private ReplicationPoint point = POINT;
    private Persistence persistence;

    @BeforeEach
    void open() {
        String[] directives = {"--cluster-enabled", "yes", "--dir", folder.toString()};
        data = new Data(true, directives);
        persistence = new Persistence(data.services, new FileDisk(), NodeLog.silent(), Configuration.of(directives), () -> 0,
                () -> point);
    }

    @AfterEach
    void close() {
        persistence.close();
        data.close();
    }

    private Loading.FileFacts found() {
        return persistence.loading().inspect();
    }

    @Test
    void withoutAFileNothingIsLeft() {
        assertThat(found()).isEqualTo(Loading.FileFacts.NONE);
    }

    @Test
    void whatWasSavedAtTheEndIsWholeUntilTheNodeServesAgain() throws Exception {
        assertThat(persistence.saves().saveAtTheEnd()).isTrue();
        assertThat(found()).isEqualTo(WHOLE);
        persistence.loading().start(false, () -> false);
        assertThat(found()).isEqualTo(OLD);
    }

    @Test
    void anEarlierSaveMayBeOld() {
        assertThat(persistence.saves().saveHere()).isTrue();
        assertThat(found()).isEqualTo(OLD);
    }

    @Test
    void theMarkDoesNotVouchForAnotherFile() throws IOException {
        persistence.saves().saveAtTheEnd();
        Path file = folder.resolve("dump.rdb");
        byte[] bytes = Files.readAllBytes(file);
        Files.write(file, new byte[1], StandardOpenOption.APPEND);
        assertThat(found()).isEqualTo(OLD);
        Files.write(file, bytes);
        assertThat(found()).isEqualTo(WHOLE);
    }

    @Test
    void aFileWithoutAHistoryIsWholeOnlyBehindAnOrderlyEnd() {
        point = null;
        persistence.saves().saveHere();
        assertThat(found()).isEqualTo(Loading.FileFacts.NONE);
        persistence.saves().saveAtTheEnd();
        assertThat(found()).isEqualTo(new Loading.FileFacts(true, false, 0, null));
    }

    @Test
    void aFileThatAFullSyncHasReplacedClaimsLittleUntilItIsSavedAgain() throws IOException {
        persistence.saves().saveAtTheEnd();
        persistence.loading().mark(true);
        assertThat(persistence.loading().isObsolete()).isTrue();
        assertThat(found()).isEqualTo(new Loading.FileFacts(false, true, ObsoleteFiles.CLAIM, POINT.id()));
        persistence.loading().mark(false);
        assertThat(found()).isEqualTo(WHOLE);
        persistence.loading().mark(true);
        point = new ReplicationPoint(POINT.id(), POINT.offset() + 1, 0);
        persistence.saves().saveHere();
        assertThat(found()).isEqualTo(new Loading.FileFacts(false, false, POINT.offset() + 1, POINT.id()));
    }
}
