package io.granary.node.process;

import io.granary.node.system.Clock;
import io.granary.node.system.ControlGroup;
import io.granary.node.system.HumanBytes;
import io.granary.node.system.Machine;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Tells large buffers whether the container or the unit has memory for them, so that the system does not kill the process.
 *
 * <h2>Background</h2>
 * Each buffer has a limit, whose default is a share of the memory. That is not enough: the buffers of many clients and replicas add up, and
 * a configuration may have the high limits of Redis.
 *
 * <h2>Behaviour</h2>
 * A buffer asks when it grows, but only when it is large already. The answer depends on what the process really has, as the system
 * tells it. So it covers all other buffers, the data and the JVM. A reserve below the limit is for the small buffers, which do not ask.
 * <ul>
 *   <li>Changes that wait for a replica, a slot move or a file may take as much as is still free. So they leave half of the room to
 *       clients. They may take half of the reserve in any case, because a healthy replica is a little behind, too.
 *   <li>A request needs three times its size free: for the record, for the replication log, and so that the rule above lets the replicas
 *       have it.
 *   <li>A short request that makes a long string, such as SETBIT, needs the size of the string free.
 *   <li>A reply has its memory already. Its client goes only when nothing is free.
 *   <li>If little is free, all clients together have the same rule as changes. So clients that do not read cannot keep the room for ever.
 *   <li>That rule is applied only now and then, and thousands of small buffers may grow at once. If nothing is free, they may take a
 *       quarter of the reserve until the next time.
 * </ul>
 */
public final class ProcessMemory {

