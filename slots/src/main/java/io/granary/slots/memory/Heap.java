package io.granary.slots.memory;

import static io.granary.resp.Segments.getByte;
import static io.granary.resp.Segments.getLong;
import static io.granary.resp.Segments.getShort;
import static io.granary.resp.Segments.setShort;

import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;

/**
 * A sub-heap. It allocates small amounts of memory as cells of its own slabs, and larger amounts as runs of pages.
 *
 * <p>Memory must be freed in the heap that has allocated it. The slabs of a size class with a free cell form a list. A full slab
 * leaves this list, and an empty slab goes back to the page allocator. The first two bytes of a free cell link it to the next
 * free cell. Cells that were never used are handed out in order, so that memory is not touched before it is needed. The page
 * table contains all data about slabs, so no Java object is created for an allocation or a slab.
 *
 * <p>An {@link Evacuation} <i>closes</i> slabs, so that they become empty. The closed slabs of a class form a second list. The heap opens
 * one of them again before it takes new pages, so an evacuation never makes the heap larger.
 *
 * <p>The lock is held for a few dozen instructions. Callers may hold any of their own locks. While this lock is held, only the
 * lock of the page allocator is taken.
 */
public final class Heap {
    private static final byte POISON = (byte) 0xDB;
    private static final long POISONED_LONG = 0xDBDBDBDBDBDBDBDBL;
    private static final int LINK_BYTES = Short.BYTES;
    /** Where the lists of closed slabs begin. */
    private static final int CLOSED = SizeClasses.COUNT;
    private static final VarHandle USED_BYTES;

    static {
        try {
            USED_BYTES = MethodHandles.lookup().findVarHandle(CountingLock.class, "usedBytes", long.class);
        } catch (ReflectiveOperationException e) {
            throw new ExceptionInInitializerError(e);
        }
    }

    /**
     * Each allocation writes the lock and the count. In one object, they mostly share a cache line, so only this line moves between the
     * cores. The fields of the heap stay in the caches of all cores.
     */
    private static final class CountingLock extends SpinLock {
        long usedBytes;
    }

    private final NativeMemory memory;
    private final MemorySegment segment;
    private final PageTable table;
    private final PageAllocator pages;
    private final boolean poison;
    private final int number;
    /** The first slab of each list: for each class the open slabs with room, and from {@link #CLOSED} on the closed ones. */
    private final int[] lists = new int[CLOSED + SizeClasses.COUNT];
    private final CountingLock lock = new CountingLock();
    /** The bytes of all runs, and of all cells in slabs, used or not. */
    private long heldBytes;

    /** A heap that is never evacuated. */
    public Heap(NativeMemory memory) {
        this(memory, 0);
    }

    /** @param number from 1 to 127, and different for each heap of the region. An {@link Evacuation} finds the slabs by it */
    public Heap(NativeMemory memory, int number) {
        this.memory = memory;
        this.number = number;
        this.segment = memory.segment();
        this.table = memory.table();
        this.pages = memory.pages();
        this.poison = memory.poison();
    }

    public NativeMemory memory() {
        return memory;
    }

    /** The exact number of bytes in allocated cells and runs. */
    public long usedBytes() {
        return (long) USED_BYTES.getOpaque(lock);
    }

    /** The bytes of the free cells in slabs. Any thread may ask, and gets an approximate number while others use the heap. */
    public long spareBytes() {
        return Math.max(0, heldBytes - usedBytes());
    }

    private void use(long bytes) {
        USED_BYTES.setOpaque(lock, lock.usedBytes + bytes);
    }

    /** The number of bytes that an allocation of {@code bytes} takes in fact. */
    public long rounded(long bytes) {
        return SizeClasses.rounded(bytes);
    }

    /**
     * Allocates at least {@code bytes} bytes, which must be more than 0. Their contents are undefined. Returns the offset, which
     * is a multiple of 8. If {@code bytes} is a multiple of 64, so is the offset.
     */
    public long allocate(long bytes) {
        return bytes <= SizeClasses.LARGEST ? allocateCell(SizeClasses.of((int) bytes)) : allocateRun(bytes, false);
    }

