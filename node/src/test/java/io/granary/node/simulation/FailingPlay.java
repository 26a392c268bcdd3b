package io.granary.node.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.junit.jupiter.api.io.TempDir;

/** A failure for {@link PlayingAgainTest}. The build does not run this class, because its name does not end with "Test". */
class FailingPlay {

    @Simulated
    void oneOfThreeStepsFails(@TempDir Path folder) throws InterruptedException {
        for (String step : Simulation.steps(List.of("first", "second", "third"))) {
            Thread.sleep(ThreadLocalRandom.current().nextInt(1000));
            assertThat(step).isNotEqualTo("second");
        }
    }

    @Simulated
    void anotherTestPasses() {
        assertThat(Simulation.isRunning()).isTrue();
    }
}
