package io.granary.modules.timeseries;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.granary.slots.command.RowMemory;
import io.granary.slots.keyspace.HeapLimit;
import io.granary.slots.keyspace.HeapShare;
import io.granary.slots.keyspace.JavaHeap;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The result for a long series asks the memory budget before it takes the heap. */
class FoundSeriesTest {

    private final ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    /** Up to this total, the allocations of the thread were announced. */
    private long announcedBytes;
    private long unannouncedBytesMax;

    @ParameterizedTest
    @ValueSource(ints = {700_000, 1_000_000})
    void onlyTheFirstMegabytesAreUnannounced(int samples) {
        encode(1000);
        announcedBytes = threads.getCurrentThreadAllocatedBytes();
        JavaHeap.within((bytes, _) -> announce(bytes), () -> encode(samples)).run();
        announce(0);
        assertThat(unannouncedBytesMax).isLessThan(3 << 20);
    }

    private boolean announce(long bytes) {
        long allocatedBytes = threads.getCurrentThreadAllocatedBytes();
        unannouncedBytesMax = Math.max(unannouncedBytesMax, allocatedBytes - announcedBytes);
        announcedBytes = Math.max(announcedBytes, allocatedBytes + bytes);
        return false;
    }

    private static void encode(int samples) {
        try (RowMemory memory = new RowMemory(new HeapShare(HeapLimit.SEARCHES))) {
            assertThat(FoundSeries.encode("key", List.of(), new Noise(), samples, memory)).hasSizeGreaterThan(6 * samples);
        }
    }

    private static final class Noise implements Rows {

        private final Random random = new Random(1);
        private long timestamp;

        @Override
        public boolean next() {
            timestamp++;
            return true;
        }

        @Override
        public long timestamp() {
            return timestamp;
        }

        @Override
        public int columns() {
            return 1;
        }

        @Override
        public double value(int column) {
            return random.nextDouble();
        }
    }
}
