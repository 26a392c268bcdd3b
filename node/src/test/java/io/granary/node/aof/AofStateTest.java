package io.granary.node.aof;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.aof.AofState.Phase;
import io.granary.node.client.ReplyGate;
import io.granary.node.client.ReplyGate.Verdict;
import io.granary.node.client.WriteLease;
import io.granary.node.condition.NodeCondition;
import io.granary.node.kit.TestFaults;
import io.granary.node.log.NodeLog;
import io.granary.node.config.Configuration;
import io.granary.node.replication.ReplicationIds;
import io.granary.node.replication.ReplicationLog;
import io.granary.node.system.Clock;
import io.granary.persistence.disk.FileDisk;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The transitions between the phases of the append-only file, and what each phase promises. */
class AofStateTest {

    private static final String ID = "1".repeat(40);
    private static final byte[] WRITE = "*2\r\n$4\r\nINCR\r\n$1\r\na\r\n".getBytes(StandardCharsets.US_ASCII);

    @TempDir
    private Path folder;

    private final ReplicationLog log = new ReplicationLog(() -> UnpooledByteBufAllocator.DEFAULT, () -> 0, ReplicationIds.of(ID), false);
    private final WriteLease lease = new WriteLease(Clock.SYSTEM);
    private final ReplyGate gate = new ReplyGate(lease, () -> true);
    private final List<LogCopy> copies = new ArrayList<>();
    private AofState state;
    /** Writes nothing, because the test does not start it. */
    private LogWriter writer;

    private AofState state(String sync) {
        log.activate(ID);
        AofSettings settings = new AofSettings(Configuration.of("--appendonly", "no", "--appendfsync", sync), () -> false);
        state = new AofState(log, settings, new NodeCondition(), () -> gate);
        log.onDropped(state::dataReplaced);
        writer = new LogWriter(log, settings, state::end, () -> 0, Clock.SYSTEM, NodeLog.silent(), new LogWriter.Listener() {
            @Override
            public void progressed() {
                throw new IllegalStateException();
            }

            @Override
            public void failing(String reason) {
                throw new IllegalStateException(reason);
            }

            @Override
            public void lost(boolean replaced) {
                throw new IllegalStateException();
            }
        }, TestFaults.threads());
        state.writtenBy(writer);
        return state;
    }

    @AfterEach
    void close() throws IOException {
        writer.close();
        for (LogCopy copy : copies) {
            copy.close();
        }
        log.close();
    }

    private long write() {
        return log.append(WRITE);
    }

    /** A base file that shows the present moment. */
    private LogCopy base() throws IOException {
        Path path = folder.resolve(copies.size() + ".incr.aof");
        LogCopy copy = new LogCopy(log, IncrementFile.create(new FileDisk(), path), log.reader(log.offset()), ID, -1, false);
        copies.add(copy);
        return copy;
    }

    private boolean acknowledged(long offset) {
        return gate.verdict(lease.term(), offset) instanceof Verdict.Send;
    }

    @Test
    void beforeTheFirstBaseNothingIsOnDiskAndNoClientWaits() throws IOException {
        state("always").turnOn();
        assertThat(state.phase()).isEqualTo(Phase.FIRST_BASE);
        assertThat(state.awaitsFirstBase()).isTrue();
        assertThat(state.isOnDisk(0)).as("a write from before the log began has the offset 0").isFalse();
        assertThat(acknowledged(write())).isTrue();

        LogCopy base = base();
        long behind = write();
        assertThat(state.baseCompleted(base, writer)).isTrue();
        assertThat(state.phase()).isEqualTo(Phase.ON);
        assertThat(state.awaitsFirstBase()).isFalse();
        assertThat(state.isOnDisk(base.begin())).isTrue();
        assertThat(state.isOnDisk(behind)).isFalse();
        assertThat(acknowledged(base.begin())).isTrue();
        assertThat(acknowledged(behind)).isFalse();
    }

