package io.granary.slots.memory;

import static io.granary.resp.Segments.getByte;
import static io.granary.resp.Segments.getInt;
import static io.granary.resp.Segments.setByte;
import static io.granary.resp.Segments.setInt;

import io.granary.resp.Segments;
import java.lang.foreign.MemorySegment;

/**
 * The state of each page of the region. Each page has an entry of 32 bytes. The table lies at the beginning of the region itself,
 * so entries of pages that were never used take no memory.
 *
 * <p>Pages form runs. The entry of a run's first page describes the run. In a slab, the entries of the other pages refer to the
 * first page, because a cell may begin in any page. The entry of a run's last page contains the kind of the run. For a free run
 * it also contains where the run begins. So when the next run becomes free, it finds this neighbour.
 */
final class PageTable {
    static final int PAGE_LOG = 14;
    static final int PAGE_BYTES = 1 << PAGE_LOG;

    static final int ENTRY_LOG = 5;

    /** Free pages without memory; they read as zeros. */
    static final byte CLEAN = 0;

    /** Free pages for which the operating system still provides memory. */
    static final byte DIRTY = 1;

    /** Pages in use for cells of one size class. */
    static final byte SLAB = 2;

    /** Pages in use for a single allocation. */
    static final byte RUN = 3;

    private static final int HEAD = 0;
    private static final int PAGES = 4;
    private static final int KIND = 8;
    private static final int SIZE_CLASS = 9;
    private static final int OWNER = 10;
    private static final int CLOSED = 11;
    private static final int USED = 12;
    private static final int FRESH = 14;
    private static final int FREED = 16;
    private static final int NEXT = 20;
    private static final int PREVIOUS = 24;

    private final MemorySegment memory;

    PageTable(MemorySegment memory) {
        this.memory = memory;
    }

    static long pagesFor(long bytes) {
        return bytes + PAGE_BYTES - 1 >>> PAGE_LOG;
    }

    private int get(int page, int field) {
        return getInt(memory, ((long) page << ENTRY_LOG) + field);
    }

    private void set(int page, int field, int value) {
        setInt(memory, ((long) page << ENTRY_LOG) + field, value);
    }

    private int getShort(int page, int field) {
        return Segments.getShort(memory, ((long) page << ENTRY_LOG) + field);
    }

    private void setShort(int page, int field, int value) {
        Segments.setShort(memory, ((long) page << ENTRY_LOG) + field, (short) value);
    }

    /** The first page of the run that contains this page. */
    int head(int page) {
        return get(page, HEAD);
    }

    void head(int page, int head) {
        set(page, HEAD, head);
    }

    /** The length of the run that begins at this page. */
    int pages(int page) {
        return get(page, PAGES);
    }

    void pages(int page, int pages) {
        set(page, PAGES, pages);
    }

    /** The kind of a run. The page must be the first or the last one of the run. */
    byte kind(int page) {
        return getByte(memory, ((long) page << ENTRY_LOG) + KIND);
    }

    void kind(int page, byte kind) {
        setByte(memory, ((long) page << ENTRY_LOG) + KIND, kind);
    }

    int sizeClass(int page) {
        return getByte(memory, ((long) page << ENTRY_LOG) + SIZE_CLASS);
    }

    void sizeClass(int page, int sizeClass) {
        setByte(memory, ((long) page << ENTRY_LOG) + SIZE_CLASS, (byte) sizeClass);
    }

    /** The number of the heap whose slab begins at this page. It is 0 for all other pages, so the table can be searched for slabs. */
    int owner(int page) {
        return getByte(memory, ((long) page << ENTRY_LOG) + OWNER);
    }

    void owner(int page, int heap) {
        setByte(memory, ((long) page << ENTRY_LOG) + OWNER, (byte) heap);
    }

    /** Whether a slab begins at this page that an {@link Evacuation} is emptying. */
    boolean isClosed(int page) {
        return getByte(memory, ((long) page << ENTRY_LOG) + CLOSED) != 0;
    }

    void closed(int page, boolean closed) {
        setByte(memory, ((long) page << ENTRY_LOG) + CLOSED, (byte) (closed ? 1 : 0));
    }

    /** The number of cells of a slab that are in use. */
    int used(int page) {
        return getShort(page, USED);
    }

    void used(int page, int cells) {
        setShort(page, USED, cells);
    }

    /** The number of cells of a slab that were used at least once. The cells after them were never touched. */
    int fresh(int page) {
        return getShort(page, FRESH);
    }

    void fresh(int page, int cells) {
        setShort(page, FRESH, cells);
    }

    /**
     * The first cell of a slab's free list, as the distance from the slab's beginning in units of 8 bytes, plus 1. It is 0 if the
     * list is empty.
     */
    int freed(int page) {
        return getShort(page, FREED);
    }

    void freed(int page, int cell) {
        setShort(page, FREED, cell);
    }

    /** The next run in the linked list that contains this run; 0 if there is none. */
    int next(int page) {
        return get(page, NEXT);
    }

    /** Puts a run at the beginning of a linked list. {@code lists} has the first page of each list, or 0 if the list is empty. */
    void link(int[] lists, int list, int page) {
        int next = lists[list];
        set(page, NEXT, next);
        set(page, PREVIOUS, 0);
        if (next != 0) {
            set(next, PREVIOUS, page);
        }
        lists[list] = page;
    }

    /** Removes a run from the linked list that contains it. */
    void unlink(int[] lists, int list, int page) {
        int next = next(page);
        int previous = get(page, PREVIOUS);
        if (next != 0) {
            set(next, PREVIOUS, previous);
        }
        if (previous != 0) {
            set(previous, NEXT, next);
        } else {
            lists[list] = next;
        }
    }
}
