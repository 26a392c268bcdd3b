package io.granary.slots.memory;

/**
 * Allocates runs of pages in the region, and gives the memory of free pages back to the operating system.
 *
 * <p>A free run is either dirty or clean. The operating system still provides memory for the pages of a dirty run. The pages of a
 * clean run have no memory and read as zeros. Free neighbours of the same kind are joined at once. Dirty runs are used first,
 * because they cause no page faults. When there are more dirty pages than {@link #KEPT_PAGES}, each call of {@link #trim} gives
 * some of them back. When there are more than {@link #TOLERATED_PAGES}, each release also gives back a huge page, if one is free as a
 * whole. The longest runs go first. Waiting lets neighbouring runs join, so that releases in random order need many times fewer system
 * calls. The system call runs without the lock; during this time its pages are not among the free ones.
 */
final class PageAllocator {

    /** The amount of unused memory that is kept, so that it can be used again without page faults. */
    private static final int KEPT_PAGES = (4 << 20) / PageTable.PAGE_BYTES;

    private static final int TOLERATED_PAGES = (16 << 20) / PageTable.PAGE_BYTES;

    /**
     * A piece that is given back is a whole huge page, if the longest run has one. If only a part of a huge page is given back, it
     * is split into small pages first ({@link HugePageGaps}).
     */
    private static final int TRIM_PAGES = (2 << 20) / PageTable.PAGE_BYTES;

    private final NativeMemory memory;
    private final PageTable table;
    private final int firstPage;
    private final int endPage;
    private final FreeRuns clean;
    private final FreeRuns dirty;
    private final HugePageGaps gaps;
    private final SpinLock lock = new SpinLock();

    /** Pages from this one on were never used. Their entries in the page table are not valid. */
    private int frontier;

    private long dirtyPages;
    private long usedPages;

    PageAllocator(NativeMemory memory, PageTable table, int firstPage, int endPage) {
        this.memory = memory;
        this.table = table;
        this.firstPage = firstPage;
        this.endPage = endPage;
        this.frontier = firstPage;
        this.clean = new FreeRuns(table);
        this.dirty = new FreeRuns(table);
        this.gaps = new HugePageGaps(memory, endPage);
    }

    /**
     * Allocates a run of pages as a {@link PageTable#SLAB} or a {@link PageTable#RUN}.
     *
     * @param zeroed whether the pages must contain only zeros
     */
    int allocate(int pages, byte use, boolean zeroed) {
        int page;
        do {
            lock.lock();
            try {
                page = find(pages, zeroed);
                if (page != 0) {
                    mark(page, pages, use);
                    usedPages += pages;
                    return page;
                }
            } finally {
                lock.unlock();
            }
            // Trimming makes dirty runs clean. They join their neighbours, and may then be long enough.
        } while (trim());
        throw new MemoryExhaustedException((long) pages * PageTable.PAGE_BYTES);
    }

    private int find(int pages, boolean zeroed) {
        int page = zeroed ? 0 : take(dirty.find(pages), pages);
        if (page == 0) {
            page = take(clean.find(pages), pages);
            if (page != 0) {
                gaps.fill(page, pages);
            }
        }
        if (page == 0 && endPage - frontier >= pages) {
            page = frontier;
            frontier += pages;
        }
        return page;
    }

    /** Allocates the first pages of a free run. */
    private int take(int page, int pages) {
        if (page != 0) {
            int length = table.pages(page);
            byte kind = table.kind(page);
            remove(page);
            if (length > pages) {
                add(page + pages, length - pages, kind);
            }
        }
        return page;
    }

    private FreeRuns runs(byte kind) {
        return kind == PageTable.DIRTY ? dirty : clean;
    }

    private void add(int page, int pages, byte kind) {
        mark(page, pages, kind);
        table.head(page + pages - 1, page);
        runs(kind).add(page);
        dirtyPages += kind == PageTable.DIRTY ? pages : 0;
    }

    private void remove(int page) {
        byte kind = table.kind(page);
        runs(kind).remove(page);
        dirtyPages -= kind == PageTable.DIRTY ? table.pages(page) : 0;
    }

    private void mark(int page, int pages, byte kind) {
        table.head(page, page);
        table.pages(page, pages);
        table.kind(page, kind);
        table.kind(page + pages - 1, kind);
    }

    void free(int page) {
        lock.lock();
        try {
            int pages = table.pages(page);
            usedPages -= pages;
            join(page, pages, PageTable.DIRTY);
        } finally {
            lock.unlock();
        }
        if (dirtyPages > TOLERATED_PAGES) {
            trim(true);
        }
    }

    /** Adds a free run, and joins it with its free neighbours of the same kind. */
    private void join(int page, int pages, byte kind) {
        int from = page;
        int length = pages;
        if (page > firstPage && table.kind(page - 1) == kind) {
            from = table.head(page - 1);
            length += table.pages(from);
            remove(from);
        }
        int behind = page + pages;
        if (behind < frontier && table.kind(behind) == kind) {
            length += table.pages(behind);
            remove(behind);
        }
        add(from, length, kind);
    }

    /** Gives up to 2 MiB of unused memory back to the operating system. Returns whether there was any. */
    boolean trim() {
        return trim(false);
    }

    private boolean trim(boolean onlyWhole) {
        int page;
        int pages;
        lock.lock();
        try {
            int longest = dirty.longest();
            if (longest == 0) {
                return false;
            }
            int end = longest + table.pages(longest);
            int border = longest + TRIM_PAGES - 1 & -TRIM_PAGES;
            boolean whole = border + TRIM_PAGES <= end;
            if (onlyWhole && !whole) {
                return false;
            }
            page = whole ? border : longest;
            pages = Math.min(end, page - page % TRIM_PAGES + TRIM_PAGES) - page;
            remove(longest);
            if (page > longest) {
                add(longest, page - longest, PageTable.DIRTY);
            }
            if (page + pages < end) {
                add(page + pages, end - page - pages, PageTable.DIRTY);
            }
            mark(page, pages, PageTable.RUN);
        } finally {
            lock.unlock();
        }
        boolean leavesGap = pages < TRIM_PAGES;
        if (leavesGap) {
            gaps.useSmallPages(page, pages);
        }
        memory.decommit((long) page << PageTable.PAGE_LOG, (long) pages << PageTable.PAGE_LOG);
        lock.lock();
        try {
            if (leavesGap) {
                gaps.add(page, pages);
            }
            join(page, pages, PageTable.CLEAN);
        } finally {
            lock.unlock();
        }
        return true;
    }

    /** Allows huge pages again in an area that has lost its gaps. Returns whether there was one. */
    boolean restoreHugePages() {
        lock.lock();
        int area = gaps.takeWhole();
        lock.unlock();
        if (area >= 0) {
            gaps.allowHugePages(area);
        }
        return area >= 0;
    }

    /** The page after the last one that was ever used. Without the lock, it may be too low. */
    int frontier() {
        return frontier;
    }

    /** Whether there is more unused memory than is worth keeping. */
    boolean keepsTooMuch() {
        return dirtyPages > KEPT_PAGES;
    }

    /** Bytes of all pages in use, even if they are nearly empty. */
    long usedBytes() {
        return usedPages << PageTable.PAGE_LOG;
    }

    /** Bytes of free pages for which the operating system still provides memory. */
    long dirtyBytes() {
        return dirtyPages << PageTable.PAGE_LOG;
    }
}
