package io.granary.node.aof;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** When an incremental file needs an fsync, and what an fsync covers. */
class IncrementFileTest {

    private static final byte[] WRITE = "*2\r\n$4\r\nINCR\r\n$1\r\na\r\n".getBytes(StandardCharsets.US_ASCII);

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

    /** Otherwise WAITAOF would confirm a write that a loss of power takes back. */
    @Test
    void aSyncDoesNotCoverWhatIsWrittenWhileItRuns(@TempDir Path folder) throws IOException {
        FaultyDisk disk = new FaultyDisk();
        IncrementFile file = fileWithAWrite(disk, folder);
        disk.mayStart.drainPermits();
        try (ExecutorService thread = Executors.newSingleThreadExecutor()) {
            var _ = thread.submit(() -> {
                file.sync();
                return null;
            });
            await().until(disk.mayStart::hasQueuedThreads);
            write(file);
            disk.mayStart.release(2);
        }
        assertThat(file.syncedOffset()).isEqualTo(WRITE.length);

        file.sync();
        file.close();

        assertThat(file.syncedOffset()).isEqualTo(2L * WRITE.length);
        assertThat(disk.syncs).hasValue(2);
    }

    /** The operating system may have dropped the bytes, and would report success for the next fsync. */
    @Test
    void noSyncSucceedsAfterOneHasFailed(@TempDir Path folder) throws IOException {
        FaultyDisk disk = new FaultyDisk();
        IncrementFile file = fileWithAWrite(disk, folder);
        disk.syncFailure = "Input/output error";
        assertThatIOException().isThrownBy(file::sync);
        disk.syncFailure = null;

        assertThatIOException().isThrownBy(file::sync);
        assertThatIOException().isThrownBy(() -> write(file));
        assertThat(file.syncedOffset()).isZero();
        file.close();
    }

    private static IncrementFile fileWithAWrite(FaultyDisk disk, Path folder) throws IOException {
        IncrementFile file = IncrementFile.create(disk.disk(), folder.resolve("f.1.incr.aof"));
        file.expect(0);
        file.begin("1".repeat(40), 0);
        write(file);
        return file;
    }

    private static void write(IncrementFile file) throws IOException {
        file.log(List.of(ByteBuffer.wrap(WRITE)), file.writtenOffset() + WRITE.length, 0);
    }
}
