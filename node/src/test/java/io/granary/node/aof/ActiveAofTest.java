package io.granary.node.aof;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.client.ReplyGate;
import io.granary.node.client.ReplyGate.Verdict;
import io.granary.node.client.WriteLease;
import io.granary.node.condition.NodeCondition;
import io.granary.node.config.Configuration;
import io.granary.node.kit.TestFaults;
import io.granary.node.log.NodeLog;
import io.granary.node.replication.ReplicationIds;
import io.granary.node.replication.ReplicationLog;
import io.granary.node.system.Clock;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The replies to writes while the disk fails, with {@code appendfsync always}. */
@Timeout(30)
class ActiveAofTest {

    private static final String ID = "1".repeat(40);
    private static final byte[] WRITE = "*2\r\n$4\r\nINCR\r\n$1\r\na\r\n".getBytes(StandardCharsets.US_ASCII);

    @TempDir
    private Path folder;

    private final FaultyDisk disk = new FaultyDisk();
    private final ReplicationLog log = new ReplicationLog(() -> UnpooledByteBufAllocator.DEFAULT, () -> 0, ReplicationIds.of(ID), false);
    private final ReplyGate gate = new ReplyGate(new WriteLease(Clock.SYSTEM), () -> true);
    private final NodeCondition condition = new NodeCondition();
    private AofState state;
    private ActiveAof aof;

    @BeforeEach
    void turnOn() {
        AofSettings settings = new AofSettings(
                Configuration.of("--dir", folder.toString(), "--appendonly", "yes", "--appendfsync", "always"), () -> false);
        log.activate(ID);
        state = new AofState(log, settings, condition, () -> gate);
        log.onDropped(state::dataReplaced);
        // the test checks the replies instead of the events, and creates the next base file itself
        aof = new ActiveAof(
                new AofFolders(disk.disk(), settings, NodeLog.silent()).current(), state, log, settings, condition, gate, () -> ID,
                Clock.SYSTEM, NodeLog.silent(), () -> { }, () -> { }, TestFaults.threads());
    }

    @AfterEach
    void turnOff() {
        aof.close();
        log.close();
    }

    private LogCopy continueIn(String name) throws IOException {
        return aof.continueIn(IncrementFile.create(disk.disk(), folder.resolve(name)), null, false);
    }

    private long write() {
        log.append(WRITE);
        aof.writer().hurry();
        return log.offset();
    }

    private Verdict verdict(long offset) {
        return gate.verdict(0, offset);
    }

    @Test
    void afterAFailedSyncWritesAreRefusedUntilANewBaseIsWhole() throws IOException {
        assertThat(aof.completed(continueIn("first"), 0)).isTrue();
        long before = write();
        await().until(() -> verdict(before) instanceof Verdict.Send);

        disk.syncFailure = "Input/output error";
        long failed = write();
        await().until(() -> state.phase() == AofState.Phase.FIRST_BASE);
        assertThat(verdict(failed)).isInstanceOf(Verdict.Refuse.class);

        disk.syncFailure = null;
        LogCopy next = continueIn("second");
        long behind = write();
        await().until(() -> aof.writer().file() != null && aof.writer().file().syncedOffset() >= behind);
        assertThat(verdict(behind)).as("no manifest names the second file yet").isInstanceOf(Verdict.Refuse.class);

        assertThat(aof.completed(next, 0)).isTrue();
        await().until(() -> verdict(behind) instanceof Verdict.Send);
        assertThat(state.failure()).isEmpty();
    }

    /** After a crash, the old base file would be loaded, and then changes of other data. The node would not start. */
    @Test
    void changesOfReplacedDataAreNotWrittenBehindTheOldBase() throws IOException {
        assertThat(aof.completed(continueIn("first"), 0)).isTrue();
        AofRewrite rewrite = new AofRewrite(aof, state, disk.disk(), NodeLog.silent(), "rdb", new AofRewrite.Progress() {
            @Override
            public void begun() {
                // the test knows it
            }

            @Override
            public void succeeded(long bytes) {
                throw new IllegalStateException();
            }

            @Override
            public void failed(Throwable reason) {
                assertThat(reason).hasMessageContaining("the data were replaced meanwhile");
            }

            @Override
            public void over(AofFolder of) {
                throw new IllegalStateException();
            }
        });
        rewrite.begin();
        log.follow(ReplicationIds.of("2".repeat(40)), 1000);
        assertThat(rewrite.cut()).isNull();
        assertThatThrownBy(() -> rewrite.written(0)).satisfies(rewrite::failed);
        assertThat(state.phase()).isEqualTo(AofState.Phase.FIRST_BASE);
    }
}
