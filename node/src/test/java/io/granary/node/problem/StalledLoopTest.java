package io.granary.node.problem;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.TestNode;
import io.granary.node.simulation.Simulated;
import io.granary.slots.kit.Connection;

/** An event loop that hangs is reported by the others. */
class StalledLoopTest {

    @Simulated
    void anotherEventLoopAnswersWhileACommandHoldsAllLocks() {
        try (TestNode node = TestNode.start("--io-threads", "2", "--enable-debug-command", "yes");
                Connection operator = Connection.raw(node)) {
            assertThat(Reported.by(operator)).isEmpty();
            try (Connection sleeper = Connection.raw(node)) {
                sleeper.request("DEBUG", "SLEEP", "20");
                Reported.await(() -> Reported.by(operator), ProblemCode.LOOP_STALLED, Effect.NO_SERVICE);
                assertThat(sleeper.reply()).isEqualTo("OK");
            }
            assertThat(Reported.by(operator)).isEmpty();
        }
    }
}
