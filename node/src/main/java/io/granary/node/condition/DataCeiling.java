package io.granary.node.condition;

import io.granary.node.process.MemoryBudget;
import io.granary.node.process.MemoryPressure;
import io.granary.slots.command.CommandException;
import java.util.concurrent.TimeUnit;

/**
 * The size up to which the {@link MemoryBudget} lets the data grow. It matters if {@code maxmemory} is not set, or is too high.
 *
 * <p>The ceiling stops growth, but never sinks below the data. So neither a start with too many data, nor a lower limit, nor a large buffer
 * evicts a key. Only a write does, to make room for itself. From any thread.
 */
final class DataCeiling {

    /** It begins with the words of Redis, which clients know. */
    static final CommandException REACHED = new CommandException("OOM command not allowed when used memory > 'memory-limit'.");

    /** For so long, writes wait for the buffers to give way. Then they are refused. */
    private static final long STALL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final MemoryBudget budget;
    private volatile long bytes = Long.MAX_VALUE;
    private volatile boolean near;

    DataCeiling(MemoryBudget budget) {
        this.budget = budget;
    }

    /** @param applies false while the data come from a file or a primary */
    void follow(long dataBytes, boolean applies) {
        long fitting = budget.dataBytesMax();
        bytes = applies ? Math.max(fitting, Math.min(bytes, dataBytes)) : Long.MAX_VALUE;
        near = budget.pressure() != MemoryPressure.NONE || dataBytes > fitting / 2;
    }

    /** The highest number if there is no ceiling. */
    long bytes() {
        return bytes;
    }

    /** Whether each write has to check the ceiling. Far below it, the regular reviews are enough. */
    boolean isNear() {
        return near;
    }

    /** Whether no write may add data, however few they are. */
    boolean isClosed() {
        return bytes != Long.MAX_VALUE && budget.pressure() == MemoryPressure.FULL;
    }

    /** Whether it {@link #isClosed}, although the buffers have had the time to give way. */
    boolean staysClosed() {
        return isClosed() && budget.pressureNanos() >= STALL_NANOS;
    }

    /** Whether it {@link #isClosed}, but may open in a moment. */
    boolean stallsWrites() {
        return isClosed() && budget.recount() == MemoryPressure.FULL && budget.pressureNanos() < STALL_NANOS;
    }
}
