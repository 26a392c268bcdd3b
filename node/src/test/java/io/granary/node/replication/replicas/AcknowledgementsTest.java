package io.granary.node.replication.replicas;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.replication.ReplicationIds;
import io.granary.node.replication.ReplicationLog;
import io.granary.node.system.Clock;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Which replicas WAIT counts, and which ones it waits for. */
class AcknowledgementsTest {

    private static final String GETACK = TestReplica.request("REPLCONF", "GETACK", "*");

    private record Replica(boolean isOnline, boolean isLoading, long ackedOffset, long lagSeconds)
            implements ReplicaProgress {

        @Override
        public boolean hasAcknowledged() {
            return !isLoading();
        }

        Replica(boolean isOnline, long ackedOffset, long lagSeconds) {
            this(isOnline, false, ackedOffset, lagSeconds);
        }

        @Override
        public long fsyncedOffset() {
            return 0;
        }
    }

    /** A clock that moves forward with each reading. */
    private static final class Looks implements Clock {
        private long nanos;

        @Override
        public long unixMs() {
            return nanos / 1_000_000;
        }

        @Override
        public long nanos() {
            return nanos += 1_000_000;
        }
    }

    private final List<Replica> replicas = new ArrayList<>();
    private final ReplicationLog log = new ReplicationLog(
            () -> UnpooledByteBufAllocator.DEFAULT, () -> 0, ReplicationIds.of("1".repeat(40)), false);
    private final StreamRequests requests = new StreamRequests(log, () -> { });
    private final Acknowledgements acknowledgements = new Acknowledgements(
            () -> replicas.toArray(ReplicaProgress[]::new), () -> 100, requests, () -> { }, new Looks());

    @BeforeEach
    void begin() {
        log.activate("2".repeat(40));
    }

    @AfterEach
    void end() {
        log.close();
    }

    @Test
    void whoIsNotOnlineCountsOnlyWhereAllMustBeEven() {
        replicas.add(new Replica(true, 100, 0));
        replicas.add(new Replica(false, 0, 0));
        assertThat(acknowledgements.reached(100)).isEqualTo(1);
        replicas.add(new Replica(true, true, 0, 0));
        replicas.add(new Replica(true, 0, 3));
        assertThat(acknowledgements.allReached(100)).isTrue();
        replicas.add(new Replica(true, 0, 2));
        assertThat(acknowledgements.allReached(100)).isFalse();
        assertThat(acknowledgements.even()).isFalse();
    }

    @Test
    void oneThatLagsIsWaitedForAndOneThatIsSilentIsNot() {
        replicas.add(new Replica(true, 99, 10));
        assertThat(acknowledgements.awaitAll(20)).as("the only replica that lacks data is silent").isTrue();
        assertThat(log.offset()).as("so no GETACK is sent").isZero();
        replicas.add(new Replica(true, 99, 2));
        assertThat(acknowledgements.awaitAll(20)).isFalse();
        assertThat(log.offset()).isEqualTo(GETACK.length());
    }

    @Test
    void noGetackIsSentWhileTheOffsetIsHeld() {
        requests.hold(true);
        acknowledgements.ask();
        requests.ping();
        assertThat(log.offset()).isZero();
        requests.hold(false);
        acknowledgements.ask();
        assertThat(log.offset()).isEqualTo(GETACK.length());
    }

    @Test
    void theLogDoesNotGrowWhenItsEndIsAnnouncedAgain() {
        requests.ping();
        long begin = log.offset();
        requests.hold(true);
        acknowledgements.askLast();
        acknowledgements.askLast();
        assertThat(log.offset()).isEqualTo(begin + GETACK.length());
    }
}
