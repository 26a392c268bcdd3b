package io.granary.slots.tree;

import static io.granary.resp.Segments.getLong;
import static io.granary.resp.Segments.setLong;

import io.granary.slots.memory.Heap;
import java.lang.foreign.MemorySegment;

/**
 * The large values of one heap whose records were removed. They are freed step by step. If a snapshot is still reading a value,
 * it is freed only after that. The heads of the values form a linked list.
 */
public final class RemovedTrees {
    private final Heap heap;
    private final MemorySegment memory;
    private final TreeRemoval removal;
    private final ValueHead head;

    /** The first value of the list. This object's monitor guards the list. */
    private volatile long first;

    /** The value that is being freed. Only the thread that calls {@link #step} uses it. */
    private volatile long current;

    public RemovedTrees(Heap heap) {
        this.heap = heap;
        this.memory = heap.memory().segment();
        this.removal = new TreeRemoval(heap.memory());
        this.head = new ValueHead(memory);
    }

    public Heap heap() {
        return heap;
    }

    /** Adds a value whose record was removed. Returns how many bytes of the value only a snapshot still needs. */
    public synchronized long add(long removed) {
        if (head.at(removed).isNoted()) {
            head.gone();
            return head.bytes();
        }
        link(removed);
        return 0;
    }

    /**
     * Called when a snapshot has passed all cells of a value. The value's slot is locked. Returns the same number as {@link #add}
     * for this value, or 0 if the value was not removed.
     */
    synchronized long passed(long of) {
        head.at(of).passed();
        if (!head.isGone()) {
            return 0;
        }
        link(of);
        return head.bytes();
    }

    private void link(long removed) {
        setLong(memory, head.at(removed).link(), first);
        first = removed;
    }

    private synchronized long take() {
        long taken = first;
        if (taken != 0) {
            first = getLong(memory, head.at(taken).link());
        }
        return taken;
    }

    /** Whether there is nothing left to free. Any thread may call this method. */
    public boolean isEmpty() {
        return first == 0 && current == 0;
    }

    /**
     * Frees some hundred cells, without any slot's lock. Only one thread at a time may call this method. Returns whether there is
     * more to free.
     */
    public boolean step() {
        if (current == 0) {
            current = take();
        }
        if (current != 0 && !removal.step(heap, current)) {
            current = 0;
        }
        return !isEmpty();
    }
}
