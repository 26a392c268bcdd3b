package io.granary.node.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.changes.UnitLog;
import io.granary.node.client.LoopFixture.Peer;
import io.granary.slots.command.Effects;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Replies to writes, and to reads that show them, wait until the replication log is as safe as configured. */
class ReplyGateTest {

    private static final String FULL = "-UNCONFIRMED The command has run, but its changes may be lost:"
            + " Errors writing to the AOF file: No space left on device\r\n";

    /** Its replies fill the queue of withheld replies. */
    private static final String FILLING = "SETRANGE long 70000 x\r\nGET long\r\n";

    /** Whether the log tells where the last change ends. */
    private boolean recorded;

    private final UnitLog log = new UnitLog() {
        private long offset;

        @Override
        public long endOf(int slot) {
            return recorded ? offset : 0;
        }

        @Override
        public boolean active() {
            return true;
        }

        @Override
        public long append(Effects unit) {
            return ++offset;
        }

        @Override
        public void wake() {
            // no test uses this
        }
    };
    private final LoopFixture loop = new LoopFixture(List.of(), () -> null, _ -> log);
    private final ReplyGate gate = loop.gate;
    private final Peer first = loop.connect();
    private final Peer second = loop.connect();

    private void inFile(long offset) {
        gate.inFile(offset, Long.MAX_VALUE, true);
        loop.run();
    }

    @AfterEach
    void end() {
        loop.close();
    }

    @Test
    void aReplyWaitsForItsOwnWriteOnly() {
        inFile(0);
        assertThat(first.send("SET a 1\r\nGET a\r\n")).isEmpty();
        assertThat(second.send("SET b 2\r\n")).isEmpty();
        assertThat(loop.connect().send("GET a\r\n")).isEqualTo("$1\r\n1\r\n");
        inFile(1);
        assertThat(first.received()).isEqualTo("+OK\r\n$1\r\n1\r\n");
        assertThat(second.received()).isEmpty();
        inFile(2);
        assertThat(second.received()).isEqualTo("+OK\r\n");
    }

    @Test
    void aReadWaitsForTheFileOnlyIfItMayShowANewChange() {
        recorded = true;
        inFile(0);
        assertThat(first.send("SET a 1\r\n")).isEmpty();
        assertThat(second.send("GET a\r\n")).isEmpty();
        assertThat(loop.connect().send("PING\r\n")).isEqualTo("+PONG\r\n");
        Peer third = loop.connect();
        assertThat(third.send("MULTI\r\n")).isEqualTo("+OK\r\n");
        assertThat(third.send("DBSIZE\r\n")).startsWith("+QUEUED");
        assertThat(third.send("EXEC\r\n")).isEmpty();
        inFile(1);
        assertThat(first.received()).isEqualTo("+OK\r\n");
        assertThat(second.received()).isEqualTo("$1\r\n1\r\n");
        assertThat(third.received()).isEqualTo("*1\r\n:1\r\n");
        assertThat(loop.connect().send("GET a\r\n")).isEqualTo("$1\r\n1\r\n");
    }

    @Test
    void whileTheFileCannotBeWrittenReadsAreServed() {
        recorded = true;
        inFile(0);
        assertThat(first.send("SET a 1\r\n")).isEmpty();
        assertThat(second.send("GET a\r\n")).isEmpty();
        gate.inFile(0, Long.MAX_VALUE, false);
        loop.run();
        assertThat(second.received()).isEqualTo("$1\r\n1\r\n");
        assertThat(loop.connect().send("GET a\r\n")).isEqualTo("$1\r\n1\r\n");
        assertThat(first.received()).isEmpty();
    }

    /** While the file is being turned off, only the changes that still belong into it are waited for. */
    @Test
    void aWriteBehindTheEndOfTheFileDoesNotWait() {
        inFile(0);
        assertThat(first.send("SET a 1\r\n")).isEmpty();
        gate.inFile(0, 1, true);
        assertThat(second.send("SET a 2\r\n")).isEqualTo("+OK\r\n");
        loop.run();
        assertThat(first.received()).isEmpty();
        gate.inFile(1, 1, true);
        loop.run();
        assertThat(first.received()).isEqualTo("+OK\r\n");
    }

    /** So a client that sends many writes and never reads the replies loses none of them. */
    @Test
    void requestsBehindAReplyThatWaitsRunEvenIfTheClientIsGone() {
        inFile(0);
        assertThat(first.send("SET a 1\r\n" + FILLING)).isEmpty();
        assertThat(first.send("SET b 2\r\nSET c 3\r\n")).isEmpty();
        assertThat(second.send("EXISTS b\r\n")).isEqualTo(":0\r\n");
        first.channel().close();
        loop.run();
        assertThat(second.send("EXISTS b c\r\n")).isEqualTo(":2\r\n");
        assertThat(loop.registry.all()).hasSize(1);
    }

