package io.granary.node.process;

import io.granary.node.system.Machine;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryUsage;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Gives memory back to the operating system, above all while the process has little to do.
 *
 * <p>The serial collector keeps all pages that it has ever used. A node under load needs a large young generation, but an idle
 * node fills it only once in minutes, with garbage. In the same way, garbage of a past load remains in the old generation, and
 * the C library keeps what the compilers have freed.
 *
 * <p>A full collection pauses all clients, so a node that serves any application postpones it. It cannot do so for ever: the pause also
 * grows with the garbage, and in a full heap a request would have to collect, under the lock of its slot ({@code JavaHeap}).
 */
final class IdleMemory {

    /** A process is idle if it uses a smaller share of one core. An idle node uses 1 or 2 %. */
    private static final double IDLE_SHARE = 0.05;

    /**
     * What an idle node may allocate until the next collection of the young generation. After it, the free pages are given back again. This
     * takes 10 to 30 ms, so it must not be often.
     */
    private static final long SPARE_BYTES = 4 << 20;
    private static final long WORTHWHILE_BYTES = 2 << 20;
    /** A larger young generation is given back in several steps, because the collector has to wait for each of them. */
    private static final long STEP_BYTES = 64 << 20;

    /** A full collection pauses the node for 30 ms or more, so it has to be worth more. */
    private static final long GARBAGE_BYTES = 16 << 20;
    private static final long GARBAGE_BYTES_UNDER_LOAD = 128 << 20;

    private final double idleCpuSeconds;
    private final LongSupplier applicationCommands;
    private final BooleanSupplier hasBusyScript;
    private final @Nullable MemoryPoolMXBean young = pool("Eden Space");
    private final @Nullable MemoryPoolMXBean old = pool("Tenured Gen");
    private @Nullable FreePages pages;
    private double cpuSeconds = Double.NEGATIVE_INFINITY;
    private long commands;
    /** Whether the previous call has already found much garbage. */
    private boolean postponed;

    /** What was alive after the last collection in idle time. A collection during a large script says nothing about the time after it. */
    private long idleLiveBytes;

    /** @param periodMs the time between two calls of {@link #look} */
    IdleMemory(long periodMs, LongSupplier applicationCommands, BooleanSupplier hasBusyScript) {
        this.hasBusyScript = hasBusyScript;
        this.applicationCommands = applicationCommands;
        idleCpuSeconds = periodMs / 1000.0 * IDLE_SHARE;
    }

    /** A part of the heap, or null if another collector than the serial one is in use. */
    private static @Nullable MemoryPoolMXBean pool(String name) {
        return ManagementFactory.getMemoryPoolMXBeans().stream()
                .filter(pool -> pool.getName().equals(name)).findFirst().orElse(null);
    }

    /** Gives memory back if the process has been idle since the last call, or has much garbage. */
    void look() {
        Machine.CpuTime time = Machine.cpuTime();
        double before = cpuSeconds;
        cpuSeconds = time.userSeconds() + time.systemSeconds();
        long commandsBefore = commands;
        commands = applicationCommands.getAsLong();
        boolean calm = cpuSeconds - before < idleCpuSeconds;
        boolean overdue = old != null && isOverdue(old, calm);
        // The growth may belong to a running request. Collecting that would take seconds, and would free nothing.
        postponed = overdue && (!postponed || hasBusyScript.getAsBoolean());
        if (calm && commands == commandsBefore) {
            postponed = false;
            giveBackHeap();
        } else if (old != null && overdue && !postponed) {
            System.gc();
            idleLiveBytes = calm ? old.getUsage().getUsed() : idleLiveBytes;
        }
        if (calm) {
            pages().releaseNative();
        }
    }

    /** Whether a serving node has much garbage. In a small heap, that is half of the space that the last collection has left. */
    private boolean isOverdue(MemoryPoolMXBean old, boolean calm) {
        MemoryUsage now = old.getUsage();
        long liveBytes = old.getCollectionUsage().getUsed();
        return hasDoubled(old, calm ? Math.min(idleLiveBytes, liveBytes) : liveBytes, GARBAGE_BYTES_UNDER_LOAD)
                || now.getUsed() - liveBytes > (now.getMax() - liveBytes) / 2;
    }

    private FreePages pages() {
        if (pages == null) {
            pages = FreePages.ofThisSystem();
        }
        return pages;
    }

    private void giveBackHeap() {
        if (old != null && hasDoubled(old, Math.min(idleLiveBytes, old.getCollectionUsage().getUsed()), GARBAGE_BYTES)) {
            System.gc();
            idleLiveBytes = old.getUsage().getUsed();
        }
        if (young != null) {
            MemoryUsage usage = young.getUsage();
            long free = usage.getCommitted() - usage.getUsed() - SPARE_BYTES;
            if (free >= WORTHWHILE_BYTES) {
                pages().releaseHeap(Math.min(free, STEP_BYTES));
            }
        }
    }

    /** Whether the old generation has more than twice the bytes that were alive, by a margin. */
    private static boolean hasDoubled(MemoryPoolMXBean old, long liveBytes, long marginBytes) {
        return old.getUsage().getUsed() > 2 * liveBytes + marginBytes;
    }
}
