package io.granary.node.process;

import io.granary.node.config.Configuration;
import io.granary.node.system.Clock;
import io.granary.node.system.Machine;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a consumer of memory may grow, or has to shrink. It compares the {@link MemoryLedger} with the {@link MemoryLimit}. No
 * consumer has a share of its own. The free memory determines the {@link MemoryPressure}:
 *
 * <pre>
 * free steps   4        3                    2        1        0
 *       NONE   |  LOW   : the data end here  | SHORT  |  FULL  | OOM kill
 * </pre>
 *
 * <p>The last two steps are the reserve, for small buffers and for all that grows between two checks. From any thread.
 */
public final class MemoryBudget {

    /** A request, a reply or a value up to this size does not ask. */
    public static final long SMALL_BYTES = 128 * 1024;

    private static final int LOW_STEPS = 4;
    /** A machine is low on memory if less than this part is available. */
    private static final long MACHINE_DIVISOR = 16;

    private final Configuration configuration;
    private final Clock clock;
    private final MemoryLimit limit;
    private final MemoryLedger ledger;
    private final DataSizing sizing;
    private final MemoryReport report;
    private final MemoryClaims claims;
    private final AtomicLong reservedBytes = new AtomicLong();
    private volatile MemoryPressure pressure = MemoryPressure.NONE;
    /** Whether garbage may have caused a refusal since the last release. */
    private volatile boolean reclaimDue;
    private volatile long knownFreeBytes;
    private volatile long pressureSinceNanos;

    /** @param meter null if the node has no process for itself */
    public MemoryBudget(Configuration configuration, @Nullable MemoryMeter meter, Clock clock) {
        this.configuration = configuration;
        this.clock = clock;
        limit = new MemoryLimit(configuration, meter, clock);
        ledger = new MemoryLedger(limit, meter, clock);
        sizing = new DataSizing(configuration, limit, ledger, clock.nanos());
        report = new MemoryReport(limit, ledger, clock);
        claims = new MemoryClaims(this, clock);
        configuration.number("memory-limit").onChange(this::applyLimit);
        applyLimit();
    }

    /** A budget without a limit. */
    public static MemoryBudget unlimited() {
        return new MemoryBudget(Configuration.initial(), null, Clock.SYSTEM);
    }

    public MemoryLimit limit() {
        return limit;
    }

    public MemoryLedger ledger() {
        return ledger;
    }

    public DataSizing sizing() {
        return sizing;
    }

    public MemoryReport report() {
        return report;
    }

    public MemoryClaims claims() {
        return claims;
    }

    // ---- reads of a field ----

    public boolean isLimited() {
        return limit.isSet();
    }

    /** The pressure at the latest check. */
    public MemoryPressure pressure() {
        return pressure;
    }

    /** For how long the pressure has been the same. */
    public long pressureNanos() {
        return clock.nanos() - pressureSinceNanos;
    }

    /** The {@linkplain #roomBytes room} at the latest check. */
    public long knownRoomBytes() {
        return knownFreeBytes - limit.reserveBytes();
    }

    // ---- checks, which may read /proc and trim the C library, but cause no GC pause ----

    /** Reads the counters, updates the pressure, and returns it. It measures only if the counters have moved far. */
    public MemoryPressure recount() {
        freeBytes();
        return pressure;
    }

    /** As {@link #recount}, for a consumer that no counter sees. */
    public MemoryPressure measuredPressure() {
        ledger.invalidateIfOld();
        return recount();
    }

    /** The free bytes beside the reserve; negative if the reserve is in use, and the highest number without a limit. */
    public long roomBytes() {
        ledger.invalidateIfOld();
        long free = freeBytes();
        return free == Long.MAX_VALUE ? free : free - limit.reserveBytes();
    }

    /** Whether so many further bytes do not fit now. The caller opens a {@link MemoryClaim}, or refuses its request. */
    public boolean refuses(long bytes) {
        if (!isLimited() || hasRoom(bytes + reservedBytes.get(), false)) {
            return false;
        }
        reclaimDue = true;
        noted(!claims.arePossible());
        return true;
    }

