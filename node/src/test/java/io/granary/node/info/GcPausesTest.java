package io.granary.node.info;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.config.Configuration;
import io.granary.node.fault.Faults;
import io.granary.node.kit.LateClock;
import io.granary.node.log.NodeLog;
import io.granary.node.metrics.LatencyEvents;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.Problems;
import io.granary.node.process.Shutdown;
import io.granary.slots.SlotSet;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class GcPausesTest {

    private final LateClock clock = new LateClock();
    private final LatencyEvents latency = new LatencyEvents();
    private final GcPauses pauses = new GcPauses(Configuration.of(
            "--cluster-enabled", "yes", "--cluster-node-timeout", "8000", "--latency-monitor-threshold", "50"), latency, clock);

    @Test
    void aPauseIsALatencyEventFromTheThresholdOn() {
        pauses.add(49);
        assertThat(latency.all()).isEmpty();
        pauses.add(50);
        assertThat(latency.find("gc-pause").maxMs()).isEqualTo(50);
    }

    @Test
    void aPauseNearTheNodeTimeoutIsAProblemForTenMinutes() {
        Faults faults = new Faults(NodeLog.silent(), clock, new Shutdown(), () -> { });
        Problems problems = new Problems(List.of(pauses), () -> SlotSet.ALL, clock, faults);
        pauses.add(3);
        pauses.add(2000);
        clock.advance(TimeUnit.MINUTES.toMillis(6));
        pauses.add(1999);
        pauses.add(3);
        assertThat(problems.now()).map(open -> open.problem().code()).containsExactly(ProblemCode.GC_PAUSE);
        clock.advance(TimeUnit.MINUTES.toMillis(5));
        assertThat(pauses.longestMs()).isEqualTo(1999);
        assertThat(problems.now()).isEmpty();
    }
}
