package io.granary.slots.keyspace;

import io.granary.slots.memory.AllocationGate;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.util.List;

/**
 * Tells whether the Java heap has room for what a request is about to put there. A node with a full heap ends.
 *
 * <p>Each {@link HeapLimit} keeps one kind of request from taking the heap from all others. But together they allow more than the heap has,
 * and only the garbage collector knows how much a script keeps. So this class measures. Objects that stay alive end up in the old
 * generation. If it is too full, the class runs a collection, and measures again. The rest of the old generation and the young one are the
 * reserve for all that threads allocate between two measurements. From any thread.
 *
 * <p>That collection is the last step before an error, and may run under a slot's lock. A server collects ordinary
 * garbage much earlier, on a thread without locks ({@code IdleMemory}).
 */
public final class JavaHeap {

    /** The end of each error about the heap. */
    public static final String ADVICE = "Start the node with a larger GRANARY_HEAP";

    /** The part of the old generation that stays free. */
    private static final double RESERVE = 0.15;

    /** The part that large scripts leave free. So they leave room for small scripts and for other requests. */
    private static final double RESERVE_OF_SCRIPTS = 0.25;

    /** A larger old generation has the same reserve as one of this size. */
    private static final long RESERVING_BYTES_MAX = 1L << 30;

    private static final List<MemoryPoolMXBean> OLD_GENERATIONS = ManagementFactory.getMemoryPoolMXBeans().stream()
            .filter(pool -> pool.getType() == MemoryType.HEAP)
            .filter(pool -> pool.getName().contains("Old") || pool.getName().contains("Tenured")).toList();

    /** Parsers and indexes allocate far from any object of their node, so the thread carries the budget. */
    private static final ScopedValue<Budget> BUDGET = ScopedValue.newInstance();

    /** The limit of the process, which may have no room for a heap of the full size. */
    @FunctionalInterface
    public interface Budget {

        /** @param ofClient false if the bytes may also be for a change from a file or another node, which no limit refuses */
        boolean refuses(long bytes, boolean ofClient);
    }

    private JavaHeap() {}

    /** Returns a task that runs the given one within a budget. */
    public static Runnable within(Budget budget, Runnable task) {
        return () -> ScopedValue.where(BUDGET, budget).run(task);
    }

    /** Whether the budget of this thread, if it has one, {@linkplain Budget#refuses refuses} so many bytes. */
    public static boolean exceedsBudget(long bytes, boolean ofClient) {
        if (!BUDGET.isBound()) {
            return false;
        }
        AllocationGate gate = AllocationGate.active();
        return gate == null ? BUDGET.get().refuses(bytes, ofClient) : gate.refuses(AllocationGate.Use.JAVA_HEAP, bytes);
    }

    /** Whether there is room for so many further bytes. */
    public static boolean hasRoom(long bytes) {
        return hasRoom(bytes, RESERVE, false);
    }

    /** Whether there is room for so many further bytes of a script that is already large. Such a script may keep all young objects, too. */
    public static boolean hasRoomForLargeScript(long bytes) {
        return hasRoom(bytes, RESERVE_OF_SCRIPTS, true);
    }

    private static boolean hasRoom(long bytes, double reserve, boolean withYoung) {
        if (bytes > usable(Runtime.getRuntime().maxMemory(), reserve)) {
            return false;
        }
        if (fits(bytes, reserve, withYoung)) {
            return true;
        }
        System.gc();
        return fits(bytes, reserve, withYoung);
    }

    private static boolean fits(long bytes, double reserve, boolean withYoung) {
        for (MemoryPoolMXBean pool : OLD_GENERATIONS) {
            MemoryUsage old = pool.getUsage();
            long used = withYoung ? Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory() : old.getUsed();
            if (old.getMax() > 0 && used + bytes > usable(old.getMax(), reserve)) {
                return false;
            }
        }
        return true;
    }

    private static long usable(long bytes, double reserve) {
        return bytes - (long) (Math.min(bytes, RESERVING_BYTES_MAX) * reserve);
    }
}
