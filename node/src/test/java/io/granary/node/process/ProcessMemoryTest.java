package io.granary.node.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.system.Clock;
import org.junit.jupiter.api.Test;

/** A process of 256 MB, whose reserve is 16 MB. */
class ProcessMemoryTest {

    private static final long MB = 1 << 20;

    private long limit = 256 * MB;
    private long resident;
    /** The part of the resident memory that belongs to freed buffers. */
    private long kept;
    private long nowMs = 1000;
    private int measurements;

    private final ProcessMemory memory = new ProcessMemory(() -> limit, this::measure, this::release, new Clock() {
        @Override
        public long unixMs() {
            return nowMs;
        }

        @Override
        public long nanos() {
            return nowMs * 1_000_000;
        }
    });

    private long measure() {
        measurements++;
        return resident;
    }

    private void release() {
        resident -= kept;
        kept = 0;
    }

    @Test
    void changesMayTakeAsMuchAsIsStillFree() {
        resident = 200 * MB;
        assertThat(memory.refusesChanges(40 * MB)).isFalse();
        assertThat(memory.refusesChanges(41 * MB)).isTrue();
        assertThat(memory.shortage()).contains("200.00M of the 256.00M");
    }

    @Test
    void aRequestNeedsThreeTimesItsSizeAndAReplyNothingMore() {
        resident = 200 * MB;
        assertThat(memory.refusesRequest(13 * MB)).isFalse();
        assertThat(memory.refusesRequest(14 * MB)).isTrue();
        assertThat(memory.refusesReplies(100 * MB)).isFalse();

        resident = 241 * MB;
        nowMs += 10;
        assertThat(memory.refusesReplies(MB)).isTrue();
    }

    @Test
    void aValueMayGrowByAsMuchAsIsFree() {
        resident = 200 * MB;
        assertThat(memory.refusesValue(40 * MB)).isFalse();
        assertThat(memory.refusesValue(41 * MB)).isTrue();
    }

    @Test
    void ifNothingIsFreeClientsMayTakeAQuarterOfTheReserveBetweenTwoChecks() {
        resident = 239 * MB;
        assertThat(memory.refusesGrowth(5 * MB)).isFalse();

        resident = 241 * MB;
        nowMs += 10;
        assertThat(memory.refusesGrowth(1)).isTrue();
        memory.allowedForClients(0);
        assertThat(memory.refusesGrowth(4 * MB)).isFalse();
        assertThat(memory.refusesGrowth(1)).isTrue();
    }

    @Test
    void clientsTogetherKeepAsMuchAsIsFreeIfLittleIsFree() {
        resident = 208 * MB;
        assertThat(memory.allowedForClients(1000 * MB)).isEqualTo(1000 * MB);

        resident = 230 * MB;
        nowMs += 10;
        assertThat(memory.allowedForClients(10 * MB)).isEqualTo(10 * MB);
        assertThat(memory.allowedForClients(30 * MB)).isEqualTo(20 * MB);
        assertThat(memory.allowedForClients(100 * MB)).isEqualTo(78 * MB);

        resident = 255 * MB;
        assertThat(memory.allowedForClients(20 * MB)).isEqualTo(8 * MB);
    }

    @Test
    void aRefusalShowsForAMinuteAndAFullProcessUntilItHasRoomAgain() {
        resident = 200 * MB;
        assertThat(memory.scarcity()).isNull();
        assertThat(memory.refusesRequest(50 * MB)).isTrue();
        nowMs += 59_000;
        assertThat(memory.scarcity()).returns(false, ProcessMemory.Usage::isExhausted);
        nowMs += 1000;
        assertThat(memory.scarcity()).isNull();

        resident = 241 * MB;
        nowMs += 5000;
        assertThat(memory.scarcity()).returns(true, ProcessMemory.Usage::isExhausted);
        resident = 200 * MB;
        nowMs += 1;
        assertThat(memory.scarcity()).isNull();
    }

    @Test
    void smallBuffersDoNotAsk() {
        resident = 255 * MB;
        assertThat(memory.refusesChanges(8 * MB)).isFalse();
        assertThat(memory.refusesRequest(MB / 8)).isFalse();
        assertThat(memory.refusesReplies(MB / 8)).isFalse();
        assertThat(measurements).isZero();
    }

    @Test
    void memoryOfFreedBuffersCausesNoRefusal() {
        resident = 250 * MB;
        kept = 50 * MB;
        assertThat(memory.refusesRequest(10 * MB)).isFalse();

        resident = 250 * MB;
        kept = 50 * MB;
        nowMs += 10;
        assertThat(memory.refusesRequest(10 * MB)).as("soon after a release").isFalse();
    }

    @Test
    void aRaisedLimitAppliesAtOnce() {
        resident = 250 * MB;
        assertThat(memory.refusesRequest(MB)).isTrue();
        limit = 512 * MB;
        assertThat(memory.refusesRequest(MB)).isFalse();
    }

    @Test
    void aProcessWithMuchFreeMemoryIsSeldomMeasured() {
        limit = 8192 * MB;
        for (int i = 0; i < 1000; i++, nowMs++) {
            assertThat(memory.refusesRequest(MB)).isFalse();
        }
        assertThat(measurements).isEqualTo(2);
    }
}