    @Test
    void aFileThatIsTurnedOnAgainInTimeHasNoGap() throws IOException {
        state("always").turnOn();
        state.baseCompleted(base(), writer);
        long inFile = write();
        state.turnOff();
        assertThat(state.phase()).isEqualTo(Phase.ENDING);
        assertThat(state.enabled()).isFalse();
        assertThat(state.end()).isEqualTo(inFile);
        long behind = write();
        assertThat(acknowledged(inFile)).as("it still has to be written").isFalse();
        assertThat(acknowledged(behind)).isTrue();

        state.turnOn();
        assertThat(state.phase()).isEqualTo(Phase.ON);
        assertThat(state.end()).isEqualTo(Long.MAX_VALUE);
        assertThat(acknowledged(behind)).isFalse();
        assertThat(state.ended(inFile)).as("the last changes are on disk, but the file goes on").isFalse();
    }

    @Test
    void theEndStaysUntilTheFileHasAnotherWriter() throws IOException {
        state("always").turnOn();
        state.baseCompleted(base(), writer);
        long inFile = write();
        state.turnOff();
        assertThat(state.ended(inFile)).isTrue();
        assertThat(state.end()).as("the writer has not stopped yet").isEqualTo(inFile);

        state.turnOn();
        state.writtenBy(writer);
        assertThat(state.end()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void aSecondEndCountsInsteadOfTheFirst() throws IOException {
        state("always").turnOn();
        state.baseCompleted(base(), writer);
        state.turnOff();
        long first = state.end();
        state.turnOn();
        write();
        state.turnOff();
        assertThat(state.ended(first)).isFalse();
        assertThat(state.ended(state.end())).isTrue();
        assertThat(state.phase()).isEqualTo(Phase.OFF);
        assertThat(acknowledged(write())).isTrue();
        assertThat(state.baseCompleted(base(), writer)).as("a rewrite that ends too late").isFalse();
    }

    /** A replica gets other data, and then becomes a primary. */
    @ParameterizedTest
    @CsvSource({"always, false", "everysec, true"})
    void afterTheDataWereReplacedTheFilesAreWorthlessAtOnce(String sync, boolean acknowledges) throws IOException {
        state(sync).turnOn();
        state.baseCompleted(base(), writer);
        write();
        log.follow(ReplicationIds.of("2".repeat(40)), 1);
        assertThat(state.phase()).isEqualTo(Phase.FIRST_BASE);
        assertThat(state.syncedOffset()).isZero();
        log.activate(ID);
        long next = write();
        assertThat(acknowledged(next)).isEqualTo(acknowledges);
        state.baseCompleted(base(), writer);
        assertThat(acknowledged(next)).isTrue();
    }

    /** The client would wait until the new log is as long as the old one, and all later clients behind it. */
    @Test
    void aWriteThatWaitsForTheFileIsRefusedWhenOtherDataReplaceIt() throws IOException {
        state("always").turnOn();
        state.baseCompleted(base(), writer);
        int term = lease.term();
        long waiting = write();
        assertThat(gate.verdict(term, waiting)).isInstanceOf(Verdict.Wait.class);
        log.follow(ReplicationIds.of("2".repeat(40)), 1);
        assertThat(gate.verdict(term, waiting)).isInstanceOfSatisfying(Verdict.Refuse.class,
                refusal -> assertThat(refusal.error()).isEqualTo(
                        "UNCONFIRMED The command has run, but its changes may be lost: this node has become a replica"));
    }

    /** The reply does not wait for a file, so it is sent as in Redis. */
    @Test
    void withoutAFileNoWriteIsRefusedWhenTheLogBeginsAnew() {
        state("always");
        int term = lease.term();
        long written = write();
        log.giveUp("2".repeat(40));
        assertThat(gate.verdict(term, written)).isInstanceOf(Verdict.Send.class);
    }

    /** The writer has given up the incremental file after a failed fsync. Clients would wait for ever for what nobody writes. */
    @Test
    void aBaseWithoutItsIncrementalFileIsNotEnough() throws IOException {
        state("always").turnOn();
        LogCopy broken = base();
        broken.close();
        assertThat(state.baseCompleted(broken, writer)).isFalse();
        assertThat(state.phase()).isEqualTo(Phase.FIRST_BASE);
        assertThat(state.baseCompleted(base(), writer)).isTrue();
    }
}
