package io.granary.node.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.process.MemoryMeter.Refusal;
import org.junit.jupiter.api.Test;

class GrownHeapTest {

    private long size = 20;
    private long alive = 20;
    private int collections;
    private final GrownHeap heap = new GrownHeap(() -> size, () -> {
        collections++;
        size = alive;
    });

    private int collectionsIn(int occasions) {
        collections = 0;
        for (int i = 0; i < occasions; i++) {
            heap.collectIfDue(8);
        }
        return collections;
    }

    @Test
    void onlyAHeapThatHasGrownIsCollected() {
        size = 28;
        assertThat(collectionsIn(100)).isZero();
        size = 29;
        assertThat(collectionsIn(1)).isOne();
        assertThat(collectionsIn(100)).isZero();
    }

    @Test
    void whatARefusedScriptHeldIsCollectedForTheNextRequest() {
        refuseLargeScript();
        alive = 20;
        heap.collectForRequest(8, Refusal.FIRST);
        assertThat(size).isEqualTo(20);
    }

    @Test
    void whatAScriptDropsAfterItsWriteIsCollected() {
        refuseLargeScript();
        heap.collectForRequest(8, Refusal.AFTER_WRITE);
        alive = 20;
        heap.collectForRequest(8, Refusal.AFTER_WRITE);
        assertThat(size).isEqualTo(20);
    }

    @Test
    void refusalsCostTwoPausesAndDoNotDelayHousekeeping() {
        refuseLargeScript();
        for (int i = 0; i < 5000; i++) {
            heap.collectForRequest(8, Refusal.FIRST);
        }
        assertThat(collections).isEqualTo(2);
        assertThat(collectionsIn(1)).isOne();
    }

    private void refuseLargeScript() {
        size = 100;
        alive = 100;
        for (int i = 0; i < 5000; i++) {
            heap.collectForRequest(8, i == 0 ? Refusal.FIRST : Refusal.REPEATED);
        }
    }

    @Test
    void livingObjectsCostFewPausesAndAreCollectedAfterTheirEnd() {
        size = 50;
        alive = 50;
        assertThat(collectionsIn(1000)).isEqualTo(10);
        alive = 20;
        assertThat(collectionsIn(1000)).isOne();
        assertThat(size).isEqualTo(20);
    }
}
