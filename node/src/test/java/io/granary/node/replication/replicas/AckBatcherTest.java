package io.granary.node.replication.replicas;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.replication.ReplicationIds;
import io.granary.node.replication.ReplicationLog;
import io.granary.node.system.Clock;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.nio.charset.StandardCharsets;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** How often a primary asks its replicas for acknowledgements while replies wait for them. */
class AckBatcherTest {

    private static final String ID = "1".repeat(40);
    private static final byte[] WRITE = "*1\r\n$4\r\nPING\r\n".getBytes(StandardCharsets.US_ASCII);

    private final ReplicationLog log = new ReplicationLog(() -> UnpooledByteBufAllocator.DEFAULT, () -> 0, ReplicationIds.of(ID), false);
    private final StreamRequests requests = new StreamRequests(log, () -> { });
    private long nanos;
    private int asked;
    private final NavigableMap<Long, Runnable> timers = new TreeMap<>();
    private final AckBatcher ackBatcher = new AckBatcher(requests, () -> asked++, () -> asked++, new Clock() {
        @Override
        public long unixMs() {
            return 0;
        }

        @Override
        public long nanos() {
            return nanos;
        }
    }, (delayNanos, task) -> timers.put(nanos + delayNanos, task));

    private void passMicros(long micros) {
        long end = nanos + TimeUnit.MICROSECONDS.toNanos(micros);
        while (!timers.isEmpty() && timers.firstKey() <= end) {
            nanos = timers.firstKey();
            timers.pollFirstEntry().getValue().run();
        }
        nanos = end;
    }

    private void roundTrip(long micros) {
        write();
        passMicros(micros);
        ackBatcher.onCommit(log.offset());
        asked = 0;
    }

    /** Returns the number of rounds that writes at a steady rate have begun, of which none is committed. */
    private int writeFor(long micros) {
        for (long passed = 0; passed < micros; passed += 10) {
            write();
            passMicros(10);
        }
        return asked;
    }

    private void write() {
        log.append(WRITE);
        ackBatcher.waiting();
    }

    @BeforeEach
    void begin() {
        log.activate(ID);
        ackBatcher.active(true);
    }

    @AfterEach
    void end() {
        log.close();
    }

    @Test
    void whatIsWrittenWhileAQuestionIsOpenSharesTheNextOne() {
        write();
        long first = requests.askedOffset();
        write();
        write();
        assertThat(asked).isEqualTo(1);
        ackBatcher.onCommit(first - 1);
        assertThat(asked).isEqualTo(1);
        ackBatcher.onCommit(first);
        assertThat(asked).isEqualTo(2);
        ackBatcher.onCommit(requests.askedOffset());
        assertThat(asked).as("nothing was written since").isEqualTo(2);
        write();
        assertThat(asked).isEqualTo(3);
    }

    /** Replicas acknowledge other requests, such as CLUSTER SETSLOT, only once per second. */
    @Test
    void whatIsWrittenInFrontOfAnotherRequestIsAskedFor() {
        write();
        long first = requests.askedOffset();
        write();
        requests.tell(WRITE);
        ackBatcher.onCommit(first);
        assertThat(asked).isEqualTo(2);
    }

    @Test
    void anAnswerThatCoversLaterWritesSavesTheNextRound() {
        write();
        write();
        ackBatcher.onCommit(log.offset());
        assertThat(asked).isEqualTo(1);
    }

    @Test
    void aNearbyReplicaHasOneRoundInFlightAlsoIfItIsBusyAtTimes() {
        roundTrip(100);
        roundTrip(5000);
        assertThat(writeFor(5000)).isEqualTo(1);
        assertThat(timers).isEmpty();
    }

    @Test
    void aDistantReplicaHasSeveralRoundsInFlightButNotOneForEachWrite() {
        roundTrip(2000);
        assertThat(writeFor(2000)).isBetween(8, 9);
    }

    @Test
    void atAnyDistanceAWriteWaitsTwoMillisecondsForItsRoundAtMost() {
        roundTrip(150_000);
        assertThat(writeFor(150_000)).isBetween(75, 76);
    }

    @Test
    void theLastWriteGetsItsRoundAlthoughNothingElseHappens() {
        roundTrip(2000);
        write();
        write();
        assertThat(asked).isEqualTo(1);
        passMicros(250);
        assertThat(asked).isEqualTo(2);
        assertThat(timers).isEmpty();
    }

    @Test
    void noRoundBeginsAfterTheEndOfTheWriteQuorum() {
        roundTrip(2000);
        write();
        write();
        long end = log.offset();
        ackBatcher.active(false);
        passMicros(250);
        assertThat(log.offset()).isEqualTo(end);
    }

    @Test
    void aRoundTripThatHasGrownForGoodReplacesTheShortestOne() {
        roundTrip(100);
        for (int i = 0; i < 2000; i++) {
            roundTrip(2000);
        }
        assertThat(writeFor(2000)).isGreaterThan(1);
    }

    @Test
    void aQuestionWithoutAnAnswerIsFollowedByAnother() {
        write();
        write();
        nanos += TimeUnit.SECONDS.toNanos(1);
        write();
        assertThat(asked).isEqualTo(2);
    }
}
