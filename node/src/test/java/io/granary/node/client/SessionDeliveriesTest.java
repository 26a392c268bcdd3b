package io.granary.node.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.client.LoopFixture.Peer;
import io.granary.node.replication.LogFeatures;
import io.granary.node.replication.ReplicationIds;
import io.granary.node.replication.ReplicationLog;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.keyspace.Deliveries;
import io.granary.slots.keyspace.Delivery;
import io.granary.slots.keyspace.Delivery.State;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which pops get delivery records, and how a session ends them. The test plays the replicas, the file and the worker's socket. */
class SessionDeliveriesTest {

    private static final String JOB = "$3\r\njob\r\n";

    private final ReplicationLog log = new ReplicationLog(
            () -> UnpooledByteBufAllocator.DEFAULT, () -> 1 << 20, ReplicationIds.of("a".repeat(40)), false);
    private final LoopFixture loop = new LoopFixture(List.of(), () -> null, _ -> log);
    private final Peer worker = loop.connect();
    private boolean socketFull;

    @BeforeEach
    void start() {
        worker.channel().freezeTime();
        log.confirmed(true);
        log.activate("b".repeat(40));
        loop.lease.unlimited();
        loop.connect().send("RPUSH list job job\r\nZADD sorted 1 job\r\n");
        loop.condition.linearizable(true);
        confirm();
        worker.channel().pipeline().addFirst(new ChannelOutboundHandlerAdapter() {
            @Override
            public void flush(ChannelHandlerContext context) {
                if (!socketFull) {
                    context.flush();
                }
            }
        });
    }

    private void confirm() {
        loop.gate.atReplicas(log.offset());
        loop.gate.inFile(log.offset(), Long.MAX_VALUE, true);
        loop.run();
    }

    @AfterEach
    void end() {
        loop.close();
        log.close();
    }

    private String send(String requests) {
        return worker.send(requests.replace(";", "\r\n") + "\r\n");
    }

    private List<Delivery> records() {
        return loop.keyspace.deliveries().select(0, _ -> true);
    }

    private List<State> statesLater() {
        worker.channel().advanceTimeBy(1, TimeUnit.SECONDS);
        loop.run();
        return records().stream().map(Delivery::state).toList();
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "LPOP list", "RPOP list 2", "LMPOP 1 list LEFT", "BLPOP list 0", "BRPOP list 0", "BLMPOP 0 1 list LEFT", "ZPOPMIN sorted",
        "ZPOPMAX sorted", "ZMPOP 1 sorted MIN", "BZPOPMIN sorted 0", "BZPOPMAX sorted 0", "BZMPOP 0 1 sorted MAX", "LPOP list;LPOP list",
        "MULTI;LPOP list;INCR a;ZPOPMIN sorted;EXEC", "LPOP list;BLPOP empty 0", "INCR a;LPOP list;INCR a"})
    void aPopWaitsForTheWriteQuorumAndKeepsItsRecordUntilTheReplyHasLeft(String requests) {
        assertThat(send(requests)).isEmpty();
        assertThat(statesLater()).containsOnly(State.SENDING);
        confirm();
        assertThat(worker.received()).contains(JOB);
        assertThat(statesLater()).containsOnly(State.DELIVERED);
    }

    @Test
    void aBlockedWorkerGetsARecord() {
        send("BRPOP empty 0");
        loop.connect().send("LPUSH empty job\r\n");
        assertThat(statesLater()).containsExactly(State.SENDING);
        confirm();
        assertThat(worker.received()).endsWith(JOB);
        assertThat(statesLater()).containsExactly(State.DELIVERED);
    }

    @Test
    void theNextPopEndsTheRecordOfThePreviousOne() {
        send("LPOP list");
        confirm();
        send("LPOP list");
        assertThat(statesLater()).containsExactly(State.SENDING);
    }

    @Test
    void aReplyThatTheSocketHasNotTakenIsUndeliveredWhenTheConnectionEnds() {
        socketFull = true;
        send("LPOP list");
        confirm();
        assertThat(statesLater()).containsExactly(State.SENDING);
        worker.channel().unsafe().close(worker.channel().voidPromise());
        assertThat(statesLater()).containsExactly(State.UNDELIVERED);
    }

    @ParameterizedTest
    @ValueSource(strings = {"EVAL \"return redis.call('lpop', 'list')\" 0", "LMOVE list other LEFT LEFT", "CLIENT REPLY OFF;LPOP list"})
    void scriptsMovesAndPopsWithoutRepliesGetNoRecord(String requests) {
        long before = log.offset();
        send(requests);
        assertThat(log.offset()).isGreaterThan(before);
        assertThat(records()).isEmpty();
    }

    @Test
    void theRecordOfADeletedQueueCountsAgainstTheLimitWhileItsSessionKeepsIt() {
        socketFull = true;
        send("LPOP list;ZPOPMIN sorted");
        confirm();
        long room = loop.keyspace.deliveries().roomBytes();
        loop.connect().send("DEL other list\r\n");
        assertThat(records()).extracting(Delivery::isObsolete).containsExactly(true, false);
        assertThat(loop.keyspace.deliveries().roomBytes()).isEqualTo(room);

        send("RPUSH list job;LPOP list");
        assertThat(records()).extracting(Delivery::isObsolete).containsExactly(true, false, false);
        loop.connect().send("UNLINK list\r\n");
        assertThat(records()).extracting(Delivery::isObsolete).containsExactly(true, false, true);
    }

    @Test
    void aPopBeyondTheLimitOfTheHeapRunsWithoutARecord() {
        Deliveries all = loop.keyspace.deliveries();
        send("RPUSH large " + "x".repeat(50_000) + ";LPOP large");
        Delivery large = records().getFirst();
        for (long id = 0; all.roomBytes() > 0; id++) {
            all.copy(id, large.store(), large.elements());
        }
        int before = records().size();
        send("LPOP list");
        confirm();
        assertThat(worker.received()).endsWith(JOB);
        assertThat(records()).hasSize(before);
    }

    @Test
    void aReplicaOfRedisGetsOnlyThePop() {
        log.features().lowest(new LogFeatures.Reader(FeatureLevel.REDIS, "redis"));
        long before = log.offset();
        send("LPOP list");
        assertThat(log.offset() - before).isEqualTo("*2\r\n$4\r\nLPOP\r\n$4\r\nlist\r\n".length());
        assertThat(records()).singleElement().returns(false, Delivery::isLogged);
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
}
