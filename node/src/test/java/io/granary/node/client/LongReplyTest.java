package io.granary.node.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.TestNode;
import io.granary.node.process.MemoryMeter;
import io.granary.slots.kit.Connection;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("system")
class LongReplyTest {

    private static final long MB = 1 << 20;

    /** A process that enters its reserve after a number of measurements. Each is so slow that the node cannot reuse it. */
    private static final class FillingProcess implements MemoryMeter {
        final AtomicInteger measurementsLeft = new AtomicInteger(Integer.MAX_VALUE);

        @Override
        public long limitBytes() {
            return 512 * MB;
        }

        @Override
        public long usedBytes(long limitBytes) {
            LockSupport.parkNanos(Duration.ofMillis(5).toNanos());
            return (measurementsLeft.decrementAndGet() > 0 ? 480 : 500) * MB;
        }

        @Override
        public void release(long worthwhileBytes) {
            // the process has no garbage
        }
    }

    @Test
    void aReadThatOutgrowsTheMemoryGetsAnErrorWhicheverMeasurementShowsIt() {
        FillingProcess process = new FillingProcess();
        try (TestNode node = TestNode.startMeasured(process); Connection client = node.connect()) {
            client.ask("SADD", "set", "m".repeat(10_000));
            for (int measurements = 20; measurements < 26; measurements++) {
                process.measurementsLeft.set(measurements);
                assertThat(client.cli("SRANDMEMBER", "set", "-10000")).contains("the reply needs more memory");
            }
        }
    }
}
