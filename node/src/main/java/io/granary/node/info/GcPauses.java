package io.granary.node.info;

import io.granary.node.config.Configuration;
import io.granary.node.config.LongSetting;
import io.granary.node.metrics.LatencyEvents;
import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.ProblemReport;
import io.granary.node.problem.ProblemSource;
import io.granary.node.process.MemoryMeter;
import io.granary.node.system.Clock;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The recent GC pauses of the process, for LATENCY, INFO and the list of problems.
 *
 * <p>One thread polls the counters of each collector, because the JVM's notifications allocate after each collection. If a
 * collector has run several times between two polls, their mean counts.
 */
public final class GcPauses implements ProblemSource {

    public static final long PERIOD_MS = 100;

    private static final long RECENT_MINUTES = 10;
    /** A pause is a problem from this part of the node timeout on, but not below {@link #PROBLEM_MS_MIN}. */
    private static final long TIMEOUT_DIVISOR = 4;
    private static final long PROBLEM_MS_MIN = 1000;

    private record Pause(long ms, long atNanos) {}

    private final LatencyEvents latency;
    private final Clock clock;
    private final boolean clustered;
    private final LongSetting thresholdMs;
    private final LongSetting nodeTimeoutMs;
    private List<MemoryMeter.Pauses> seen = List.of();
    /** The recent pauses that are longer than all later ones, the oldest first. */
    private final Deque<Pause> longest = new ArrayDeque<>();

    public GcPauses(Configuration configuration, LatencyEvents latency, Clock clock) {
        this.latency = latency;
        this.clock = clock;
        clustered = configuration.flag("cluster-enabled").value();
        thresholdMs = configuration.number("latency-monitor-threshold");
        nodeTimeoutMs = configuration.number("cluster-node-timeout");
    }

    /** Records the pauses since the last call. */
    public void poll(MemoryMeter meter) {
        List<MemoryMeter.Pauses> now = meter.pauses();
        for (int i = 0; i < now.size(); i++) {
            MemoryMeter.Pauses before = seen.isEmpty() ? new MemoryMeter.Pauses(0, 0) : seen.get(i);
            long count = now.get(i).count() - before.count();
            if (count > 0) {
                add((now.get(i).ms() - before.ms()) / count);
            }
        }
        seen = now;
    }

    synchronized void add(long ms) {
        if (thresholdMs.value() > 0 && ms >= thresholdMs.value()) {
            latency.add("gc-pause", clock.unixMs() / 1000, ms);
        }
        while (!longest.isEmpty() && longest.getLast().ms() <= ms) {
            longest.removeLast();
        }
        longest.add(new Pause(ms, clock.nanos()));
    }

    /** The longest pause of the last ten minutes. */
    synchronized long longestMs() {
        while (!longest.isEmpty() && clock.nanos() - longest.getFirst().atNanos() > TimeUnit.MINUTES.toNanos(RECENT_MINUTES)) {
            longest.removeFirst();
        }
        return longest.isEmpty() ? 0 : longest.getFirst().ms();
    }

    @Override
    public void report(ProblemReport report) {
        long ms = longestMs();
        if (clustered && ms >= Math.max(PROBLEM_MS_MIN, nodeTimeoutMs.value() / TIMEOUT_DIVISOR)) {
            report.add(Problem.of(ProblemCode.GC_PAUSE, Effect.NONE, "had a GC pause of " + ms + " ms in the last " + RECENT_MINUTES
                    + " minutes, and its cluster-node-timeout is " + nodeTimeoutMs.value() + " ms").fact("pause-ms", ms));
        }
    }
}
