package io.granary.node.condition;

import io.granary.node.process.MemoryBudget;
import io.granary.node.process.MemoryConsumer;
import io.granary.node.process.MemoryPressure;
import io.granary.slots.command.CommandException;
import java.util.concurrent.TimeUnit;

/**
 * The size up to which the {@link MemoryBudget} lets the data grow. It matters if {@code maxmemory} is not set or is too high, or if
 * the JVM is larger than planned.
 *
 * <p>The ceiling stops growth, and sinks below the data only in a lasting shortage. So a burst or a large buffer evicts no key. Even then
 * only writes evict, so a start with too many data loses none.
 *
 * <p>The usual ceiling leaves room for buffers. A node may have run without this room before it had a limit. So its {@code maxmemory} and
 * the data that it has loaded come first, as far as they fit at all. From any thread.
 */
final class DataCeiling {

    /** It begins with the words of Redis, which clients know. */
    static final CommandException REACHED = new CommandException("OOM command not allowed when used memory > 'memory-limit'.");

    /** For so long, writes wait for the buffers to give way. Then they are refused. */
    private static final long STALL_NANOS = TimeUnit.SECONDS.toNanos(1);
    /** The same for a cache, which needs the time to tell a lasting shortage from a burst, and to evict keys. */
    private static final long CACHE_STALL_NANOS = TimeUnit.SECONDS.toNanos(7);

    private final MemoryBudget budget;
    private volatile long bytes = Long.MAX_VALUE;
    private volatile boolean near;
    private volatile long stallNanos = STALL_NANOS;
    /** The size of the data when the ceiling began to apply. */
    private volatile long loadedBytes;

    DataCeiling(MemoryBudget budget) {
        this.budget = budget;
    }

    /** Sets whether the node may evict keys. */
    void evicts(boolean may) {
        stallNanos = may ? CACHE_STALL_NANOS : STALL_NANOS;
    }

    /** @param applies false while the data come from a file or a primary */
    void follow(long dataBytes, long maxmemory, boolean applies) {
        if (bytes == Long.MAX_VALUE) {
            loadedBytes = dataBytes;
        }
        long fitting = fittingBytes(maxmemory);
        long kept = Math.min(Math.min(bytes, dataBytes), budget.sizing().lastingDataBytesMax());
        bytes = applies ? Math.max(fitting, kept) : Long.MAX_VALUE;
        near = budget.pressure() != MemoryPressure.NONE || dataBytes > fitting / 2;
    }

    private long fittingBytes(long maxmemory) {
        long usual = budget.sizing().dataBytesMax();
        if (Math.max(maxmemory, loadedBytes) <= usual) {
            return usual;
        }
        long tight = budget.sizing().tightDataBytesMax();
        return Math.max(usual, maxmemory > 0 && maxmemory <= tight ? maxmemory : Math.min(loadedBytes, tight));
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
        return bytes != Long.MAX_VALUE && budget.pressure().stops(MemoryConsumer.DATA);
    }

    /** Whether it {@link #isClosed}, although the buffers have had the time to give way. */
    boolean staysClosed() {
        return isClosed() && budget.pressureNanos() >= stallNanos;
    }

    /** Whether it {@link #isClosed}, but may open in a moment. */
    boolean stallsWrites() {
        return isClosed() && budget.recount().stops(MemoryConsumer.DATA) && budget.pressureNanos() < stallNanos;
    }
}
