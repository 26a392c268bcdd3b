package io.granary.node.problem;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.conformance.Wire;
import io.granary.node.kit.TestNode;
import io.granary.node.simulation.Simulated;

/** An event loop that hangs is reported by the others. */
class StalledLoopTest {

    @Simulated
    void anotherEventLoopAnswersWhileACommandHoldsAllLocks() {
        try (TestNode node = TestNode.start("--io-threads", "2", "--enable-debug-command", "yes"); Wire operator = Wire.to(node)) {
            assertThat(Reported.by(operator)).isEmpty();
            try (Wire sleeper = Wire.to(node)) {
                sleeper.request("DEBUG", "SLEEP", "20");
                Reported.await(() -> Reported.by(operator), ProblemCode.LOOP_STALLED, Effect.NO_SERVICE);
                assertThat(sleeper.reply()).isEqualTo("OK");
            }
            assertThat(Reported.by(operator)).isEmpty();
        }
    }
}
