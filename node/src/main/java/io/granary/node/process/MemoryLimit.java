package io.granary.node.process;

import io.granary.node.config.Configuration;
import io.granary.node.config.LongSetting;
import io.granary.node.system.Clock;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The limit of a {@link MemoryBudget}: the lower of {@code memory-limit} and the cgroup limit, or else the memory of the machine. All may
 * change at run time. A node inside another program has only {@code memory-limit}.
 */
public final class MemoryLimit {

    private static final long NONE = Long.MAX_VALUE;
    private static final long POLL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long STEP_DIVISOR = 64;
    private static final long STEP_BYTES_MAX = 128L << 20;
    /** A small process grows as fast as a large one, so its steps are up to twice as large a part. */
    private static final long SMALL_STEP_BYTES = 8L << 20;

    /** The resident files of the JVM and its libraries are larger. */
    private static final long PROGRAM_BYTES = 16L << 20;

    private final LongSetting configured;
    private final @Nullable MemoryMeter meter;
    private final Clock clock;
    private volatile long systemBytes;
    private volatile long machineBytes;
    private long polledNanos;

    MemoryLimit(Configuration configuration, @Nullable MemoryMeter meter, Clock clock) {
        this.meter = meter;
        this.clock = clock;
        configured = configuration.number("memory-limit");
        systemBytes = meter == null ? NONE : meter.limitBytes();
        machineBytes = meter == null ? NONE : meter.machineLimitBytes();
        polledNanos = clock.nanos();
    }

    /** Reads the limits of the system if that is due, and returns whether one has changed. Only one thread calls this. */
    boolean poll() {
        if (meter == null || clock.nanos() - polledNanos < POLL_NANOS) {
            return false;
        }
        polledNanos = clock.nanos();
        long before = systemBytes;
        long machineBefore = machineBytes;
        systemBytes = meter.limitBytes();
        machineBytes = meter.machineLimitBytes();
        return systemBytes != before || machineBytes != machineBefore;
    }

    boolean isSet() {
        return bytesOrMax() != NONE;
    }

    /** Whether the operator has given the node a limit, with {@code memory-limit} or a cgroup. */
    public boolean isAssigned() {
        return assignedBytes() != NONE;
    }

    /** For a message: where the limit comes from. */
    public String origin() {
        return isAssigned() ? "memory-limit" : "the machine's memory, shared with other processes";
    }

    /** The limit in force; 0 for none. */
    public long bytes() {
        long bytes = bytesOrMax();
        return bytes == NONE ? 0 : bytes;
    }

    /** The limit in force; the highest number for none. */
    long bytesOrMax() {
        long assigned = assignedBytes();
        return assigned == NONE ? machineBytes : assigned;
    }

    /** The limit of the cgroup; the highest number for none. */
    long systemBytes() {
        return systemBytes;
    }

    /** See {@link MemoryMeter#machineAvailableBytes}. */
    long machineAvailableBytes() {
        return meter == null ? NONE : meter.machineAvailableBytes();
    }

    private long assignedBytes() {
        long bytes = configured.value();
        return Math.min(systemBytes, bytes == 0 ? NONE : bytes);
    }

    /** The unit of the pressure levels: about 1/64 of the limit. */
    public long stepBytes() {
        long part = bytesOrMax() / STEP_DIVISOR;
        return Math.clamp(part, Math.min(2 * part, SMALL_STEP_BYTES), STEP_BYTES_MAX);
    }

    /** The memory that stays free for small buffers, and for work that can no longer be refused. */
    public long reserveBytes() {
        return 2 * stepBytes();
    }

    /** The memory that a consumer has to leave free. */
    public long freeBytesFor(MemoryConsumer consumer) {
        return consumer.freeQuarters * stepBytes() / 2;
    }

    /**
     * By how much a script or transaction may grow after its first write, whatever other consumers hold: the reserve, up to a limit of
     * 1 GB. Writes begin only while a step is free, and the pages of the program provide the rest.
     */
    public long unitBytes() {
        return stepBytes() + programBytes();
    }

    /** By how much such a unit may exceed the limit. It displaces pages of the program, which count although Linux can drop them. */
    public long programBytes() {
        return Math.min(stepBytes(), PROGRAM_BYTES);
    }

    /** A consumer may keep so many bytes under any pressure. A healthy replica or client is a little behind, too. */
    public long keptBytes() {
        return stepBytes() / 2;
    }
}
