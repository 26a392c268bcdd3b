package io.granary.node.aof;

import static io.granary.slots.kit.Timeouts.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import io.granary.node.config.Configuration;
import io.granary.node.kit.TestFaults;
import io.granary.node.log.NodeLog;
import io.granary.node.replication.ReplicationIds;
import io.granary.node.replication.ReplicationLog;
import io.granary.node.system.Clock;
import io.granary.persistence.aof.IncrementReader;
import io.granary.persistence.disk.FileDisk;
import io.granary.slots.command.Effects;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The append-only file on a disk that is slow, full or broken. */
@Timeout(30)
class LogWriterTest {

    private static final String ID = "1".repeat(40);

    @TempDir
    private Path folder;

    private final UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(true);
    private final ReplicationLog log = new ReplicationLog(() -> allocator, () -> 0, ReplicationIds.of(ID), false);
    private final Effects effects = new Effects();
    private final FaultyDisk disk = new FaultyDisk();
    private final Seen seen = new Seen();
    private LogWriter writer;

    private static final class Seen implements LogWriter.Listener {

        private final AtomicInteger lost = new AtomicInteger();
        private volatile boolean replaced;
        private volatile String failure;

        @Override
        public void progressed() {
            // the tests check the offsets instead
        }

        @Override
        public void failing(String reason) {
            failure = reason;
        }

        @Override
        public void lost(boolean byReplacement) {
            replaced = byReplacement;
            lost.incrementAndGet();
        }
    }

    @BeforeEach
    void begin() {
        log.activate(ID);
    }

    @AfterEach
    void noMemoryIsLeft() {
        writer.close();
        log.close();
        effects.close();
        assertThat(allocator.metric().usedDirectMemory()).isZero();
    }

    private Path file() {
        return folder.resolve("f.1.incr.aof");
    }

    private void start(String sync) throws IOException {
        Configuration configuration = Configuration.of("--appendfsync", sync);
        writer = new LogWriter(
                log, new AofSettings(configuration, () -> false), () -> Long.MAX_VALUE, () -> 0, Clock.SYSTEM, NodeLog.silent(), seen,
                TestFaults.threads());
        writer.start();
        writer.continueIn(new LogCopy(log, IncrementFile.create(disk.disk(), file()), log.reader(log.offset()), ID, -1, false));
        await().until(() -> writer.file() != null);
    }

    private long set(String key) {
        effects.request(0, 3).arg("SET").arg(key).arg("value");
        long offset = log.append(effects);
        effects.clear();
        log.wake();
        writer.wake();
        return offset;
    }

    private String content() throws IOException {
        StringBuilder text = new StringBuilder();
        try (var source = new FileDisk().open(file()); IncrementReader reader = new IncrementReader(source)) {
            while (reader.next()) {
                text.append(StandardCharsets.ISO_8859_1.decode(reader.requests()));
            }
            assertThat(reader.torn()).isNull();
            assertThat(reader.offset()).isEqualTo(log.offset());
        }
        return text.toString();
    }

    @Test
    void aGivenUpHistoryIsNotReadFurther() throws IOException {
        start("everysec");
        LogCopy copy = new LogCopy(
                log, IncrementFile.create(disk.disk(), folder.resolve("f.2.incr.aof")), log.reader(log.offset()), ID, -1, false);
        long end = set("k");
        log.giveUp("2".repeat(40));
        assertThat(assertTimeoutPreemptively(TIMEOUT, () -> copy.copy(end, 0))).isFalse();
        copy.close();
    }

    @Test
    void oneSyncServesAllWritesThatWait() throws IOException {
        disk.mayStart.drainPermits();
        start("always");
        long first = set("k0");
        await().until(() -> writer.file().writtenOffset() == first);
        for (int i = 1; i <= 100; i++) {
            set("k" + i);
        }
        assertThat(writer.file().syncedOffset()).isZero();
        disk.mayStart.release(2);
        await().until(() -> writer.file().syncedOffset() == log.offset());
        assertThat(disk.syncs).hasValue(2);
        disk.mayStart.release(100);
        assertThat(content()).contains("k100");
    }

    @Test
    void aSlowSyncDoesNotKeepTheLogFromTheFile() throws IOException {
        disk.mayStart.drainPermits();
        start("everysec");
        set("a");
        await().until(writer.syncs()::running);
        long offset = set("b");
        await().until(() -> writer.file().writtenOffset() == offset);
        assertThat(writer.file().syncedOffset()).isZero();
        disk.mayStart.release(100);
    }

    @Test
    @Tag("system")
    void clientsDoNotGetFurtherAheadOfASlowDisk() throws IOException {
        disk.mayStart.drainPermits();
        start("everysec");
        set("a");
        await().until(writer.syncs()::running);
        await().until(() -> {
            set("b");
            return writer.syncs().delays() == 1;
        });
        long written = writer.file().writtenOffset();
        assertThat(set("c")).isGreaterThan(written);
        assertThat(writer.file().writtenOffset()).isEqualTo(written);
        disk.mayStart.release(100);
        await().until(() -> writer.file().writtenOffset() == log.offset());
        assertThat(writer.syncs().delays()).isOne();
    }