    private static final long NO_LIMIT = Long.MAX_VALUE;
    /** The buffers of a client do not ask below this size. */
    private static final long SMALL_BYTES = 128 * 1024;
    private static final long RESERVE_DIVISOR = 16;
    private static final long RESERVE_BYTES_MAX = 256L << 20;
    private static final long COPIES_OF_REQUEST = 3;
    /** No process grows faster. So a figure of the system stays good enough for longer if much memory is free. */
    private static final long BYTES_PER_NANO = 16;
    private static final long SAMPLE_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long SAMPLE_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);
    /** After a release, the next one waits so many times as long as it has taken. So releases cost a small part of one core. */
    private static final long RELEASE_PAUSE_FACTOR = 4;
    private static final long RELEASE_PAUSE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(100);
    /** How often a node without large buffers measures, to see whether its data fill the memory. */
    private static final long QUIET_SAMPLE_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long REFUSAL_LASTS_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** What the process may use and uses at one moment. */
    public record Usage(long limitBytes, long usedBytes, long nanos) {

        private long reserveBytes() {
            return Math.min(limitBytes / RESERVE_DIVISOR, RESERVE_BYTES_MAX);
        }

        private long freeBytes() {
            return limitBytes - reserveBytes() - usedBytes;
        }

        private boolean isFresh(long nowNanos) {
            return nowNanos - nanos < Math.clamp(freeBytes() / BYTES_PER_NANO, SAMPLE_NANOS_MIN, SAMPLE_NANOS_MAX);
        }

        /** Whether only the reserve is left. */
        public boolean isExhausted() {
            return freeBytes() < 0;
        }

        /** For a message: "200.00M of the 256.00M that it may use". */
        public String text() {
            return HumanBytes.of(usedBytes) + " of the " + HumanBytes.of(limitBytes) + " that it may use";
        }
    }

    private final boolean limited;
    private final LongSupplier limitBytes;
    private final LongSupplier usedBytes;
    private final Runnable release;
    private final Clock clock;
    private final AtomicLong nextReleaseNanos;
    /** How much the buffers of clients have grown since the last call of {@link #allowedForClients}. */
    private final AtomicLong grownBytes = new AtomicLong();
    private volatile Usage usage;
    private volatile long refusedNanos;

    /**
     * @param limitBytes may change while the process runs
     * @param release gives the memory of freed buffers back to the system
     */
    public ProcessMemory(LongSupplier limitBytes, LongSupplier usedBytes, Runnable release, Clock clock) {
        this.limitBytes = limitBytes;
        this.usedBytes = usedBytes;
        this.release = release;
        this.clock = clock;
        long nowNanos = clock.nanos();
        usage = new Usage(limitBytes.getAsLong(), 0, nowNanos - QUIET_SAMPLE_NANOS);
        limited = usage.limitBytes() != NO_LIMIT;
        nextReleaseNanos = new AtomicLong(nowNanos);
        refusedNanos = nowNanos - REFUSAL_LASTS_NANOS;
    }

    /** The memory of this process, which has a limit only in a {@link ControlGroup}. */
    public static ProcessMemory ofThisProcess(Clock clock) {
        ControlGroup group = ControlGroup.ofThisProcess();
        return group == null ? unlimited() : new ProcessMemory(
                group::limitBytes, () -> group.usedBytes(Machine.residentBytes()), () -> FreePages.ofLibrary().releaseNative(), clock);
    }

    /** Refuses nothing. */
    public static ProcessMemory unlimited() {
        return new ProcessMemory(() -> NO_LIMIT, () -> 0, () -> { }, Clock.SYSTEM);
    }

    /** Whether the process has started with a limit. */
    public boolean isLimited() {
        return limited;
    }

    /** Whether so many bytes are free, for work that can be left out. */
    public boolean hasRoom(long bytes) {
        return !limited || !lacks(bytes);
    }

    // ---- a caller that gets a refusal gives its buffer up ----

    /** Whether so many bytes of changes are too many to wait for a replica, a slot move or a file. */
    public boolean refusesChanges(long waitingBytes) {
        return waitingBytes > usage.reserveBytes() / 2 && refuses(waitingBytes);
    }

    /** Whether a request or a transaction of which so many bytes have arrived is too large. */
    public boolean refusesRequest(long bytes) {
        return bytes > SMALL_BYTES && refuses(COPIES_OF_REQUEST * bytes);
    }

    /** Whether a value must not grow by so many bytes. */
    public boolean refusesValue(long addedBytes) {
        return addedBytes > SMALL_BYTES && refuses(addedBytes);
    }

    /** Whether so many bytes of replies are too many to wait for a client. */
    public boolean refusesReplies(long waitingBytes) {
        return waitingBytes > SMALL_BYTES && refuses(0);
    }

    /** Whether a client must not keep its buffers, which have just grown by so many bytes. */
    public boolean refusesGrowth(long bytes) {
        return grownBytes.addAndGet(bytes) > usage.reserveBytes() / 4 && refuses(0);
    }

    /** How many bytes the clients may keep, whose buffers have so many together. */
    public long allowedForClients(long bytes) {
        grownBytes.set(0);
        long least = usage.reserveBytes() / 2;
        // Many subscribers share one message, so their sum may be far above the truth. It counts only if little is free.
        long little = 2 * usage.reserveBytes();
        if (bytes <= least || !refuses(Math.min(bytes, little))) {
            return bytes;
        }
        long free = usage.freeBytes();
        return Math.max(least, bytes - Math.min(little - free, (bytes - free) / 2));
    }

    private boolean refuses(long bytes) {
        boolean refused = limited && lacks(bytes);
        if (refused) {
            refusedNanos = clock.nanos();
        }
        return refused;
    }

    private boolean lacks(long bytes) {
        Usage known = usage;
        long nowNanos = clock.nanos();
        if ((known.isFresh(nowNanos) ? known : measure(nowNanos)).freeBytes() >= bytes) {
            return false;
        }
        // The C library may still keep the memory of earlier buffers.
        long due = nextReleaseNanos.get();
        if (nowNanos - due >= 0 && nextReleaseNanos.compareAndSet(due, nowNanos + RELEASE_PAUSE_NANOS_MAX)) {
            release.run();
            long endNanos = clock.nanos();
            nextReleaseNanos.set(endNanos + Math.min(RELEASE_PAUSE_FACTOR * (endNanos - nowNanos), RELEASE_PAUSE_NANOS_MAX));
        }
        return measure(nowNanos).freeBytes() < bytes;
    }

    private Usage measure(long nowNanos) {
        Usage now = new Usage(limitBytes.getAsLong(), usedBytes.getAsLong(), nowNanos);
        usage = now;
        return now;
    }

    // ---- for the operator ----

    /** The reason for the last refusal, and the remedy. */
    public String shortage() {
        return "the process has " + usage.text() + ". Give the node more memory, or lower maxmemory";
    }

    /** The usage if only the reserve is left, or if a buffer was refused in the last minute. Null otherwise. */
    public @Nullable Usage scarcity() {
        if (!limited) {
            return null;
        }
        long nowNanos = clock.nanos();
        boolean exhausted = (usage.isExhausted() || nowNanos - usage.nanos() >= QUIET_SAMPLE_NANOS) && lacks(0);
        return exhausted || nowNanos - refusedNanos < REFUSAL_LASTS_NANOS ? usage : null;
    }
}
