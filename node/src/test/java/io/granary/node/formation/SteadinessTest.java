package io.granary.node.formation;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.NodeId;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SteadinessTest {

    private static final long TIMEOUT_MS = 1000;

    private final Steadiness steadiness = new Steadiness();
    private long nowMs;

    @Test
    void theWaitDoublesWhileTheSameNodeKeepsFailing() {
        assertThat(Stream.of("a", "a", "a", "b", "a").map(this::waitAfterFailureOf)).containsExactly(1000L, 2000L, 4000L, 1000L, 1000L);
    }

    @Test
    void aFailureIsForgottenAfterTenMinutes() {
        waitAfterFailureOf("a");
        nowMs += 600_000;
        assertThat(steadiness.waitMs(nowMs, TIMEOUT_MS)).isZero();
        assertThat(waitAfterFailureOf("a")).isEqualTo(TIMEOUT_MS);
    }

    private long waitAfterFailureOf(String node) {
        nowMs += 30_000;
        steadiness.changed(nowMs, Set.of(new NodeId(node.repeat(40))));
        nowMs += 30_000;
        steadiness.changed(nowMs, Set.of());
        return steadiness.waitMs(nowMs, TIMEOUT_MS);
    }
}