    @Test
    @Tag("system")
    void whatAFullDiskDidNotTakeIsWrittenLater() throws IOException {
        start("always");
        long before = set("a");
        await().until(() -> writer.file().syncedOffset() == before);
        long bytes = writer.file().bytes();
        disk.bytesBefore = 10;
        disk.writeFailure = "No space left on device";
        set("b");
        await().until(() -> "No space left on device".equals(seen.failure));
        assertThat(writer.file().syncedOffset()).isEqualTo(before);
        assertThat(file()).hasSize(bytes);
        disk.writeFailure = null;
        await().until(() -> seen.failure == null && writer.file().syncedOffset() == log.offset());
        assertThat(content()).containsOnlyOnce("\r\nb\r\n");
        assertThat(seen.lost).hasValue(0);
    }

    /** Clients cannot write during the failure, so no change follows that could end it. */
    @Test
    @Tag("system")
    void aFailureEndsAlthoughOnlyTheFirstLinesWereMissing() throws IOException {
        disk.writeFailure = "No space left on device";
        start("everysec");
        await().until(() -> seen.failure != null);
        disk.writeFailure = null;
        await().until(() -> seen.failure == null);
        assertThat(file()).isNotEmptyFile();
    }

    /**
     * After a failed sync, the operating system may drop the data that it could not write. It would still report success for the next
     * sync.
     */
    @Test
    void afterAFailedSyncTheFileIsGivenUp() throws IOException {
        start("always");
        disk.syncFailure = "Input/output error";
        set("a");
        await().until(() -> seen.lost.get() == 1);
        disk.syncFailure = null;
        set("b");
        assertThat(seen.failure).isEqualTo("Input/output error");
        assertThat(seen.replaced).isFalse();
        assertThat(writer.file()).isNull();
        assertThat(disk.syncs).hasValue(1);
    }

    @Test
    void theLogGoesOnInTheNextFile() throws IOException {
        start("no");
        set("a");
        IncrementFile second = IncrementFile.create(new FileDisk(), folder.resolve("f.2.incr.aof"));
        writer.continueIn(new LogCopy(log, second, log.reader(log.offset()), ID, log.database(), true));
        long cut = log.offset();
        set("b");
        await().until(() -> writer.file() == second && second.writtenOffset() == log.offset());
        assertThat(second.syncedOffset()).isEqualTo(cut);
        assertThat(disk.syncs).as("the first file was complete before").hasValue(1);
        assertThat(writer.drain(TimeUnit.SECONDS.toNanos(10))).isTrue();
        assertThat(second.syncedOffset()).isEqualTo(log.offset());
    }

    /**
     * Breaks the first file while a rewrite runs. The manifest already names the second file, but changes are missing between the files.
     */
    private LogCopy breakTheFileBeforeTheNext() throws IOException {
        disk.mayStart.drainPermits();
        start("always");
        long lost = set("a");
        await().until(() -> writer.file().writtenOffset() == lost);
        IncrementFile second = IncrementFile.create(new FileDisk(), folder.resolve("f.2.incr.aof"));
        LogCopy next = new LogCopy(log, second, log.reader(log.offset()), ID, log.database(), true);
        writer.continueIn(next);
        set("b");
        disk.syncFailure = "Input/output error";
        disk.mayStart.release(100);
        await().until(() -> seen.lost.get() == 1);
        return next;
    }

    @Test
    void behindABrokenFileTheNextOneStaysEmptyIfItGetsNoBase() throws IOException {
        LogCopy next = breakTheFileBeforeTheNext();
        assertThat(writer.turning()).isTrue();
        writer.uncovered(next);
        await().until(() -> !writer.turning());
        assertThat(writer.file()).isNull();
        assertThat(folder.resolve("f.2.incr.aof")).isEmptyFile();
    }

    @Test
    void behindABrokenFileTheNextOneGoesOnAfterItsBase() throws IOException {
        LogCopy next = breakTheFileBeforeTheNext();
        assertThat(next.file().bytes()).isZero();
        writer.covered(next);
        await().until(() -> next.file().syncedOffset() == log.offset());
        assertThat(writer.file()).isSameAs(next.file());
    }

    @Test
    void theLogDoesNotKeepWhatABlockedDiskNeverTakes() throws IOException {
        disk.mayStart.drainPermits();
        start("always");
        long blocked = set("a");
        await().until(() -> writer.file().writtenOffset() == blocked);
        while (log.memoryBytes() < 1 << 20) {
            set("k");
        }
        assertThat(writer.abandon(1 << 21)).isFalse();
        assertThat(writer.abandon(1 << 19)).isTrue();
        assertThat(log.memoryBytes()).isLessThan(1 << 17);
        assertThat(writer.turning()).as("the disk is still blocked").isTrue();
        disk.mayStart.release(100);
        await().until(() -> !writer.turning() && seen.lost.get() == 1);
        assertThat(writer.file()).isNull();
    }

    @Test
    void aHistoryThatIsGivenUpEndsTheFile() throws IOException {
        start("no");
        set("a");
        log.giveUp("2".repeat(40));
        assertThat(writer.file()).as("the file has nothing to do with the new history").isNull();
        writer.wake();
        await().until(() -> seen.lost.get() == 1);
        assertThat(seen.replaced).isTrue();
    }
}
