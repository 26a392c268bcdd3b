package io.granary.slots.tree;

import io.granary.resp.Segments;
import io.granary.slots.memory.Heap;

/**
 * The plain copies of the compressed records and leaves that were read last. A view is read-only. It is valid until {@link #clear}, or
 * until {@value #COUNT} other cells have been read. So a command that reads any number of values needs little memory.
 *
 * <p>A view is found by the address of its compressed cell. Other threads free such cells without a lock, so a view may outlive its cell.
 * Code that creates a compressed cell must therefore {@link #forget} its address.
 */
public final class Views {
    private static final int COUNT = 4;

    private final Heap heap;

    // The view that was used last comes first.
    private final long[] cells = new long[COUNT];
    private final long[] views = new long[COUNT];
    private final int[] checksums = new int[COUNT];
    private int size;

    public Views(Heap heap) {
        this.heap = heap;
    }

    /** The view of a cell, or 0. */
    public long find(long cell) {
        for (int i = 0; i < size; i++) {
            if (cells[i] == cell) {
                putFirst(i, cell, views[i], checksums[i]);
                return views[0];
            }
        }
        return 0;
    }

    /** Creates the view of a cell that has none. It has {@code prefixBytes} undefined bytes, and then the expanded frame. */
    public long add(long cell, long prefixBytes, long frame, int frameBytes, int plainLength) {
        long view = heap.allocate(prefixBytes + plainLength);
        try {
            heap.memory().dictionaries().expand(frame, frameBytes, heap.memory().segment(), view + prefixBytes, plainLength);
        } catch (RuntimeException fault) {
            heap.free(view);
            throw fault;
        }
        if (size == COUNT) {
            heap.free(remove(COUNT - 1));
        }
        putFirst(size++, cell, view, checksum(view));
        return view;
    }

    private void putFirst(int replaced, long cell, long view, int checksum) {
        for (int i = replaced; i > 0; i--) {
            copy(i - 1, i);
        }
        cells[0] = cell;
        views[0] = view;
        checksums[0] = checksum;
    }

    private void copy(int from, int to) {
        cells[to] = cells[from];
        views[to] = views[from];
        checksums[to] = checksums[from];
    }

    /** Gives the memory of a cell's view to the caller, which may change it. Returns 0 if there is no view. */
    public long take(long cell) {
        return find(cell) == 0 ? 0 : remove(0);
    }

    /** Separates an address from the view of its former cell. That view stays valid, because a reader may still use it. */
    public void forget(long cell) {
        for (int i = 0; i < size; i++) {
            if (cells[i] == cell) {
                cells[i] = 0;
            }
        }
    }

    /** Ends all views. */
    public void clear() {
        while (size > 0) {
            heap.free(remove(size - 1));
        }
    }

    private long remove(int index) {
        long view = views[index];
        int expected = checksums[index];
        size--;
        for (int i = index; i < size; i++) {
            copy(i + 1, i);
        }
        if (checksum(view) != expected) {
            throw new IllegalStateException("a write went to the view of a compressed value, and is lost");
        }
        return view;
    }

    /** Only the poisoned memory of tests has checksums. */
    private int checksum(long view) {
        long sum = 0;
        long end = heap.memory().poison() ? view + heap.capacity(view) : view;
        for (long at = view; at < end; at += Integer.BYTES) {
            sum = 31 * sum + Segments.getInt(heap.memory().segment(), at);
        }
        return Long.hashCode(sum);
    }
}
