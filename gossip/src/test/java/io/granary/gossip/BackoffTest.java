package io.granary.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class BackoffTest {

    private final Backoff backoff = new Backoff(100, 500);

    @Test
    void theDelayDoublesUpToItsLimit() {
        assertThat(LongStream.iterate(backoff.after(0), backoff::after).limit(5)).containsExactly(100L, 200L, 400L, 500L, 500L);
        assertThat(IntStream.of(0, 1, 2, 3, 64, Integer.MAX_VALUE).mapToLong(backoff::doubled))
                .containsExactly(100L, 200L, 400L, 500L, 500L, 500L);
    }
}
