package io.granary.node.condition;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.condition.ClientDelays.PausePurpose;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** What a node changes by itself waits while writes are paused. */
class OwnChangesTest {

    private final NodeCondition condition = new NodeCondition();
    private final OwnChanges changes = new OwnChanges(condition);

    @Test
    void aPauseLetsNoChangeBeginAndWaitsForTheRunningOne() throws Exception {
        assertThat(changes.begin()).isTrue();
        condition.delays().pause(PausePurpose.FAILOVER, false, Long.MAX_VALUE);
        CompletableFuture<Void> settled = CompletableFuture.runAsync(changes::settle);
        assertThat(changes.begin()).isFalse();
        assertThat(settled).isNotDone();
        changes.end();
        settled.get(TIMEOUT_MS, TimeUnit.MILLISECONDS);
    }

    @Test
    void aChangeGoesOnBehindThePauseUnlessTheNodeEnds() throws Exception {
        condition.delays().pause(PausePurpose.FAILOVER, false, Long.MAX_VALUE);
        CompletableFuture<Boolean> later = CompletableFuture.supplyAsync(changes::await);
        assertThat(later).isNotDone();
        condition.delays().resume(PausePurpose.FAILOVER);
        assertThat(later.get(TIMEOUT_MS, TimeUnit.MILLISECONDS)).isTrue();
        condition.delays().pause(PausePurpose.SHUTDOWN, false, Long.MAX_VALUE);
        CompletableFuture<Boolean> never = CompletableFuture.supplyAsync(changes::await);
        changes.close();
        assertThat(never.get(TIMEOUT_MS, TimeUnit.MILLISECONDS)).isFalse();
    }
}
