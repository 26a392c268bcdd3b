package io.granary.slots.memory;

import io.granary.resp.Segments;
import java.util.function.BooleanSupplier;

/**
 * Empties as many slabs of one heap as the free cells of its other slabs allow. It has three phases, each in short steps:
 *
 * <ol>
 * <li>{@link #plan} counts the free cells of each size class. For each slab that they add up to, it closes one slab that has room. It takes
 *     those with the highest addresses, so that whole huge pages become free.
 * <li>The owner of the cells passes each of them to {@link #move}, and stores the address that it gets. Each move fills a free cell that
 *     was counted. A closed slab goes back to the page allocator with its last cell.
 * <li>{@link #end} opens the slabs that have not become empty.
 * </ol>
 *
 * <p>Other threads use the heap meanwhile, so the counts are only estimates, and the owner may miss cells. Both leave a few slabs more than
 * necessary, and do no other harm. One thread at a time uses an evacuation.
 */
public final class Evacuation {
    /** The entries of the page table that one step reads, and the slabs that it opens. Both take some microseconds. */
    private static final int PAGES_PER_STEP = 256;

    private final Heap heap;
    private final NativeMemory memory;
    private final PageTable table;
    private final int endPage;
    /** For each class, the free cells that no closed slab needs. */
    private final long[] spareCells = new long[SizeClasses.COUNT];

    /** The pages below this one are counted. */
    private int counted;
    /** Slabs are closed from the end downwards. The pages below this one are left. */
    private int unchosen;
    private boolean hasClosed;
    /** The classes below this one have no closed slabs any more. */
    private int opened;
    private long stuckBytes;

    private long moves;
    private long visits;
    private long visitsToPause;
    private BooleanSupplier outOfTime = () -> false;

    /** @param heap has a number */
    public Evacuation(Heap heap) {
        this.heap = heap;
        memory = heap.memory();
        table = memory.table();
        endPage = memory.pages().frontier();
        unchosen = endPage;
    }

    // -- the plan

    /** Takes a step of the plan. Returns false if it was already complete. */
    public boolean plan() {
        if (counted < endPage) {
            for (int last = Math.min(endPage, counted + PAGES_PER_STEP); counted < last; counted++) {
                count(counted);
            }
            return true;
        }
        boolean more = unchosen > 0;
        for (int last = Math.max(0, unchosen - PAGES_PER_STEP); unchosen > last; unchosen--) {
            choose(unchosen - 1);
        }
        return more;
    }

    private void count(int page) {
        if (heap.hasSlabAt(page)) {
            int sizeClass = table.sizeClass(page);
            spareCells[sizeClass] += Math.max(0, SizeClasses.slabCells(sizeClass) - table.used(page));
        }
    }

    private void choose(int page) {
        int sizeClass = table.sizeClass(page);
        int cells = SizeClasses.slabCells(sizeClass);
        if (heap.hasSlabAt(page) && spareCells[sizeClass] >= cells && heap.close(page, sizeClass)) {
            // the slab's own free cells, and one for each of its used cells
            spareCells[sizeClass] -= cells;
            hasClosed = true;
        }
    }

    /** Whether the plan has closed any slab. */
    public boolean hasClosed() {
        return hasClosed;
    }

    /** The bytes of the free cells that do not add up to a slab of their class. No evacuation can free them. */
    public long remainderBytes() {
        long bytes = 0;
        for (int sizeClass = 1; sizeClass < SizeClasses.COUNT; sizeClass++) {
            bytes += spareCells[sizeClass] % SizeClasses.slabCells(sizeClass) * SizeClasses.size(sizeClass);
        }
        return bytes;
    }

    // -- moves

    /** Whether an allocation lies in a closed slab. */
    public boolean isLeaving(long allocation) {
        return table.isClosed(table.head((int) (allocation >>> PageTable.PAGE_LOG)));
    }

    /**
     * Moves an allocation of the heap if it lies in a closed slab. Returns its address afterwards. Its capacity does not change. This never
     * fails, and it returns 0 for 0. No other thread may use the allocation meanwhile.
     */
    public long move(long allocation) {
        visits++;
        if (!isLeaving(allocation)) {
            return allocation;
        }
        long bytes = heap.capacity(allocation);
        long copy;
        try {
            copy = heap.allocate(bytes);
        } catch (MemoryExhaustedException _) {
            // other threads have just opened and filled all closed slabs
            return allocation;
        }
        Segments.copy(memory.segment(), allocation, memory.segment(), copy, bytes);
        heap.free(allocation);
        moves++;
        return copy;
    }

    /** The number of allocations that were passed to {@link #move}. */
    public long visits() {
        return visits;
    }

    /** The number of them that have moved. */
    public long moves() {
        return moves;
    }

    /** Sets when the owner of the cells has to pause: after so many further visits, or when its time is over. */
    public void pauseAfter(long visitsMax, BooleanSupplier timeIsOver) {
        visitsToPause = visits + Math.min(visitsMax, Long.MAX_VALUE - visits);
        outOfTime = timeIsOver;
    }

    /** Whether the owner has to release its lock. It asks only after it has made progress, so that each walk ends. */
    public boolean mustPause() {
        return visits >= visitsToPause || outOfTime.getAsBoolean();
    }

    // -- the end

    /** Opens some of the slabs that are still closed. Returns whether there may be more. */
    public boolean end() {
        for (int left = PAGES_PER_STEP; left > 0 && opened < SizeClasses.COUNT; left--) {
            if (heap.openAny(opened)) {
                stuckBytes += SizeClasses.slabBytes(opened);
            } else {
                opened++;
            }
        }
        return opened < SizeClasses.COUNT;
    }

    /** The bytes of the slabs that {@link #end} has opened, because some of their cells have not moved. */
    public long stuckBytes() {
        return stuckBytes;
    }
}
