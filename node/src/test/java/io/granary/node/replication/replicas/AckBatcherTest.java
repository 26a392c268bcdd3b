package io.granary.node.replication.replicas;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.replication.ReplicationIds;
import io.granary.node.replication.ReplicationLog;
import io.granary.node.system.Clock;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.nio.charset.StandardCharsets;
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
    private final AckBatcher ackBatcher = new AckBatcher(requests, this::ask, new Clock() {
        @Override
        public long unixMs() {
            return 0;
        }

        @Override
        public long nanos() {
            return nanos;
        }
    });

    private void ask() {
        asked++;
        requests.askForAcknowledgements();
    }

    private void write() {
        log.append(WRITE);
        ackBatcher.waiting();
    }

    @BeforeEach
    void begin() {
        log.activate(ID);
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
    void aQuestionWithoutAnAnswerIsFollowedByAnother() {
        write();
        write();
        nanos += TimeUnit.SECONDS.toNanos(1);
        write();
        assertThat(asked).isEqualTo(2);
    }
}