    @Test
    void aClientThatIsGoneDoesNotContinueAtAnotherNode() {
        inFile(0);
        List<ClientSession> moved = new ArrayList<>();
        first.session().relocation().mover(moved::add);
        first.send("SET a 1\r\n" + FILLING);
        first.send("SET b 2\r\n");
        EventLoop own = first.channel().eventLoop();
        // after the session has learned of the end, and before its requests go on
        first.channel().closeFuture().addListener(_ -> own.execute(() -> own.execute(first.session().relocation()::begin)));
        first.channel().close();
        loop.run();
        assertThat(moved).isEmpty();
        assertThat(loop.registry.all()).hasSize(1);
    }

    @Test
    void aWriteWithoutEffectDoesNotWait() {
        inFile(0);
        assertThat(first.send("DEL nothing\r\n")).isEqualTo(":0\r\n");
    }

    @Test
    void aReplyWaitsForTheFileAndForTheReplicas() {
        inFile(0);
        gate.atReplicas(0);
        assertThat(first.send("SET a 1\r\n")).isEmpty();
        inFile(1);
        assertThat(first.received()).isEmpty();
        gate.atReplicas(1);
        loop.run();
        assertThat(first.received()).isEqualTo("+OK\r\n");
    }

    @Test
    void aClientThatWaitedForAnElementWaitsForTheLogAsWell() {
        assertThat(first.send("BLPOP l 0\r\n")).isEmpty();
        inFile(0);
        assertThat(second.send("RPUSH l a\r\n")).isEmpty();
        loop.run();
        assertThat(first.received()).isEmpty();
        inFile(10);
        assertThat(first.received()).isEqualTo("*2\r\n$1\r\nl\r\n$1\r\na\r\n");
        assertThat(second.received()).isEqualTo(":1\r\n");
    }

    /** To stop reading and to begin again would take two system calls for each write. */
    @Test
    void theNodeReadsFromAClientWhoseReplyWaitsUntilTooMuchWaits() {
        inFile(0);
        first.send("SET a 1\r\n" + FILLING);
        assertThat(first.channel().config().isAutoRead()).isTrue();
        first.send("SET a 1\r\n".repeat(10_000));
        assertThat(first.channel().config().isAutoRead()).isFalse();
        inFile(Long.MAX_VALUE);
        assertThat(first.received()).startsWith("+OK\r\n:").endsWith("\r\n" + "+OK\r\n".repeat(10_000));
        assertThat(first.channel().config().isAutoRead()).isTrue();
    }

    @Test
    void whatCannotBecomeSafeIsNotAcknowledged() {
        inFile(0);
        assertThat(first.send("SET a 1\r\nINCR a\r\n")).isEmpty();
        gate.fileFailure("No space left on device");
        loop.run();
        assertThat(first.received()).isEqualTo(FULL.repeat(2));
        assertThat(second.send("SET b 1\r\n") + second.received()).isEqualTo(FULL);
        assertThat(second.send("GET a\r\n")).isEqualTo("$1\r\n2\r\n");
        gate.fileFailure(null);
        inFile(3);
        assertThat(second.send("DEL nothing\r\n")).isEqualTo(":0\r\n");
    }

    @Test
    void theLeaseIsNeededAsWell() {
        inFile(0);
        assertThat(first.send("SET a 1\r\n")).isEmpty();
        loop.lease.until(loop.nanos() - 1);
        inFile(1);
        assertThat(first.received()).isEmpty();
        loop.lease.until(Long.MAX_VALUE / 2 + loop.nanos() / 2);
        assertThat(first.received()).isEqualTo("+OK\r\n");

        assertThat(first.send("SET a 2\r\n")).isEmpty();
        loop.lease.lost();
        assertThat(first.received()).startsWith("-UNCONFIRMED The command has run");
    }

    /** Clients repeat a write by themselves after NOREPLICAS. */
    @Test
    void aWriteThatReplicasDoNotConfirmGetsAnErrorThatNoClientRepeats() {
        gate.atReplicas(0);
        assertThat(first.send("RPUSH jobs 1\r\n")).isEmpty();
        gate.lacksReplicas(true);
        loop.run();
        assertThat(first.received()).isEqualTo("-UNCONFIRMED The command has run, but its changes may be lost: too few replicas have"
                + " confirmed the changes in time\r\n");
        assertThat(first.send("LLEN jobs\r\n")).isEqualTo(":1\r\n");
    }

    @Test
    void aClientThatLeavesIsForgotten() {
        inFile(0);
        assertThat(first.send("SET a 1\r\n")).isEmpty();
        first.channel().close();
        inFile(1);
        assertThat(first.received()).isEmpty();
        assertThat(second.send("SET a 2\r\n")).isEmpty();
        inFile(2);
        assertThat(second.received()).isEqualTo("+OK\r\n");
    }
}
