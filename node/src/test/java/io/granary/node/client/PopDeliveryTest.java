package io.granary.node.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.client.LoopFixture.Peer;
import io.granary.node.config.BadValueException;
import io.granary.node.replication.ReplicationIds;
import io.granary.node.replication.ReplicationLog;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The order in which the reply to a pop and its removal leave the node. The test plays the replicas, the file and the worker's socket. */
class PopDeliveryTest {

    private static final String JOB = "$3\r\njob\r\n";

    private final ReplicationLog log = new ReplicationLog(
            () -> UnpooledByteBufAllocator.DEFAULT, () -> 1 << 20, ReplicationIds.of("a".repeat(40)), false);
    private final LoopFixture loop = new LoopFixture(List.of(), () -> null, _ -> log);
    private final Peer worker = loop.connect();
    /** How much of the log had left the node when the first job was sent. */
    private long replicatedAtReply = -1;
    private long storedAtReply = -1;
    private boolean socketFull;

    @BeforeEach
    void start() throws BadValueException {
        worker.channel().freezeTime();
        log.confirmed(true);
        log.activate("b".repeat(40));
        loop.lease.unlimited();
        loop.connect().send("RPUSH list job job\r\nZADD sorted 1 job\r\n");
        configure("at-least-once", true);
        worker.channel().pipeline().addFirst(new ChannelOutboundHandlerAdapter() {
            @Override
            public void write(ChannelHandlerContext context, Object bytes, ChannelPromise promise) {
                if (storedAtReply < 0 && ((ByteBuf) bytes).toString(StandardCharsets.US_ASCII).contains(JOB)) {
                    replicatedAtReply = log.forReplicas().end();
                    storedAtReply = log.forFiles().end();
                }
                context.write(bytes, promise);
            }

            @Override
            public void flush(ChannelHandlerContext context) {
                if (!socketFull) {
                    context.flush();
                }
            }
        });
    }

    private void configure(String delivery, boolean quorum) throws BadValueException {
        loop.configuration.set(List.of("pop-delivery", delivery), true);
        loop.condition.linearizable(quorum);
        confirm();
    }

    /** The replicas and the file take what they may. */
    private void confirm() {
        loop.gate.atReplicas(loop.condition.linearizable() ? log.forReplicas().end() : Long.MAX_VALUE);
        loop.gate.inFile(log.forFiles().end(), Long.MAX_VALUE, true);
        loop.run();
    }

    @AfterEach
    void end() {
        try (log; loop) {
            assertThat(List.of(log.forReplicas().end(), log.forFiles().end())).as("no hold remains").containsOnly(log.offset());
        }
    }

    private String send(String requests) {
        return worker.send(requests.replace(";", "\r\n") + "\r\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "LPOP list", "RPOP list 2", "LMPOP 1 list LEFT", "BLPOP list 0", "BRPOP list 0", "BLMPOP 0 1 list LEFT", "ZPOPMIN sorted",
        "ZPOPMAX sorted", "ZMPOP 1 sorted MIN", "BZPOPMIN sorted 0", "BZPOPMAX sorted 0", "BZMPOP 0 1 sorted MAX", "LPOP list;LPOP list",
        "MULTI;LPOP list;ZPOPMIN sorted;EXEC", "LPOP list;BLPOP empty 0"})
    void theReplyLeavesBeforeTheRemoval(String requests) {
        long before = log.offset();
        assertThat(send(requests)).contains(JOB);
        assertThat(List.of(replicatedAtReply, storedAtReply)).containsOnly(before);
        assertThat(log.offset()).isGreaterThan(before);
    }

    @Test
    void aBlockedWorkerGetsItsJobFirstAndThePushIsStillConfirmed() {
        assertThat(send("BRPOP empty 0")).isEmpty();
        Peer producer = loop.connect();
        assertThat(producer.send("LPUSH empty job\r\n")).isEmpty();
        assertThat(worker.received()).endsWith(JOB);
        assertThat(replicatedAtReply).isEqualTo(storedAtReply).isLessThan(log.offset());
        assertThat(producer.received()).isEmpty();
        confirm();
        assertThat(producer.received()).isEqualTo(":1\r\n");
    }

    @Test
    void theOtherRepliesOfAPipelineAreStillConfirmed() {
        assertThat(send("INCR a;LPOP list;INCR a")).isEmpty();
        long beforePop = log.offset();
        confirm();
        assertThat(worker.received()).isEqualTo(":1\r\n" + JOB);
        assertThat(replicatedAtReply).isEqualTo(beforePop);
        confirm();
        assertThat(worker.received()).isEqualTo(":2\r\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "MULTI;LPOP list;RPUSH other a;EXEC", "EVAL \"return redis.call('lpop', 'list')\" 0", "LMOVE list other LEFT LEFT"})
    void aReplyThatMayAlsoAcknowledgeAPushIsConfirmed(String requests) {
        assertThat(send(requests)).isEmpty();
        confirm();
        assertThat(worker.received()).contains(JOB);
    }

    @Test
    void aPopThatBlocksBehindAReplyForAHangingDiskDoesNotHoldUpTheReplicas() throws BadValueException {
        configure("at-most-once", false);
        assertThat(send("SET a 1") + send("BLPOP empty 0")).isEmpty();
        loop.connect().send("SET b 1\r\n");
        worker.channel().advanceTimeBy(1, TimeUnit.SECONDS);

        assertThat(worker.received()).isEmpty();
        assertThat(log.forReplicas().end()).isEqualTo(log.offset());
    }

    @Test
    void aSlowClientGetsNoFurtherJobAndDoesNotHoldUpTheLog() {
        socketFull = true;
        send("LPOP list");
        long afterFirst = log.offset();
        send("LPOP list");
        worker.channel().advanceTimeBy(2, TimeUnit.MILLISECONDS);
        assertThat(worker.received()).isEmpty();
        assertThat(log.forReplicas().end()).isEqualTo(afterFirst);
        assertThat(log.offset()).isEqualTo(afterFirst);
        socketFull = false;
        worker.channel().flush();
        assertThat(worker.received()).isEqualTo(JOB + JOB);
    }

    @Test
    void aDelayedPopDoesNotRunAfterItsClientHasGivenUp() {
        loop.lease.until(loop.nanos() - 1);
        assertThat(send("BRPOP list 2")).isEmpty();
        worker.channel().pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
        loop.lease.unlimited();
        loop.run();
        assertThat(worker.channel().isOpen()).isFalse();
        assertThat(loop.connect().send("LLEN list\r\n")).isEqualTo(":2\r\n");
    }

    @Test
    void aPopWithoutReplyLeavesNoHold() {
        assertThat(send("CLIENT REPLY OFF;LPOP list;BLPOP empty 0")).isEmpty();
        loop.connect().send("LPUSH empty job\r\n");
        assertThat(worker.received()).isEmpty();
    }

    @Test
    void byDefaultAPopWaitsForTheWriteQuorum() throws BadValueException {
        configure("at-most-once", true);
        assertThat(send("LPOP list")).isEmpty();
        confirm();
        assertThat(worker.received()).isEqualTo(JOB);
    }

    @Test
    void withoutAWriteQuorumTheReplyFollowsTheFileAndPrecedesTheReplicas() throws BadValueException {
        configure("at-most-once", false);
        long before = log.offset();
        assertThat(send("LPOP list")).isEmpty();
        confirm();
        assertThat(worker.received()).isEqualTo(JOB);
        assertThat(replicatedAtReply).isEqualTo(before);
    }
}
