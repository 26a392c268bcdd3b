package io.granary.node.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.client.LoopFixture.Peer;
import io.granary.node.replication.ReplicationIds;
import io.granary.node.replication.ReplicationLog;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.keyspace.Deliveries;
import io.granary.slots.keyspace.Delivery;
import io.granary.slots.keyspace.Delivery.State;
import io.granary.slots.keyspace.PoppedElements;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.packed.PackedElement;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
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
        long room = loop.keyspace.deliveries().shareBytes();
        loop.connect().send("DEL other list\r\n");
        assertThat(records()).extracting(Delivery::isObsolete).containsExactly(true, false);
        assertThat(loop.keyspace.deliveries().shareBytes()).isEqualTo(room);

        send("RPUSH list job;LPOP list");
        assertThat(records()).extracting(Delivery::isObsolete).containsExactly(true, false, false);
        loop.connect().send("UNLINK list\r\n");
        assertThat(records()).extracting(Delivery::isObsolete).containsExactly(true, false, true);
    }

    /** Adds records as if they came from a primary. */
    private void fillHeapWhile(BooleanSupplier hasRoom) {
        Deliveries all = loop.keyspace.deliveries();
        SlotStore store = loop.keyspace.store(0, 0);
        loop.connect().send("RPUSH large " + "x".repeat(50_000) + "\r\n");
        long record = store.find("large".getBytes(StandardCharsets.US_ASCII));
        PoppedElements.Builder large = PoppedElements.Builder.of(PoppedElements.Origin.LEFT, store, record, Long.MAX_VALUE);
        large.add(new PackedElement().read(MemorySegment.ofArray(new byte[50_000]), 0, 50_000));
        PoppedElements elements = large.build();
        for (long id = 0; hasRoom.getAsBoolean(); id++) {
            all.announce(0, id);
            all.copyAnnounced(store, elements);
        }
    }

    @Test
    void withoutRoomOnTheHeapAClientWaitsForItsReceiptsAndLongElementsAreOffHeap() {
        fillHeapWhile(() -> loop.keyspace.deliveries().shareBytes() > 0);
        int before = records().size();
        send("LPOP large;LPOP list");
        assertThat(records()).hasSize(before + 1).last().matches(each -> each.elements().encoded().isNative());
        confirm();
        assertThat(worker.received()).startsWith("$50000").doesNotContain(JOB);
        statesLater();
        confirm();
        assertThat(worker.received()).isEqualTo(JOB);
    }

    @Test
    void aPopBeyondTheLimitIsRefused() {
        fillHeapWhile(() -> !loop.keyspace.deliveries().isFull());
        String replies = send("BRPOP list 0;LLEN list");
        confirm();
        assertThat(replies + worker.received()).startsWith("-OOM delivery records may take ").endsWith(":2\r\n");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void withOnlyAReplicaOfRedisTheRecordIsLoggedIfThereIsAFile(boolean file) {
        log.features().highest(FeatureLevel.REDIS);
        log.recorded(file);
        send("LPOP list");
        assertThat(records()).singleElement().returns(file, Delivery::isLogged);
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