    /** As {@link #refuses}, for work that has to finish. It may take the reserve, except for a rest that keeps the process alive. */
    public boolean refusesReserve(long bytes) {
        return isLimited() && noted(!hasRoom(bytes - limit.reserveBytes() + limit.keptBytes(), true));
    }

    /**
     * As {@link #refusesReserve}, for a unit that other consumers have deprived of its {@linkplain MemoryLimit#unitBytes share}. They give
     * way afterwards. Until then, the unit displaces pages of the program, which count as used although Linux can drop them.
     */
    public boolean refusesShare(long bytes) {
        return isLimited() && !hasRoom(bytes - limit.stepBytes() - limit.unitBytes(), true);
    }

    /** Keeps other requests from taking so many bytes; a negative number releases them. The pressure does not change. */
    public void reserve(long bytes) {
        reservedBytes.addAndGet(bytes);
    }

    long reservedBytes() {
        return reservedBytes.get();
    }

    /** Whether a consumer has to give up the bytes that it holds. The cause of a shortage goes first, unless a claim is ending it. */
    public boolean mustGiveWay(MemoryPart part, long heldBytes) {
        return isLimited() && heldBytes > limit.keptBytes() && !hasRoom(0, false)
                && noted(pressure == MemoryPressure.FULL
                        || (!claims.areOpen() && isCause(part, Math.max(heldBytes, ledger.bytes(part)))));
    }

    /** Whether the node or its machine needs the memory that is kept only as a precaution. */
    public boolean isLow() {
        return pressure.reaches(MemoryPressure.LOW) || claims.areOpen()
                || Machine.availableBytes() < Machine.memoryBytes() / MACHINE_DIVISOR;
    }

    // ---- calls that may cause a GC pause ----

    /** Whether there is room for so many further bytes, if necessary after a garbage collection and the release of free pages. */
    public boolean tryReclaim(long bytes) {
        return roomBytes() >= bytes || (ledger.release() && roomBytes() >= bytes);
    }

    /** Follows the limit, measures, and reclaims memory under pressure. One thread calls it regularly, without locks. */
    public void tick() {
        if (limit.poll()) {
            applyLimit();
        }
        if (reclaimDue && ledger.release()) {
            reclaimDue = false;
        }
        tryReclaim(LOW_STEPS * limit.stepBytes() - limit.reserveBytes());
        if (sizing.isSqueezed()) {
            // garbage must not cost keys
            ledger.release();
        }
        sizing.sample(clock.nanos());
    }

    private boolean hasRoom(long bytes, boolean urgent) {
        return roomBytes() >= bytes || (ledger.trim(urgent) && roomBytes() >= bytes);
    }

    private void applyLimit() {
        synchronized (configuration) {
            ledger.followLimit();
            recount();
            configuration.defineAuto("maxmemory", sizing.automaticBytes());
        }
    }

    private long freeBytes() {
        long most = limit.bytesOrMax();
        long used = most == Long.MAX_VALUE ? 0 : ledger.usedBytes();
        long free = most - used;
        knownFreeBytes = free;
        MemoryPressure now = used <= calmBytes() ? MemoryPressure.NONE : free >= limit.reserveBytes() ? MemoryPressure.LOW
                : free >= limit.stepBytes() ? MemoryPressure.SHORT : MemoryPressure.FULL;
        if (now != pressure) {
            pressureSinceNanos = clock.nanos();
            pressure = now;
        }
        return free;
    }

    /** What the node can use without pressure. */
    private long calmBytes() {
        return limit.bytesOrMax() - LOW_STEPS * limit.stepBytes();
    }

    /** The cause is the largest kind of buffers. Those with a spool may take a step, which they need although the disk keeps up. */
    private boolean isCause(MemoryPart part, long bytes) {
        return !ledger.hasLargerBuffer(part, bytes) && (part == MemoryPart.CLIENTS || bytes > limit.stepBytes());
    }

    private boolean noted(boolean refused) {
        if (refused) {
            report.noteRefusal();
        }
        return refused;
    }
}
