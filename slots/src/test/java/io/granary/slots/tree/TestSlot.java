package io.granary.slots.tree;

import io.granary.slots.memory.Heap;
import io.granary.slots.memory.MemoryOptions;
import io.granary.slots.memory.NativeMemory;

/** A slot that holds nothing but the trees of a test. */
final class TestSlot implements CellOwner, AutoCloseable {

    final NativeMemory memory;
    private final Heap heap;

    /** What the values take, and what only a snapshot still uses. */
    long bytes;

    long snapshotBytes;

    /** One where everything that is freed is poisoned. */
    TestSlot(long regionBytes) {
        this(regionBytes, MemoryOptions.TEST);
    }

    /** As above, with a limit for the children of inner nodes. */
    TestSlot(long regionBytes, int childrenMax) {
        this(regionBytes, new MemoryOptions(false, true, childrenMax));
    }

    TestSlot(long regionBytes, MemoryOptions options) {
        memory = NativeMemory.reserve(regionBytes, options);
        heap = new Heap(memory);
    }

    @Override
    public Heap heap() {
        return heap;
    }

    @Override
    public void addBytes(long more) {
        bytes += more;
    }

    @Override
    public void leaveToSnapshot(long left) {
        snapshotBytes += left;
    }

    @Override
    public void close() {
        memory.close();
    }
}
