package io.granary.node.replication.replicas;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.config.Configuration;
import io.granary.node.kit.GenerousWaits;
import io.granary.node.replication.LogReader;
import io.granary.node.replication.ReplicationIds;
import io.granary.node.replication.ReplicationLog;
import io.granary.node.spool.TestSpools;
import io.granary.node.system.Clock;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@ExtendWith(GenerousWaits.class)
@EnabledOnOs(OS.LINUX)
class LogSenderTest {

    private static final String GETACK = TestReplica.request("REPLCONF", "GETACK", "*");

    private final ReplicationLog log = new ReplicationLog(
            () -> UnpooledByteBufAllocator.DEFAULT, () -> 0, ReplicationIds.of("1".repeat(40)), false);
    private final StreamRequests requests = new StreamRequests(log, this::wake);
    private final Acknowledgements acknowledgements = new Acknowledgements(
            () -> new ReplicaProgress[0], log::offset, requests, this::wake, Clock.SYSTEM);
    private GatheringConnection connection;
    private LogSender sender;

    @BeforeEach
    void begin() throws Exception {
        log.activate("2".repeat(40));
        connection = new GatheringConnection();
        sender = new LogSender(
                acknowledgements, new SyncCounts(), connection.sender(), connection.gathering(), _ -> { });
        connection.run(() -> {
            LogReader reader = log.reader(0);
            ReplicaSettings settings = new ReplicaSettings(Configuration.of(), () -> 0);
            sender.place(reader, TestSpools.withoutDisk().open(new UnsentLog(reader, settings, () -> true, () -> false, sender::sendSoon)));
            sender.start();
        });
    }

    @AfterEach
    void end() throws Exception {
        if (connection != null) {
            connection.run(sender::close);
            connection.close();
        }
        log.close();
    }

    private void wake() {
        sender.wake(false);
    }

    private void append(String text) throws Exception {
        log.append(text.getBytes(StandardCharsets.US_ASCII));
        sender.wake(false);
        connection.settle();
    }

    @Test
    void changesAreGatheredUntilTheReplicasAreAskedForAnAnswer() throws Exception {
        append("a");
        assertThat(connection.gathers()).isFalse();
        append("b");
        assertThat(connection.gathers()).isTrue();
        acknowledgements.ask();
        connection.settle();
        assertThat(connection.gathers()).isFalse();
        assertThat(connection.received(2 + GETACK.length())).isEqualTo("ab" + GETACK);
    }

    @Test
    void aCalmEventLoopSendsEachWriteBeforeItDoesAnythingElse() throws Exception {
        connection.run(() -> {
            for (int i = 0; i < 3; i++) {
                connection.turnCalmly();
                log.append("a".getBytes(StandardCharsets.US_ASCII));
                sender.wake(true);
                assertThat(sender.behind()).isZero();
            }
        });
        assertThat(connection.gathers()).isFalse();
        assertThat(connection.received(3)).isEqualTo("aaa");
    }

    @ParameterizedTest
    @ValueSource(ints = {LogSender.PROMPT_BYTES, LogSender.PROMPT_BYTES_MAX})
    void aBusyEventLoopSendsManyNewBytesAtOnce(int length) throws Exception {
        assertThat(sentAtOnceOf(length)).isGreaterThanOrEqualTo(LogSender.PROMPT_BYTES);
    }

    @ParameterizedTest
    @ValueSource(ints = {LogSender.PROMPT_BYTES - 1, LogSender.PROMPT_BYTES_MAX + 1})
    void aBusyEventLoopLeavesFewBytesAndALongBacklogToATask(int length) throws Exception {
        assertThat(sentAtOnceOf(length)).isZero();
    }

    /** Two clients write in one turn of the event loop. */
    private long sentAtOnceOf(int length) throws Exception {
        List<String> writes = List.of("a", "b".repeat(length - 1));
        AtomicLong sent = new AtomicLong();
        connection.run(() -> {
            for (String write : writes) {
                log.append(write.getBytes(StandardCharsets.US_ASCII));
                sender.wake(true);
            }
            sent.set(length - sender.behind());
        });
        assertThat(connection.received(length)).isEqualTo(String.join("", writes));
        return sent.get();
    }
}
