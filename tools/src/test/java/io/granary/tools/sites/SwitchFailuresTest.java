package io.granary.tools.sites;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.slots.Slot;
import io.granary.tools.granary.Run;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;

/**
 * A node of eu or the line fails at each step of a planned switch, in both directions. The nodes complete each switch without an operator.
 */
@Tag("soak")
class SwitchFailuresTest extends TwoSites {

    private static final int LINE_MS = 15_000;
    /** Longer than all timeouts of a switch. */
    private static final int FAULT_MS = 8000;

    /** A moment: some time after the first node has logged a state. */
    private enum Step {
        CLOSING("closed", 0),
        LAST_CHANGES("closed", 100),
        OPENING("active", 0),
        MARKING("active", 45),
        FOLLOWING("standby", 0);

        private final String state;
        private final int afterMs;

        Step(String state, int afterMs) {
            this.state = state;
            this.afterMs = afterMs;
        }
    }

    /** Begins a fault, and ends it after some time. */
    private interface Fault {
        void happen();
    }

    @Simulated
    void theRunnerIsKilled() {
        switchAtEachStep(() -> kill(eu.runner()));
    }

    @Simulated
    void anotherPrimaryIsKilled() {
        switchAtEachStep(() -> kill(eu.owner(Slot.COUNT - 1)));
    }

    @Simulated
    void theRunnerIsPausedUntilAnotherOneHasTakenItsPlace() {
        switchAtEachStep(() -> {
            SimulatedServer runner = eu.runner();
            return () -> {
                assertThat(runner.host().pause()).isTrue();
                Pause.ms(FAULT_MS);
                runner.host().resume();
            };
        });
    }

    @Simulated
    void theLineIsCut() {
        switchAtEachStep(() -> () -> {
            line.cut();
            Pause.ms(FAULT_MS);
            line.reset();
            line.heal();
        });
    }

    private Fault kill(SimulatedServer server) {
        return () -> {
            server.kill(true);
            Pause.ms(FAULT_MS);
            server.start();
        };
    }

    private void switchAtEachStep(Supplier<Fault> faults) {
        start(new Shape(3, 1), new Shape(2, 0));
        granary("follow", eu.address(), us.address(), "--standby");
        ListWriters writers = new ListWriters(eu, us);
        try (writers) {
            writers.awaitWritesAt(eu);
            for (Step step : Step.values()) {
                switchTo(us, step, faults.get());
                writers.awaitWritesAt(us);
                switchTo(eu, step, faults.get());
                writers.awaitWritesAt(eu);
            }
        }
        writers.verify(eu, 2 * Step.values().length);
        soon(() -> assertThat(us.contents()).isEqualTo(eu.contents()));
    }

    private void switchTo(Site next, Step step, Fault fault) {
        Simulation.note("the switch to " + next + " is disturbed at " + step);
        int first = Simulation.lines().size();
        CompletableFuture<Run> run = CompletableFuture.supplyAsync(() -> next.granary("take-over", next.address()),
                Thread.ofPlatform()::start);
        for (int index = first; !hasState(index, step.state, run); index++) {
            assertThat(index - first).isLessThan(1000);
        }
        Pause.ms(step.afterMs);
        fault.happen();
        Run result = run.join();
        assertThat(result.code()).as("%s%s", result.out(), result.err()).isZero();
        assertThat(result.err()).doesNotContain("does not follow yet");
        eu.awaitWhole();
    }

    private static boolean hasState(int index, String state, CompletableFuture<Run> run) {
        assertThat(Simulation.awaitLine(index, LINE_MS)).as(() -> "no node is " + state + ": " + run.getNow(null)).isTrue();
        return Simulation.lines().get(index).text().contains("This site is " + state + " in epoch");
    }
}
