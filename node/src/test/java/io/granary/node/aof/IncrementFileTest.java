package io.granary.node.aof;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** When an incremental file needs an fsync. */
class IncrementFileTest {

    /** Otherwise a loss of power could tear a file that has a successor. */
    @Test
    void theFirstLinesAreSyncedOnceAlthoughTheyDoNotChangeTheOffset(@TempDir Path folder) throws IOException {
        FaultyDisk disk = new FaultyDisk();
        IncrementFile file = IncrementFile.create(disk.disk(), folder.resolve("f.1.incr.aof"));
        file.expect(100);
        file.begin("1".repeat(40), 0);
        file.sync();
        file.sync();
        file.close();
        assertThat(disk.syncs).hasValue(1);
    }
}
