package io.granary.node.condition;

import io.granary.node.config.Configuration;
import io.granary.node.config.LongSetting;
import io.granary.node.log.NodeLog;
import io.granary.node.process.DataSizing;
import io.granary.node.process.MemoryBudget;
import io.granary.node.system.Machine;
import org.jspecify.annotations.Nullable;

/**
 * The rule of the manual for the {@code maxmemory} of one node.
 *
 * @param memoryBytes its memory limit, or else the memory of its machine
 * @param limited whether it has a memory limit. Otherwise it loads a full sync beside its old data, and keeps all buffers in memory
 */
public record MemoryAdvice(long memoryBytes, boolean limited) {

    private static final long MEGABYTE = 1 << 20;

    /** What a node without a limit needs beside its data: the heap, classes, compiled code and threads. */
    private static final long JVM_BYTES = 128 * MEGABYTE;

    /** The data with their gaps, and as much again: for the new data of a replica in a full sync, or for the buffers of a primary. */
    private static final double DATA_FACTOR = 2.5;

    /** Warns if {@code maxmemory} does not fit, now and after each change. */
    public static void follow(Configuration configuration, MemoryBudget budget, NodeLog log) {
        LongSetting maxmemory = configuration.number("maxmemory");
        Runnable check = () -> {
            MemoryAdvice advice = maxmemory.value() == 0 ? null : against(maxmemory.value(), budget, Machine.memoryBytes());
            if (advice != null) {
                log.warning(advice.warning(maxmemory.value()));
            } else if (maxmemory.isAuto() && !budget.isLimited()) {
                log.warning("maxmemory auto has no effect, because the node has no memory limit. Set memory-limit, or limit its container");
            }
        };
        check.run();
        maxmemory.onChange(check::run);
    }

    /** The rule that this {@code maxmemory} breaks; null if it fits. */
    public static @Nullable MemoryAdvice against(long maxmemory, MemoryBudget budget, long machineBytes) {
        MemoryAdvice advice = new MemoryAdvice(budget.isLimited() ? budget.limit().bytes() : machineBytes, budget.isLimited());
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

    /** What a higher {@code maxmemory} costs. Continues "the node". */
    public String risk() {
        return limited ? "has too little free memory for clients and replicas when it is full" : "may be killed during a full sync";
    }

    String warning(long maxmemory) {
        return "maxmemory does not fit: it is " + maxmemory / MEGABYTE + " MB, but there are only " + memoryBytes / MEGABYTE
                + " MB. The node " + risk() + ". " + (limited
                ? "Set maxmemory to auto, which is " + fittingBytes() / MEGABYTE + " MB, or give the node "
                        + Math.ceilDiv(neededBytes(maxmemory), MEGABYTE) + " MB."
                : "Set memory-limit to the memory that the node may use, and maxmemory to auto.");
    }
}
