package io.granary.node.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class DeadlineTest {

    private final Deadline far = Deadline.inMs(Clock.SYSTEM, 3_600_000);

    @Test
    void itPollsUntilTheConditionHolds() {
        AtomicInteger polls = new AtomicInteger();
        assertThat(far.await(1, () -> polls.incrementAndGet() == 3)).isTrue();
    }

    @Test
    void aPassedDeadlineStillChecksTheCondition() {
        Deadline passed = Deadline.inMs(Clock.SYSTEM, 0);
        assertThat(passed.await(1, () -> true)).isTrue();
        assertThat(passed.await(1, () -> false)).isFalse();
    }

    @Test
    void aPointlessOrInterruptedWaitEnds() {
        assertThat(far.await(1, () -> false, () -> true)).isFalse();
        Thread.currentThread().interrupt();
        assertThat(far.await(1, () -> false)).isFalse();
        assertThat(Thread.interrupted()).isTrue();
    }
}
