package io.granary.node.metrics;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToLongFunction;

/** What all event loops of a node have counted since the start or the last reset, summed when asked. */
public final class Statistics {

    private final List<LoopStatistics> loops;

    /** The sums at the last reset. They are subtracted from the current ones. */
    private volatile LoopStatistics before;

    public Statistics(List<LoopStatistics> loops) {
        this.loops = List.copyOf(loops);
        before = new LoopStatistics(commandCount());
    }

    private int commandCount() {
        return loops.getFirst().calls.length;
    }

    public long commands() {
        return sum(loop -> loop.commands);
    }

    /** Changes of the data since the start: a reset does not forget them. */
    public long changes() {
        long sum = 0;
        for (LoopStatistics loop : loops) {
            sum += loop.changes;
        }
        return sum;
    }

    public long inputBytes() {
        return sum(loop -> loop.inputBytes);
    }

    public long outputBytes() {
        return sum(loop -> loop.outputBytes);
    }

    /** Reads from clients' sockets. */
    public long reads() {
        return sum(loop -> loop.reads);
    }

    /** Writes to clients' sockets. */
    public long writes() {
        return sum(loop -> loop.writes);
    }

    /** The number of cycles of the event loops. A cycle runs the requests of one read, or a piece of housekeeping. */
    public long cycles() {
        return sum(loop -> loop.cycles);
    }

    /** The time of all cycles, in nanoseconds. */
    public long cycleNanos() {
        return sum(loop -> loop.cycleNanos);
    }

    /** The longest cycle, in nanoseconds. */
    public long cycleNanosMax() {
        return max(loop -> loop.cycleNanosMax);
    }

    /** The highest number of commands in a cycle. */
    public long cycleCommandsMax() {
        return max(loop -> loop.cycleCommandsMax);
    }

    /** Time of housekeeping, in nanoseconds. */
    public long choreNanos() {
        return sum(loop -> loop.choreNanos);
    }

    /** Time spent in all commands, in nanoseconds. */
    public long commandNanos() {
        return sum(loop -> Arrays.stream(loop.nanos).sum());
    }

    public long errorReplies() {
        return sum(loop -> loop.errorReplies);
    }

    public long calls(int command) {
        return sum(loop -> loop.calls[command]);
    }

    /** Time spent in the command, in nanoseconds. */
    public long nanos(int command) {
        return sum(loop -> loop.nanos[command]);
    }

    public long rejected(int command) {
        return sum(loop -> loop.rejected[command]);
    }

    public long failed(int command) {
        return sum(loop -> loop.failed[command]);
    }

    /** The durations of the command's calls. */
    public LatencyHistogram histogram(int command) {
        LatencyHistogram sum = new LatencyHistogram();
        for (LoopStatistics loop : loops) {
            loop.durations.addTo(sum, command);
        }
        return sum;
    }

    /** How often each error code was answered, by code. */
    public Map<String, Long> errors() {
        Map<String, Long> sum = new TreeMap<>();
        for (LoopStatistics loop : loops) {
            loop.errors().forEach((code, count) -> sum.merge(code, count, Long::sum));
        }
        before.errors().forEach((code, count) -> sum.merge(code, -count, Long::sum));
        sum.values().removeIf(count -> count == 0);
        return sum;
    }

    /**
     * Resets the statistics: CONFIG RESETSTAT. Only the event loops may write their counters, and an idle event loop may not
     * run for a long time. So the counters continue, and this class remembers their current sums and subtracts them.
     */
    public void reset() {
        LoopStatistics now = new LoopStatistics(commandCount());
        loops.forEach(now::add);
        before = now;
        loops.forEach(LoopStatistics::forgetDurations);
    }

    private long sum(ToLongFunction<LoopStatistics> field) {
        long sum = -field.applyAsLong(before);
        for (LoopStatistics loop : loops) {
            sum += field.applyAsLong(loop);
        }
        return sum;
    }

    private long max(ToLongFunction<LoopStatistics> field) {
        return loops.stream().filter(loop -> !loop.maximaForgotten()).mapToLong(field).max().orElse(0);
    }
}
