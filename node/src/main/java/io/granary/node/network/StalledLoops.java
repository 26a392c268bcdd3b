package io.granary.node.network;

import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.ProblemReport;
import io.granary.node.problem.ProblemSource;
import io.granary.node.problem.Problems;
import io.granary.node.system.Clock;
import java.util.concurrent.TimeUnit;

/**
 * Reports event loops that run no tasks. A probe wakes each event loop, so only an operator or a monitor starts one. The next list then
 * shows a probe that still waits.
 */
public final class StalledLoops implements ProblemSource {

    private final WaitProbe probe;

    public StalledLoops(EventLoops loops, Clock clock) {
        probe = new WaitProbe(loops, clock);
    }

    @Override
    public void asked() {
        probe.waitNanos();
    }

    @Override
    public void report(ProblemReport report) {
        long ms = TimeUnit.NANOSECONDS.toMillis(probe.stillWaitsNanos());
        if (ms >= Problems.MOMENT_MS) {
            report.ifLasting().addForOwnSlots(Problem.of(ProblemCode.LOOP_STALLED, Effect.NO_SERVICE,
                    "has an event loop that has not served its clients for " + ms / 1000 + " s"));
        }
    }
}
