package io.granary.node.replay;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/** How much of its primaries' streams this node has applied in parallel. From any thread. */
public final class ParallelMetrics {

    private final LongAdder nanos = new LongAdder();
    private final LongAdder assisted = new LongAdder();

    /** The time of all work that any event loop could take. */
    public long micros() {
        return TimeUnit.NANOSECONDS.toMicros(nanos.sum());
    }

    /** The commands that other event loops than that of the connection have applied. */
    public long assistedCommands() {
        return assisted.sum();
    }

    void worked(long moreNanos) {
        nanos.add(moreNanos);
    }

    void assisted(int commands) {
        assisted.add(commands);
    }
}
