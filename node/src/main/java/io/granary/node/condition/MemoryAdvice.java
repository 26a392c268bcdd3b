package io.granary.node.condition;

import io.granary.node.config.Configuration;
import io.granary.node.config.LongSetting;
import io.granary.node.log.NodeLog;
import io.granary.node.process.DataSizing;
import io.granary.node.process.MemoryBudget;
import org.jspecify.annotations.Nullable;

/**
 * The rule of the manual for the {@code maxmemory} of one node.
 *
 * @param memoryBytes its memory limit, or else the memory of its machine
 * @param limited whether it has a memory limit. Redis, Valkey and embedded nodes may need a second copy of their data instead
 */
public record MemoryAdvice(long memoryBytes, boolean limited) {

    /** What too high a {@code maxmemory} costs. Continues "the node". */
    static final String RISK = "has too little free memory for clients and replicas when it is full";

    private static final long MEGABYTE = 1 << 20;

    /** What a node without a limit needs beside its data: the heap, classes, compiled code and threads. */
    private static final long JVM_BYTES = 128 * MEGABYTE;

    /** The data with their gaps, and as much again: for the new data of a replica in a full sync, or for the buffers of a primary. */
    private static final double DATA_FACTOR = 2.5;

    /** Warns if {@code maxmemory} does not fit, now and after each change. */
    public static void follow(Configuration configuration, MemoryBudget budget, NodeLog log) {
        LongSetting maxmemory = configuration.number("maxmemory");
        Runnable check = () -> {
            MemoryAdvice advice = against(maxmemory.value(), budget);
            if (advice != null) {
                log.warning(advice.warning(maxmemory.value()));
            } else if (maxmemory.isAuto() && !budget.isLimited()) {
                log.warning("maxmemory auto has no effect, because this embedded node has no memory-limit");
            }
        };
        check.run();
        maxmemory.onChange(check::run);
    }

    /** The rule that this {@code maxmemory} breaks; null if it fits, or if an embedded node has no limit. */
    public static @Nullable MemoryAdvice against(long maxmemory, MemoryBudget budget) {
        if (!budget.isLimited()) {
            return null;
        }
        MemoryAdvice advice = new MemoryAdvice(budget.limit().bytes(), true);
        // a node inside another program pays for no JVM, so its automatic value is higher
        return maxmemory > Math.max(advice.fittingBytes(), budget.sizing().automaticBytes()) ? advice : null;
    }

    /** The memory that the node needs for this {@code maxmemory}. */
    public long neededBytes(long maxmemory) {
        return limited ? DataSizing.limitFor(maxmemory) : (long) ((double) maxmemory * DATA_FACTOR + JVM_BYTES);
    }

    /** The highest {@code maxmemory}. */
    public long fittingBytes() {
        return limited ? DataSizing.dataBytes(memoryBytes) : (long) ((double) (memoryBytes - JVM_BYTES) / DATA_FACTOR);
    }

    String warning(long maxmemory) {
        return "maxmemory does not fit: it is " + maxmemory / MEGABYTE + " MB, but there are only " + memoryBytes / MEGABYTE
                + " MB. The node " + RISK + ". Set maxmemory to auto, which is " + fittingBytes() / MEGABYTE + " MB, or give the node "
                + Math.ceilDiv(neededBytes(maxmemory), MEGABYTE) + " MB.";
    }
}
