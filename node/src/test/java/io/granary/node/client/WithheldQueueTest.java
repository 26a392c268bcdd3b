package io.granary.node.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.ClusterView;
import io.granary.node.client.LoopFixture.Peer;
import io.granary.node.replication.ReplicationIds;
import io.granary.node.replication.ReplicationLog;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A client's requests run behind its withheld replies. The test plays the replicas and the voters. */
class WithheldQueueTest {

    private static final String UNCONFIRMED = "-" + Unconfirmed.WITHOUT_REPLICAS + "\r\n";
    private static final String TRYAGAIN = "-" + Unconfirmed.READ + "\r\n";

    private final ReplicationLog log = new ReplicationLog(
            () -> UnpooledByteBufAllocator.DEFAULT, () -> 1 << 20, ReplicationIds.of("a".repeat(40)), true);
    private final ClusterView view = LoopFixture.ownerOfAll();
    private final LoopFixture loop = new LoopFixture(List.of(), () -> view, _ -> log);
    private final Peer client = loop.connect();

    @BeforeEach
    void lead() {
        log.confirmed(true);
        log.activate("b".repeat(40));
        loop.condition.linearizable(true);
        loop.lease.unlimited();
        loop.gate.atReplicas(0);
    }

    @AfterEach
    void end() {
        loop.close();
        log.close();
    }

    /** Sends each request in a read of its own. Returns the end of the log. */
    private long sendWithheld(String... requests) {
        for (String request : requests) {
            assertThat(client.send(request + "\r\n")).isEmpty();
        }
        return log.offset();
    }

    private String confirm(long offset) {
        loop.gate.atReplicas(offset);
        return client.received();
    }

    private long commandsRun() {
        return client.session().profile().commands();
    }

    @Test
    void eachReplyLeavesWithTheConfirmationOfItsOwnWriteAndKeepsItsPlace() {
        long first = sendWithheld("INCR a", "ECHO x");
        long third = sendWithheld("INCR a", "GET other", "INCR a");
        long last = sendWithheld("SET b " + "x".repeat(200), "GET b", "PING", "PING");
        assertThat(commandsRun()).isEqualTo(9);

        assertThat(confirm(first)).isEqualTo(":1\r\n$1\r\nx\r\n");
        assertThat(confirm(third)).isEqualTo(":2\r\n$-1\r\n:3\r\n");
        assertThat(confirm(last)).isEqualTo("+OK\r\n$200\r\n" + "x".repeat(200) + "\r\n+PONG\r\n+PONG\r\n");
        assertThat(client.send("PING\r\n")).isEqualTo("+PONG\r\n");
    }

    @Test
    void eachBatchGetsTheErrorThatIsTrueForIt() {
        long first = sendWithheld("INCR a");
        sendWithheld("INCR a\r\nINCR a", "GET a", "GET other", "INCR b");
        loop.gate.atReplicas(first);
        loop.gate.lacksReplicas(true);

        assertThat(client.received()).isEqualTo(":1\r\n" + UNCONFIRMED.repeat(2) + TRYAGAIN + "$-1\r\n" + UNCONFIRMED);
    }

    @Test
    void aReadIsNotRepeatableOnceALaterRequestHasBegunATransaction() {
        sendWithheld("INCR a", "GET a", "MULTI");
        loop.gate.lacksReplicas(true);
        assertThat(client.received()).isEqualTo(UNCONFIRMED.repeat(2) + "+OK\r\n");
    }

    @Test
    void aWriteOfTheNextTermIsConfirmedAlthoughThoseBeforeItAreNot() {
        sendWithheld("INCR a", "INCR a");
        loop.lease.lost();
        loop.lease.unlimited();
        assertThat(client.send("INCR b\r\n")).isEqualTo(("-" + Unconfirmed.REPLACED + "\r\n").repeat(2));
        assertThat(confirm(log.offset())).isEqualTo(":1\r\n");
    }

