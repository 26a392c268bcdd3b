package io.granary.node.process;

import io.granary.node.config.Configuration;
import io.granary.node.process.MemoryConsumer.Reaction;
import io.granary.node.system.Clock;
import io.granary.node.system.Machine;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a consumer may take memory: see {@link #request}. It compares the {@link MemoryLedger} with the {@link MemoryLimit}. No
 * consumer has a share of its own. Instead, each {@link MemoryConsumer} has to leave a certain amount free. From any thread.
 */
public final class MemoryBudget {

    /** A request, a reply or a value up to this size does not ask. */
    public static final long SMALL_BYTES = 128 * 1024;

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
        return knownRoomBytes(MemoryConsumer.REQUEST);
    }

    /** As {@link #roomBytes(MemoryConsumer)}, at the latest check. */
    public long knownRoomBytes(MemoryConsumer consumer) {
        return knownFreeBytes - limit.freeBytesFor(consumer);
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
        return roomBytes(MemoryConsumer.REQUEST);
    }

    /** As {@link #roomBytes()}, beside what a consumer has to leave free. */
    public long roomBytes(MemoryConsumer consumer) {
        ledger.invalidateIfOld();
        long free = freeBytes();
        return free == Long.MAX_VALUE ? free : free - limit.freeBytesFor(consumer);
    }

    /**
     * Decides whether a consumer may take so many further bytes. The answer reserves nothing. After {@link Grant#LATER}, a consumer for
     * which a cache evicts keys opens a {@link MemoryClaim}.
     */
    public Grant request(MemoryConsumer consumer, long bytes) {
        Grant grant = decide(consumer, bytes);
        if (grant == Grant.NEVER) {
            report.noteRefusal();
        }
        return grant;
    }

    /**
     * Decides whether a {@link MemoryConsumer#BACKLOG} may keep the bytes that it holds. The answer is {@link Grant#LATER} while a claim is
     * ending the shortage, or while a larger backlog has to go first.
     */
    public Grant request(MemoryPart backlog, long heldBytes) {
        if (heldBytes <= limit.keptBytes() || decide(MemoryConsumer.BACKLOG, 0) == Grant.NOW) {
            return Grant.NOW;
        }
        if (!pressure.stops(MemoryConsumer.DATA) && (claims.areOpen() || !isCause(backlog, Math.max(heldBytes, ledger.bytes(backlog))))) {
            return Grant.LATER;
        }
        report.noteRefusal();
        return Grant.NEVER;
    }

    private Grant decide(MemoryConsumer consumer, long bytes) {
        if (!isLimited()) {
            return Grant.NOW;
        }
        long neededBytes = bytes + (consumer.reaction == Reaction.EVICT ? reservedBytes.get() : 0);
        if (roomBytes(consumer) >= neededBytes) {
            return Grant.NOW;
        }
        if (consumer.reaction == Reaction.WAIT) {
            return Grant.LATER;
        }
        // freed buffers must cause no error, least of all for an allocation that cannot be repeated
        if (ledger.trim(consumer.reaction == Reaction.FAIL && bytes > 0) && roomBytes(consumer) >= neededBytes) {
            return Grant.NOW;
        }
        if (consumer.reaction == Reaction.FAIL) {
            return Grant.NEVER;
        }
        reclaimDue = true;
        return claims.arePossible() && bytes <= knownRoomBytes() + claims.releasableBytes() ? Grant.LATER : Grant.NEVER;
    }

    /** Keeps other requests from taking so many bytes; a negative number releases them. The pressure does not change. */
    public void reserve(long bytes) {
        reservedBytes.addAndGet(bytes);
    }

    long reservedBytes() {
        return reservedBytes.get();
    }

    /** Whether the node or its machine needs the memory that is kept only as a precaution. */
    public boolean isLow() {
        return pressure.stops(MemoryConsumer.SPARE) || claims.areOpen()
                || Machine.availableBytes() < Machine.memoryBytes() / MACHINE_DIVISOR;
    }

    // ---- calls that may cause a GC pause ----

    /** Collects garbage and releases free pages if a consumer lacks so many bytes. Returns whether they are free then. */
    public boolean tryReclaim(MemoryConsumer consumer, long bytes) {
        return roomBytes(consumer) >= bytes || (ledger.release() && roomBytes(consumer) >= bytes);
    }

    /** Follows the limit, measures, and reclaims memory under pressure. One thread calls it regularly, without locks. */
    public void tick() {
        if (limit.poll()) {
            applyLimit();
        }
        if (reclaimDue && ledger.release()) {
            reclaimDue = false;
        }
        tryReclaim(MemoryConsumer.SPARE, 0);
        if (sizing.isSqueezed()) {
            // garbage must not cost keys
            ledger.release();
        }
        sizing.sample(clock.nanos());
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
        MemoryPressure now = used <= calmBytes() ? MemoryPressure.NONE
                : free >= limit.freeBytesFor(MemoryConsumer.REQUEST) ? MemoryPressure.LOW
                : free >= limit.freeBytesFor(MemoryConsumer.DATA) ? MemoryPressure.SHORT : MemoryPressure.FULL;
        if (now != pressure) {
            pressureSinceNanos = clock.nanos();
            pressure = now;
        }
        return free;
    }

    /** What the node can use without pressure. */
    private long calmBytes() {
        return limit.bytesOrMax() - limit.freeBytesFor(MemoryConsumer.SPARE);
    }

    /** The cause is the largest kind of buffers. Those with a spool may take a step, which they need although the disk keeps up. */
    private boolean isCause(MemoryPart part, long bytes) {
        return !ledger.hasLargerBuffer(part, bytes) && (part == MemoryPart.CLIENTS || bytes > limit.stepBytes());
    }
}
