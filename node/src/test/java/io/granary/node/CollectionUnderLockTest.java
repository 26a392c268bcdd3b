package io.granary.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.TestNode;
import io.granary.node.process.MemoryMeter;
import io.granary.slots.kit.Connection;
import io.granary.slots.memory.AllocationGate;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Commands need more of the Java heap than {@code memory-limit} leaves before a full GC. */
class CollectionUnderLockTest {

    private static final long MB = 1 << 20;
    /** Leaves 4 MB beside the reserve. */
    private static final long NEARLY_ALL_BYTES = 292 * MB;
    /** A regular expression needs its text on the heap. */
    private static final String COPYING_PATH = "$[?(@.text=~\"^x\")].n";

    /** For each collection that a request has caused, whether its thread held the lock of the data. */
    private final List<Boolean> underLock = new CopyOnWriteArrayList<>();
    private volatile long garbageBytes;
    private volatile long liveBytes;

    private final TestNode node = TestNode.startMeasured(new MemoryMeter() {
        @Override
        public long limitBytes() {
            return 512 * MB;
        }

        @Override
        public long usedBytes(long limitBytes) {
            return 200 * MB + liveBytes + garbageBytes;
        }

        @Override
        public void release(long worthwhileBytes) {
            // Housekeeping, which has no gate, must not collect before the request does.
            AllocationGate gate = AllocationGate.install(null);
            AllocationGate.install(gate);
            if (gate != null) {
                underLock.add(node.node().keyspace().lock(0).heldByCurrentThread());
                garbageBytes = 0;
            }
        }
    });
    private final Connection client = node.connect();

    @BeforeEach
    void storeLongText() {
        client.ask("JSON.SET", "doc", "$", "[{\"n\":0,\"text\":\"" + "x".repeat(2 << 20) + "\"}]");
    }

    @AfterEach
    void close() {
        client.close();
        node.close();
    }

    @Test
    void aCommandCollectsWithoutTheLocksOfItsPipelineAndTakesEffectOnce() {
        for (int round = 1; round <= 2; round++) {
            garbageBytes = NEARLY_ALL_BYTES;
            measure();
            client.send("INCR count\r\nJSON.NUMINCRBY doc '" + COPYING_PATH + "' 1\r\nGET count\r\n");
            assertThat(List.of(client.frame().text(), client.frame().text(), client.frame().text()))
                    .containsExactly("" + round, "[" + round + "]", "" + round);
        }
        assertThat(underLock).containsExactly(false, false);
        assertThat(client.cli("INFO", "errorstats")).doesNotContain("OOM");
    }

    @Test
    void aCommandThatStillDoesNotFitIsRefusedAfterOneCollection() {
        liveBytes = NEARLY_ALL_BYTES;
        measure();
        assertThat(client.cli("JSON.MGET", "doc", COPYING_PATH)).contains("OOM", "memory-limit");
        assertThat(underLock).containsExactly(false);
    }

    @Test
    void aScriptCollectsInPlaceAndRunsOnce() {
        garbageBytes = NEARLY_ALL_BYTES;
        measure();
        assertThat(client.cli("EVAL", "local n = redis.call('INCR', KEYS[1]) string.rep('x', 3e7) return n", "1", "count"))
                .isEqualTo("(integer) 1");
        assertThat(underLock).containsExactly(true);
    }

    private void measure() {
        node.node().base().condition().budget().ledger().invalidate();
    }
}
