package io.granary.node.process;

import io.granary.node.system.Clock;
import io.granary.node.system.HumanBytes;
import io.granary.node.system.Machine;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Tells large buffers whether the process has memory for them, so that the system does not kill it.
 *
 * <h2>Background</h2>
 * The limits of buffers are those of Redis: 256 MB for a replica, 1 GB for each request, and none for replies. They do not fit into a small
 * container. Lower limits would not fit either, because they add up, and would refuse a large value that a nearly empty node has room for.
 *
 * <h2>Behaviour</h2>
 * A buffer asks before it grows, but only when it is large already. The answer depends on what the process really has, as the system
 * tells it. So it covers all other buffers, the data and the JVM. A reserve below the limit is for the small buffers, which do not ask.
 * <ul>
 *   <li>Changes that wait for a replica, a slot move or a file may take as much as is still free. So they leave half of the room to
 *       clients. They may take half of the reserve in any case, because a healthy replica is a little behind, too.
 *   <li>A request needs twice its size free: for the record and for the replication log.
 *   <li>A reply has its memory already. Its client goes only when nothing is free.
 * </ul>
 */
public final class ProcessMemory {

    private static final long NO_LIMIT = Long.MAX_VALUE;
    /** The buffers of a client do not ask below this size. */
    private static final long SMALL_BYTES = 128 * 1024;
    private static final long RESERVE_DIVISOR = 16;
    private static final long RESERVE_BYTES_MAX = 256L << 20;
    /** No process grows faster. So a figure of the system stays good enough for longer if much memory is free. */
    private static final long BYTES_PER_NANO = 16;
    private static final long SAMPLE_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long SAMPLE_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);
    private static final long RELEASE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private record Sample(long limitBytes, long residentBytes, long nanos) {

        long freeBytes() {
            return limitBytes - reserveOf(limitBytes) - residentBytes;
        }

        boolean isFresh(long nowNanos) {
            return nowNanos - nanos < Math.clamp(freeBytes() / BYTES_PER_NANO, SAMPLE_NANOS_MIN, SAMPLE_NANOS_MAX);
        }
    }

    private final LongSupplier limitBytes;
    private final LongSupplier residentBytes;
    private final Runnable release;
    private final Clock clock;
    private final AtomicLong releasedNanos;
    private volatile Sample sample;

    /**
     * @param limitBytes may change while the process runs
     * @param release gives the memory of freed buffers back to the system
     */
    ProcessMemory(LongSupplier limitBytes, LongSupplier residentBytes, Runnable release, Clock clock) {
        this.limitBytes = limitBytes;
        this.residentBytes = residentBytes;
        this.release = release;
        this.clock = clock;
        sample = new Sample(limitBytes.getAsLong(), 0, clock.nanos() - SAMPLE_NANOS_MAX);
        releasedNanos = new AtomicLong(clock.nanos() - RELEASE_NANOS);
    }

    /** The memory of this process. It has a limit only if the launcher of a server has started it. */
    public static ProcessMemory ofThisProcess(Clock clock) {
        return !Machine.isServer() ? unlimited()
                : new ProcessMemory(Machine::memoryBytes, Machine::residentBytes, () -> FreePages.ofLibrary().releaseNative(), clock);
    }

    /** For a node that shares its process with other programs. */
    public static ProcessMemory unlimited() {
        return new ProcessMemory(() -> NO_LIMIT, () -> 0, () -> { }, Clock.SYSTEM);
    }

    private static long reserveOf(long limitBytes) {
        return Math.min(limitBytes / RESERVE_DIVISOR, RESERVE_BYTES_MAX);
    }

    /** Whether so many bytes of changes are too many to wait for a replica, a slot move or a file. */
    public boolean refusesChanges(long waitingBytes) {
        return waitingBytes > reserveOf(sample.limitBytes()) / 2 && lacks(waitingBytes);
    }

    /** Whether a request of which so many bytes have arrived is too large. */
    public boolean refusesRequest(long bytes) {
        return bytes > SMALL_BYTES && lacks(2 * bytes);
    }

    /** Whether so many bytes of replies are too many to wait for a client. */
    public boolean refusesReplies(long waitingBytes) {
        return waitingBytes > SMALL_BYTES && lacks(0);
    }

    private boolean lacks(long bytes) {
        Sample known = sample;
        if (known.limitBytes() == NO_LIMIT) {
            return false;
        }
        long nowNanos = clock.nanos();
        if ((known.isFresh(nowNanos) ? known : measure(nowNanos)).freeBytes() >= bytes) {
            return false;
        }
        // The C library may still keep the memory of earlier buffers.
        long last = releasedNanos.get();
        if (nowNanos - last >= RELEASE_NANOS && releasedNanos.compareAndSet(last, nowNanos)) {
            release.run();
        }
        return measure(nowNanos).freeBytes() < bytes;
    }

    private Sample measure(long nowNanos) {
        Sample now = new Sample(limitBytes.getAsLong(), residentBytes.getAsLong(), nowNanos);
        sample = now;
        return now;
    }

    /** The reason for a refusal, and the remedy. */
    public String shortage() {
        Sample last = sample;
        return "the process has " + HumanBytes.of(last.residentBytes()) + " of the " + HumanBytes.of(last.limitBytes())
                + " that it may use. Give the node more memory, or lower maxmemory";
    }
}