    /** As {@link #allocate}, but all bytes are zero. */
    public long allocateZeroed(long bytes) {
        if (bytes > SizeClasses.LARGEST) {
            return allocateRun(bytes, true);
        }
        int sizeClass = SizeClasses.of((int) bytes);
        long offset = allocateCell(sizeClass);
        segment.asSlice(offset, SizeClasses.size(sizeClass)).fill((byte) 0);
        return offset;
    }

    private long allocateRun(long bytes, boolean zeroed) {
        long count = PageTable.pagesFor(bytes);
        if (count > Integer.MAX_VALUE) {
            throw new MemoryExhaustedException(bytes);
        }
        if (!zeroed) {
            // zeros take no memory until they are overwritten
            AllocationGate.require(AllocationGate.Use.DATA, bytes);
            AllocationGate.requireWithinLimit(bytes, bytes);
        }
        int page = pages.allocate((int) count, PageTable.RUN, zeroed);
        lock.lock();
        table.used(page, 1);
        use(count << PageTable.PAGE_LOG);
        heldBytes += count << PageTable.PAGE_LOG;
        lock.unlock();
        return (long) page << PageTable.PAGE_LOG;
    }

    private long allocateCell(int sizeClass) {
        int size = SizeClasses.size(sizeClass);
        if (lists[sizeClass] == 0) {
            // before the lock, because a watch may wait. Another thread may change the list meanwhile, which only shifts a question
            GrowthWatch.beforeAllocation((long) SizeClasses.slabPagesOf(sizeClass) << PageTable.PAGE_LOG);
        }
        lock.lock();
        try {
            int slab = lists[sizeClass];
            if (slab == 0) {
                slab = lists[CLOSED + sizeClass] != 0 ? open(sizeClass) : newSlab(sizeClass);
            }
            long start = (long) slab << PageTable.PAGE_LOG;
            int freed = table.freed(slab);
            long cell;
            if (freed != 0) {
                cell = start + ((freed - 1L) << 3);
                table.freed(slab, getShort(segment, cell));
                if (poison) {
                    checkPoison(cell, size);
                }
            } else {
                int fresh = table.fresh(slab);
                table.fresh(slab, fresh + 1);
                cell = start + (long) fresh * size;
            }
            int used = table.used(slab) + 1;
            table.used(slab, used);
            if (used == SizeClasses.slabCells(sizeClass)) {
                table.unlink(lists, sizeClass, slab);
            }
            use(size);
            return cell;
        } finally {
            lock.unlock();
        }
    }

    private int newSlab(int sizeClass) {
        int count = SizeClasses.slabPagesOf(sizeClass);
        int slab = pages.allocate(count, PageTable.SLAB, false);
        for (int i = 1; i < count; i++) {
            table.head(slab + i, slab);
        }
        table.sizeClass(slab, sizeClass);
        table.used(slab, 0);
        table.fresh(slab, 0);
        table.freed(slab, 0);
        table.owner(slab, number);
        heldBytes += SizeClasses.slabBytes(sizeClass);
        table.link(lists, sizeClass, slab);
        return slab;
    }

    /** The number of bytes that the allocation at an offset can hold. */
    public long capacity(long offset) {
        int head = table.head((int) (offset >>> PageTable.PAGE_LOG));
        return table.kind(head) == PageTable.SLAB
                ? SizeClasses.size(table.sizeClass(head))
                : (long) table.pages(head) << PageTable.PAGE_LOG;
    }

    /** Frees the allocation at an offset. This heap must have allocated it. */
    public void free(long offset) {
        int head = table.head((int) (offset >>> PageTable.PAGE_LOG));
        if (table.kind(head) == PageTable.SLAB) {
            freeCell(offset, head);
        } else {
            freeRun(head);
        }
    }

    private void freeRun(int page) {
        long bytes = (long) table.pages(page) << PageTable.PAGE_LOG;
        lock.lock();
        use(-bytes);
        heldBytes -= bytes;
        lock.unlock();
        addUsers(page, -1);
    }

