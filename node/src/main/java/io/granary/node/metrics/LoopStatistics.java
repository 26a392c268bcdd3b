package io.granary.node.metrics;

import java.util.HashMap;
import java.util.Map;

/**
 * The counters of one event loop since the start. Only that event loop writes them. Other threads read them without a lock, so
 * a sum may miss the last few commands. No counter ever decreases: see {@link Statistics#reset}.
 */
public final class LoopStatistics {

    /** Beyond this number, only codes of the server get a counter, so that clients cannot make the map grow without limit. */
    private static final int ERROR_CODES_MAX = 128;
    private static final int ERROR_CODE_LENGTH_MAX = 64;

    final long[] calls;
    final long[] nanos;
    final long[] rejected;
    final long[] failed;
    final CommandDurations durations;
    private volatile Map<String, Long> errors = Map.of();
    long commands;
    long inputBytes;
    long outputBytes;
    long reads;
    long writes;
    long errorReplies;
    long changes;
    long cycles;
    long cycleNanos;
    long cycleNanosMax;
    long cycleCommandsMax;
    long choreNanos;
    private long commandsBeforeCycle;
    private volatile boolean maximaForgotten;
    private boolean skipsNextError;

    public LoopStatistics(int commandCount) {
        calls = new long[commandCount];
        nanos = new long[commandCount];
        rejected = new long[commandCount];
        failed = new long[commandCount];
        durations = new CommandDurations(commandCount);
    }

    /** Notes a call of the command with this index that took so long; its duration also in the histogram if wanted. */
    public void called(int command, long elapsedNanos, boolean tracked) {
        commands++;
        calls[command]++;
        nanos[command] += elapsedNanos;
        if (tracked) {
            durations.note(command, elapsedNanos);
        }
    }

    /** The number of commands since the node has started. */
    public long commands() {
        return commands;
    }

    /** The number of error replies since the node has started. */
    public long errorReplies() {
        return errorReplies;
    }

    /** How long this loop has run requests since the node has started. */
    public long requestNanos() {
        return cycleNanos - choreNanos;
    }

    /** How often the command was called on this loop since the node has started. */
    public long calls(int command) {
        return calls[command];
    }

    /** Notes that the body of the command answered with an error. */
    public void failed(int command) {
        failed[command]++;
    }

    /** Notes that the command was refused before it ran. */
    public void rejected(int command) {
        rejected[command]++;
    }

    /** The next error reply is not counted, because it repeats an error that was already counted. */
    public void skipNextError() {
        skipsNextError = true;
    }

    /** Notes an error reply; {@code text} begins with its code. */
    public void error(String text) {
        if (skipsNextError) {
            skipsNextError = false;
            return;
        }
        errorReplies++;
        int end = text.indexOf(' ');
        String code = end < 0 ? text : text.substring(0, end);
        if (code.length() > ERROR_CODE_LENGTH_MAX) {
            return;
        }
        Map<String, Long> counts = new HashMap<>(errors);
        if (counts.size() >= ERROR_CODES_MAX && !counts.containsKey(code) && !ErrorCodes.isOfServer(code)) {
            return;
        }
        counts.merge(code, 1L, Long::sum);
        errors = counts;
    }

    /** Notes changes of the data. */
    public void changed(long count) {
        changes += count;
    }

    /** Notes a read of so many bytes. */
    public void inputBytes(long bytes) {
        reads++;
        inputBytes += bytes;
    }

    /** Notes a write of so many bytes. */
    public void outputBytes(long bytes) {
        writes++;
        outputBytes += bytes;
    }

    /** Counts a batch of requests from one read, and its duration. */
    public void cycle(long elapsedNanos) {
        if (maximaForgotten) {
            cycleNanosMax = 0;
            cycleCommandsMax = 0;
            maximaForgotten = false;
        }
        cycles++;
        cycleNanos += elapsedNanos;
        cycleNanosMax = Math.max(cycleNanosMax, elapsedNanos);
        cycleCommandsMax = Math.max(cycleCommandsMax, commands - commandsBeforeCycle);
        commandsBeforeCycle = commands;
    }

    /** Counts a piece of the node's housekeeping on this event loop, and its duration. */
    public void chore(long elapsedNanos) {
        choreNanos += elapsedNanos;
        cycle(elapsedNanos);
    }

    Map<String, Long> errors() {
        return errors;
    }

    /** Adds the counters of another event loop, but neither its maxima nor its histograms. */
    void add(LoopStatistics other) {
        add(calls, other.calls);
        add(nanos, other.nanos);
        add(rejected, other.rejected);
        add(failed, other.failed);
        Map<String, Long> counts = new HashMap<>(errors);
        other.errors.forEach((code, count) -> counts.merge(code, count, Long::sum));
        errors = counts;
        commands += other.commands;
        inputBytes += other.inputBytes;
        outputBytes += other.outputBytes;
        reads += other.reads;
        writes += other.writes;
        errorReplies += other.errorReplies;
        cycles += other.cycles;
        cycleNanos += other.cycleNanos;
        choreNanos += other.choreNanos;
    }

    private static void add(long[] sum, long[] part) {
        for (int i = 0; i < sum.length; i++) {
            sum[i] += part[i];
        }
    }

    /** Drops the histograms, and asks the event loop to reset its maxima. A command that ends meanwhile may count in no histogram. */
    void forgetDurations() {
        durations.clear();
        maximaForgotten = true;
    }

    /** Whether the maxima were reset, but the event loop has not cleared them yet. */
    boolean maximaForgotten() {
        return maximaForgotten;
    }
}
