package io.granary.node.process;

import io.granary.node.system.Clock;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The memory usage of a node: a counter for each {@link MemoryPart}, and the {@link UncountedMemory}. A node inside another program has no
 * {@link MemoryMeter}, so its usage is that of the counters. From any thread.
 */
public final class MemoryLedger {

    private static final MemoryPart[] PARTS = MemoryPart.values();

    private final MemoryLimit limit;
    private final @Nullable MemoryMeter meter;
    private final @Nullable UncountedMemory uncounted;
    private final AtomicReferenceArray<LongSupplier> counters = new AtomicReferenceArray<>(PARTS.length);

    MemoryLedger(MemoryLimit limit, @Nullable MemoryMeter meter, Clock clock) {
        this.limit = limit;
        this.meter = meter;
        uncounted = meter == null ? null : new UncountedMemory(meter, clock);
        for (int i = 0; i < PARTS.length; i++) {
            counters.set(i, () -> 0);
        }
    }

    /** Adds a counter to a part. It must not wait for a lock that a thread may hold while it asks the budget. */
    public void count(MemoryPart part, LongSupplier bytes) {
        counters.updateAndGet(part.ordinal(), others -> () -> others.getAsLong() + bytes.getAsLong());
    }

    public long bytes(MemoryPart part) {
        return Math.max(0, counters.get(part.ordinal()).getAsLong());
    }

    /** All that counts towards the limit. */
    public long usedBytes() {
        long counted = countedBytes();
        return uncounted == null ? counted : counted + uncounted.bytes(counted, limit.bytesOrMax());
    }

    /** The {@link #usedBytes} without the buffers that can give way. */
    public long unyieldingBytes() {
        return usedBytes() - socketBytes() - Arrays.stream(PARTS).filter(MemoryPart::isBuffer).mapToLong(this::bytes).sum();
    }

    /** What is used beside the parts, above all by the JVM. */
    public long runtimeBytes() {
        return uncounted == null ? 0 : Math.max(0, uncounted.bytes(countedBytes(), limit.bytesOrMax()));
    }

    /** Whether the files of a tmpfs count towards the limit. */
    public boolean includesTmpfs() {
        return meter != null && meter.includesTmpfs();
    }

    /** The part of {@link #runtimeBytes} that the kernel holds in socket buffers, at the latest measurement. */
    public long socketBytes() {
        return meter == null ? 0 : meter.socketBytes();
    }

    /** See {@link MemoryMeter#countMappings}. */
    public void countMappings(int change) {
        if (meter != null) {
            meter.countMappings(change);
        }
    }

    private long countedBytes() {
        long sum = 0;
        for (MemoryPart part : PARTS) {
            sum += bytes(part);
        }
        return sum;
    }

    /** Whether another kind of buffers holds more than so many bytes. */
    boolean hasLargerBuffer(MemoryPart part, long bytes) {
        for (MemoryPart other : PARTS) {
            if (other != part && other.isBuffer() && bytes(other) > bytes) {
                return true;
            }
        }
        return false;
    }

    /** Whether the usage includes the JVM. */
    public boolean isMeasured() {
        return uncounted != null;
    }

    /** Adapts the measurement and the allocator of the process to a new limit. */
    void followLimit() {
        if (meter != null && limit.isSet()) {
            meter.retainAtMost(limit.keptBytes());
        }
        invalidate();
    }

    /** Lets the next read measure the process. */
    public void invalidate() {
        if (uncounted != null) {
            uncounted.forget();
        }
    }

    /** The same, if the process has had the time to take what was free. */
    void invalidateIfOld() {
        if (uncounted != null) {
            uncounted.forgetIfOld();
        }
    }

    /** See {@link UncountedMemory#trim}. */
    boolean trim(boolean urgent) {
        return uncounted != null && uncounted.trim(urgent);
    }

    /** See {@link MemoryMeter#releaseForRequest}. It causes a GC pause if the Java heap has grown. */
    public void releaseForRequest(MemoryMeter.Refusal refusal) {
        if (meter != null) {
            meter.releaseForRequest(limit.keptBytes(), refusal);
            invalidate();
        }
    }

    /** See {@link UncountedMemory#release}. */
    boolean release() {
        return uncounted != null && uncounted.release(countedBytes(), limit.bytesOrMax(), limit.keptBytes());
    }
}