    @Test
    void theSuccessorOfAPlannedFailoverConfirmsAllBatches() {
        sendWithheld("INCR a", "INCR a", "GET a");
        loop.lease.handedOver();
        assertThat(client.received()).isEmpty();
        loop.lease.settled(true);
        assertThat(client.received()).isEqualTo(":1\r\n:2\r\n$1\r\n2\r\n");
    }

    @Test
    void aWriteThatWaitsForTheLeaseRunsAfterItsRenewalAlthoughEarlierRepliesStillWait() {
        sendWithheld("INCR a");
        loop.lease.until(loop.nanos() - 1);
        sendWithheld("INCR a");
        assertThat(commandsRun()).isOne();

        loop.lease.unlimited();
        assertThat(client.received()).isEmpty();
        assertThat(commandsRun()).isEqualTo(2);
        assertThat(confirm(log.offset())).isEqualTo(":1\r\n:2\r\n");
    }

    @Test
    void repliesBeforeTheEndOfTheConnectionAreSent() {
        long first = sendWithheld("INCR a");
        sendWithheld("CLIENT REPLY OFF\r\nINCR a\r\nCLIENT REPLY ON\r\nINCR a\r\nCLIENT REPLY OFF", "CLIENT REPLY ON");
        loop.gate.atReplicas(first);
        loop.gate.lacksReplicas(true);

        assertThat(client.received()).isEqualTo(":1\r\n");
        assertThat(client.channel().isOpen()).isFalse();
    }

    @Test
    void quitWaitsForAllReplies() {
        long first = sendWithheld("INCR a");
        long second = sendWithheld("INCR a", "QUIT");
        assertThat(confirm(first)).isEqualTo(":1\r\n");
        assertThat(confirm(second)).isEqualTo(":2\r\n+OK\r\n");
        assertThat(client.channel().isOpen()).isFalse();
    }

    /** With RESP2, the client would take the message for the reply to its write. */
    @Test
    void noMessageOvertakesAWithheldReply() {
        long end = sendWithheld("INCR a");
        Pushes pushes = client.session().pushes();
        pushes.write(Unpooled.copiedBuffer("+message\r\n", StandardCharsets.US_ASCII), true);
        pushes.flush();
        pushes.send("+monitored\r\n".getBytes(StandardCharsets.US_ASCII));

        assertThat(client.received()).isEmpty();
        assertThat(confirm(end)).isEqualTo(":1\r\n+message\r\n+monitored\r\n");
    }

    @Test
    void requestsWaitWhileTheirRepliesWouldTakeMuchMemory() {
        sendWithheld("SETRANGE a 40000 x", "GET a", "GET a", "GET a");
        assertThat(commandsRun()).isEqualTo(3);
        assertThat(confirm(log.offset())).hasSizeGreaterThan(120_000);
    }

    @Test
    void requestsWaitWhileMuchOfTheLogIsUnconfirmed() {
        String write = "*3\r\n$3\r\nSET\r\n$1\r\na\r\n$30000\r\n" + "x".repeat(30_000);
        for (int i = 0; i < 38; i++) {
            sendWithheld(write);
        }
        assertThat(commandsRun()).isEqualTo(36);
        assertThat(confirm(Long.MAX_VALUE)).isEqualTo("+OK\r\n".repeat(38));
    }

    @Test
    void requestsWaitWhileTheEventLoopHasVeryManyBatchesAndAClientThatLeavesFreesItsOwn() {
        long held = loop.heldBytes();
        for (int i = 0; i < 5000; i++) {
            sendWithheld("INCR a");
        }
        assertThat(commandsRun()).isBetween(1000L, 4999L);
        client.session().close();
        loop.run();
        assertThat(loop.heldBytes()).isLessThanOrEqualTo(held);

        Peer next = loop.connect();
        assertThat(next.send("INCR b\r\n") + next.send("INCR b\r\n")).isEmpty();
        assertThat(next.session().profile().commands()).isEqualTo(2);
    }
}
