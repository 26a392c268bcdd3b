package io.granary.node.condition;

import io.granary.node.config.LongSetting;
import io.granary.node.log.NodeLog;
import io.granary.node.system.ControlGroup;
import io.granary.node.system.Machine;
import org.jspecify.annotations.Nullable;

/** Warns at once if the machine, or the container, has less memory than the rule of the manual gives a node with its {@code maxmemory}. */
public final class MemoryAdvice {

    private static final long MEGABYTE = 1 << 20;

    /** What the JVM needs in a busy node: its heap, classes, compiled code and threads. */
    private static final long JVM_BYTES = 128 * MEGABYTE;

    /** The data with their gaps, and as much again: for the new data of a replica in a full sync, or for the buffers of a primary. */
    private static final double DATA_FACTOR = 2.5;

    private MemoryAdvice() {}

    /** Checks {@code maxmemory} now and after each change. */
    public static void follow(LongSetting limit, NodeLog log) {
        give(limit, log);
        limit.onChange(() -> give(limit, log));
    }

    private static void give(LongSetting limit, NodeLog log) {
        // an operator who has limited the process expects that it keeps to the limit
        String advice = limit.value() == 0 && ControlGroup.ofThisProcess() == null ? null : of(limit.value(), Machine.memoryBytes());
        if (advice != null) {
            log.warning(advice);
        }
    }

    /** The memory that the machine or container of a node with this {@code maxmemory} needs. */
    public static long neededBytes(long limit) {
        return (long) (limit * DATA_FACTOR + JVM_BYTES);
    }

    /** The highest {@code maxmemory} for a machine or container. */
    public static long fittingLimit(long machineBytes) {
        return (long) ((machineBytes - JVM_BYTES) / DATA_FACTOR);
    }

    /** The warning, or null if everything fits. Both arguments are in bytes. */
    static @Nullable String of(long limit, long machine) {
        long fitting = fittingLimit(machine);
        if (limit != 0 && limit <= fitting) {
            return null;
        }
        String rule = "A node needs two and a half times its maxmemory, and 128 MB more. ";
        String remedy = fitting >= MEGABYTE ? "Set maxmemory to " + fitting / MEGABYTE + "mb or less." : "Give the node more memory.";
        if (limit == 0) {
            return "maxmemory is not set, so the system kills the node when its data outgrow " + machine / MEGABYTE + " MB. "
                    + rule + remedy;
        }
        return "maxmemory does not fit: it is " + limit / MEGABYTE + " MB, but there are only " + machine / MEGABYTE + " MB. " + rule
                + "With less, it may drop replicas and clients, and the system may kill it during a full sync. " + remedy;
    }
}