    /**
     * Keeps the bytes of an allocation until {@link #unpin}, even if it is freed meanwhile. It must have more than {@value
     * SizeClasses#LARGEST} bytes. Such an allocation never moves.
     */
    public void pin(long offset) {
        addUsers((int) (offset >>> PageTable.PAGE_LOG), 1);
    }

    public void unpin(long offset) {
        addUsers((int) (offset >>> PageTable.PAGE_LOG), -1);
    }

    /** Whether an allocation with one pin has been freed. */
    public boolean isOnlyPinned(long offset) {
        return table.used((int) (offset >>> PageTable.PAGE_LOG)) == 1;
    }

    /** The users of a run are its owner and its pins. The last one frees the pages. */
    private void addUsers(int page, int added) {
        lock.lock();
        int users = table.used(page) + added;
        table.used(page, users);
        lock.unlock();
        if (users == 0) {
            if (poison) {
                segment.asSlice((long) page << PageTable.PAGE_LOG, 1 << 16).fill(POISON);
            }
            pages.free(page);
        }
    }

    private void freeCell(long offset, int slab) {
        int sizeClass = table.sizeClass(slab);
        int size = SizeClasses.size(sizeClass);
        boolean empty;
        if (poison) {
            segment.asSlice(offset, size).fill(POISON);
        }
        lock.lock();
        try {
            setShort(segment, offset, (short) table.freed(slab));
            table.freed(slab, (int) (offset - ((long) slab << PageTable.PAGE_LOG) >>> 3) + 1);
            int used = table.used(slab);
            table.used(slab, used - 1);
            use(-size);
            if (used == SizeClasses.slabCells(sizeClass)) {
                table.link(lists, sizeClass, slab);
            }
            empty = used == 1;
            if (empty) {
                giveUp(slab, sizeClass);
            }
        } finally {
            lock.unlock();
        }
        if (empty) {
            pages.free(slab);
        }
    }

    private void giveUp(int slab, int sizeClass) {
        table.unlink(lists, table.isClosed(slab) ? CLOSED + sizeClass : sizeClass, slab);
        table.closed(slab, false);
        table.owner(slab, 0);
        heldBytes -= SizeClasses.slabBytes(sizeClass);
    }

    // -- evacuation

    /** Whether a slab of this heap begins at a page. Without the lock, the answer may already be wrong. */
    boolean hasSlabAt(int page) {
        return table.owner(page) == number;
    }

    /** Closes the slab at a page, if it is still an open slab of this heap and this class that has room. Returns whether it was. */
    boolean close(int page, int sizeClass) {
        lock.lock();
        try {
            if (!hasSlabAt(page) || table.sizeClass(page) != sizeClass || table.isClosed(page)
                    || table.used(page) == SizeClasses.slabCells(sizeClass)) {
                return false;
            }
            table.unlink(lists, sizeClass, page);
            table.link(lists, CLOSED + sizeClass, page);
            table.closed(page, true);
            return true;
        } finally {
            lock.unlock();
        }
    }

    /** Opens a closed slab of a class. Returns whether there was one. */
    boolean openAny(int sizeClass) {
        lock.lock();
        try {
            return lists[CLOSED + sizeClass] != 0 && open(sizeClass) != 0;
        } finally {
            lock.unlock();
        }
    }

    /** Opens the slab of a class that was closed last, and returns it. */
    private int open(int sizeClass) {
        int slab = lists[CLOSED + sizeClass];
        table.unlink(lists, CLOSED + sizeClass, slab);
        table.link(lists, sizeClass, slab);
        table.closed(slab, false);
        return slab;
    }

    /** Checks that a freed cell still contains the poison. If not, some code has written to the cell after it was freed. */
    private void checkPoison(long cell, int size) {
        long end = cell + size;
        for (long i = cell + LINK_BYTES; i < end; i++) {
            boolean whole = (i & 7) == 0 && end - i >= Long.BYTES;
            if (whole ? getLong(segment, i) != POISONED_LONG : getByte(segment, i) != POISON) {
                throw new IllegalStateException(
                        "freed memory was written to at " + i + " in the cell " + cell + " of " + size);
            }
            i += whole ? Long.BYTES - 1 : 0;
        }
    }
}
