package io.granary.node.process;

import io.granary.node.config.Configuration;
import io.granary.node.config.LongSetting;
import io.granary.node.system.Clock;
import io.granary.node.system.HumanBytes;
import io.granary.node.system.Machine;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The one limit for all memory of a node: {@code memory-limit}, or that of its control group. Without a limit, only
 * {@link #isLow} and {@link #refusesGrowth} have an effect: they also protect the machine.
 *
 * <p>No consumer has a share of its own, and none reserves anything. The budget adds up the counters of the {@linkplain MemoryPart parts}
 * and the {@link UncountedMemory}. What is left below the limit decides the {@link MemoryPressure}, in steps of about 1/64 of the limit:
 *
 * <pre>
 * free steps   4        3                    2        1        0
 *       NONE   |  LOW   : the data end here  | SHORT  |  FULL  | the system kills the process
 * </pre>
 *
 * <p>The last two steps are the reserve, for small buffers and for all that grows between two checks. A node inside another program has no
 * {@link MemoryMeter}, so its budget depends on its counters alone. Any thread may ask, also with the locks of slots.
 */
public final class MemoryBudget {

    /** A request, a reply or a value up to this size does not ask. */
    public static final long SMALL_BYTES = 128 * 1024;

    private static final long NO_LIMIT = Long.MAX_VALUE;
    private static final MemoryPart[] PARTS = MemoryPart.values();

    private static final long STEP_DIVISOR = 64;
    private static final long STEP_BYTES_MAX = 128L << 20;
    /** A small process grows as fast as a large one, so its steps are up to twice as large a part. */
    private static final long SMALL_STEP_BYTES = 8L << 20;
    private static final int LOW_STEPS = 4;
    private static final int DATA_STEPS = 3;
    private static final int RESERVE_STEPS = 2;

    /** The part of the pages that gaps take before compaction begins. */
    private static final long GAPS_DIVISOR = 32;
    /** A machine is low on memory if less than this part is available. */
    private static final long MACHINE_DIVISOR = 16;
    private static final long LIMIT_PERIOD_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long REFUSAL_LASTS_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final Configuration configuration;
    private final LongSetting configured;
    private final LongSetting backlog;
    private final @Nullable MemoryMeter meter;
    private final @Nullable UncountedMemory uncounted;
    private final Clock clock;
    private final AtomicReferenceArray<LongSupplier> counters = new AtomicReferenceArray<>(PARTS.length);
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private volatile long systemLimitBytes;
    private volatile long limitBytes;
    private volatile MemoryPressure pressure = MemoryPressure.NONE;
    private volatile long knownFreeBytes;
    private volatile long pressureSinceNanos;
    private volatile long refusedNanos;
    private long limitReadNanos;

    /** @param meter null if the node has no process for itself */
    public MemoryBudget(Configuration configuration, @Nullable MemoryMeter meter, Clock clock) {
        this.configuration = configuration;
        this.meter = meter;
        this.clock = clock;
        uncounted = meter == null ? null : new UncountedMemory(meter, clock);
        for (int i = 0; i < PARTS.length; i++) {
            counters.set(i, () -> 0);
        }
        limitReadNanos = clock.nanos();
        refusedNanos = limitReadNanos - REFUSAL_LASTS_NANOS;
        systemLimitBytes = meter == null ? NO_LIMIT : meter.limitBytes();
        backlog = configuration.number("repl-backlog-size");
        configured = configuration.number("memory-limit");
        configured.onChange(this::applyLimit);
        applyLimit();
    }

    /** A budget without a limit. */
    public static MemoryBudget unlimited() {
        return new MemoryBudget(Configuration.initial(), null, Clock.SYSTEM);
    }

    // ---- the limit ----

    /** What {@code maxmemory auto} gives the data of a server: at most 80 % of its limit, and 90 % less the JVM, but at least an eighth. */
    public static long dataBytes(long limitBytes) {
        return Math.max(limitBytes / 8, Math.min(limitBytes / 5 * 4, limitBytes / 10 * 9 - UncountedMemory.JVM_BYTES));
    }

    /** The limit that a server needs for so many bytes of data. */
    public static long limitFor(long dataBytes) {
        long bytes = Math.min(dataBytes, Long.MAX_VALUE / 2);
        return Math.max(Math.ceilDiv(bytes, 4) * 5, Math.ceilDiv(bytes + UncountedMemory.JVM_BYTES, 9) * 10);
    }

    /** The value of {@code maxmemory auto}; 0 without a limit. */
    public long automaticBytes() {
        return meter == null ? limitBytes() / 5 * 4 : dataBytes(limitBytes());
    }

    private void applyLimit() {
        synchronized (configuration) {
            limitBytes = Math.min(systemLimitBytes, configured.value() == 0 ? NO_LIMIT : configured.value());
            if (uncounted != null) {
                uncounted.forget();
            }
            recount();
            configuration.defineAuto("maxmemory", automaticBytes());
        }
    }

    public boolean isLimited() {
        return limitBytes != NO_LIMIT;
    }

    /** The limit in force; 0 for none. */
    public long limitBytes() {
        long bytes = limitBytes;
        return bytes == NO_LIMIT ? 0 : bytes;
    }

    private long stepBytes() {
        long part = limitBytes / STEP_DIVISOR;
        return Math.clamp(part, Math.min(2 * part, SMALL_STEP_BYTES), STEP_BYTES_MAX);
    }

    /** What the node can use without pressure. */
    private long calmBytes() {
        return limitBytes - LOW_STEPS * stepBytes();
    }

    // ---- what is used ----

    /** Adds a counter to a part. It must not wait for a lock that a thread may hold while it asks the budget. */
    public void count(MemoryPart part, LongSupplier bytes) {
        counters.updateAndGet(part.ordinal(), others -> () -> others.getAsLong() + bytes.getAsLong());
    }

    public long bytes(MemoryPart part) {
        return Math.max(0, counters.get(part.ordinal()).getAsLong());
    }

    private long countedBytes() {
        long sum = 0;
        for (MemoryPart part : PARTS) {
            sum += bytes(part);
        }
        return sum;
    }

    /** All that counts towards the limit. */
    public long usedBytes() {
        long counted = countedBytes();
        return uncounted == null ? counted : counted + uncounted.bytes(counted, limitBytes);
    }

    /** What is used beside the parts, above all by the JVM. */
    public long runtimeBytes() {
        return uncounted == null ? 0 : Math.max(0, uncounted.bytes(countedBytes(), limitBytes));
    }

    /** Reads the counters, updates the pressure, and returns it. This takes about a microsecond. */
    public MemoryPressure recount() {
        freeBytes();
        return pressure;
    }

    private long freeBytes() {
        long limit = limitBytes;
        long used = limit == NO_LIMIT ? 0 : usedBytes();
        long free = limit - used;
        knownFreeBytes = free;
        MemoryPressure now = used <= calmBytes() ? MemoryPressure.NONE : free >= RESERVE_STEPS * stepBytes() ? MemoryPressure.LOW
                : free >= stepBytes() ? MemoryPressure.SHORT : MemoryPressure.FULL;
        MemoryPressure before = pressure;
        if (now != before) {
            pressureSinceNanos = clock.nanos();
            pressure = now;
            if (now.reaches(before)) {
                listeners.forEach(Runnable::run);
            }
        }
        return free;
    }

    /** Follows the limit of the system, measures, and returns free pages under pressure. One thread calls it regularly, without locks. */
    public void tick() {
        if (meter != null && clock.nanos() - limitReadNanos >= LIMIT_PERIOD_NANOS) {
            limitReadNanos = clock.nanos();
            long bytes = meter.limitBytes();
            if (bytes != systemLimitBytes) {
                systemLimitBytes = bytes;
                applyLimit();
            }
        }
        hasRoom((LOW_STEPS - RESERVE_STEPS) * stepBytes());
    }

    // ---- what consumers ask ----

    /** The pressure at the latest check. */
    public MemoryPressure pressure() {
        return pressure;
    }

    /** As {@link #recount}, for a consumer that no counter sees. It may measure. */
    public MemoryPressure measuredPressure() {
        roomBytes();
        return pressure;
    }

    /** For how long the pressure has been the same. */
    public long pressureNanos() {
        return clock.nanos() - pressureSinceNanos;
    }

    /** Adds a listener for a rise of the pressure. It runs on any thread, which may hold locks. */
    public void onPressure(Runnable wake) {
        listeners.add(wake);
    }

    /** The free bytes beside the reserve; negative if the reserve is in use, and the highest number without a limit. It may measure. */
    public long roomBytes() {
        if (uncounted != null) {
            uncounted.forgetIfOld();
        }
        long free = freeBytes();
        return free == NO_LIMIT ? free : free - RESERVE_STEPS * stepBytes();
    }

    /** The {@linkplain #roomBytes room} at the latest check, for a caller that must be quick. */
    public long knownRoomBytes() {
        return knownFreeBytes - RESERVE_STEPS * stepBytes();
    }

    /** Whether less than a step was left beside the reserve at the latest check. */
    public boolean isNearReserve() {
        return knownRoomBytes() < stepBytes();
    }

    /** Whether there is room for so many further bytes, if necessary after free pages have gone back to the system. */
    public boolean hasRoom(long bytes) {
        return roomBytes() >= bytes
                || uncounted != null && uncounted.release(countedBytes(), limitBytes, stepBytes() / 2) && roomBytes() >= bytes;
    }

    /** The opposite of {@link #hasRoom}, for a caller that then refuses a request. */
    public boolean refuses(long bytes) {
        return isLimited() && noted(!hasRoom(bytes));
    }

    /** As {@link #refuses}, for a buffer without a bound. It also takes no more than half of the memory that the machine had left. */
    public boolean refusesGrowth(long heldBytes, long addedBytes) {
        return refuses(addedBytes) || heldBytes > Machine.availableBytes();
    }

    /** Whether the node or its machine needs the memory that is kept only as a precaution. It reads files of the system. */
    public boolean isLow() {
        return pressure.reaches(MemoryPressure.LOW) || Machine.availableBytes() < Machine.memoryBytes() / MACHINE_DIVISOR;
    }

    /** A consumer may keep so many bytes under any pressure. A healthy replica or client is a little behind, too. */
    public long keptBytes() {
        return stepBytes() / 2;
    }

    /** Whether a consumer has to give up the bytes that it holds. The cause of a shortage goes first. */
    public boolean mustGiveWay(MemoryPart part, long heldBytes) {
        return isLimited() && heldBytes > keptBytes() && !hasRoom(0)
                && noted(pressure == MemoryPressure.FULL || isCause(part, Math.max(heldBytes, bytes(part))));
    }

    /** The cause is the largest kind of buffers. Those with a spool may take a step, which they need although the disk keeps up. */
    private boolean isCause(MemoryPart part, long bytes) {
        for (MemoryPart other : PARTS) {
            if (other != part && other.isBuffer() && bytes(other) > bytes) {
                return false;
            }
        }
        return part == MemoryPart.CLIENTS || bytes > stepBytes();
    }

    private boolean noted(boolean refused) {
        if (refused) {
            refusedNanos = clock.nanos();
        }
        return refused;
    }

    /** The most data, with their gaps, that the node could hold in the place of all its parts; the highest number without a limit. */
    public long capacityBytes() {
        return isLimited() ? limitBytes - stepBytes() - runtimeBytes() : NO_LIMIT;
    }

    /**
     * The size up to which writes may let the data grow; the highest number without a limit. Buffers do not lower it, because they give way
     * to data. A large script or search lowers it no further than to {@code maxmemory auto}.
     */
    public long dataBytesMax() {
        return dataBytesLeaving(DATA_STEPS * stepBytes());
    }

    /** As {@link #dataBytesMax}, for data that leave no room for large requests, and only just keep the node from being full. */
    public long tightDataBytesMax() {
        // the rest of the log gives way
        return dataBytesLeaving(stepBytes() + keptBytes() + Math.min(bytes(MemoryPart.LOG), backlog.value()));
    }

    private long dataBytesLeaving(long freeBytes) {
        if (!isLimited()) {
            return NO_LIMIT;
        }
        long pageBytes = limitBytes - freeBytes - runtimeBytes();
        return Math.max(automaticBytes(), pageBytes - pageBytes / GAPS_DIVISOR);
    }

    // ---- for the operator ----

    /** Whether a request was refused, or a buffer given up, in the last minute. */
    public boolean hasRefusedLately() {
        return isLimited() && clock.nanos() - refusedNanos < REFUSAL_LASTS_NANOS;
    }

    /** For a message: "200.00M of the 256.00M that it may use (memory-limit)". */
    public String usage() {
        return HumanBytes.of(usedBytes()) + " of the " + HumanBytes.of(limitBytes()) + " that it may use (memory-limit)";
    }

    /** The reason for a refusal, and the remedy. */
    public String shortage() {
        return "the node has " + usage() + ". Give it more memory, or lower maxmemory";
    }
}
