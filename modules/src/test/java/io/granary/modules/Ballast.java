package io.granary.modules;

import io.granary.slots.memory.Heap;
import io.granary.slots.memory.MemoryExhaustedException;
import java.util.ArrayList;
import java.util.List;

/** Cells that fill a heap, so that a command runs out of memory. */
final class Ballast {

    private Ballast() {}

    /** Allocates all free memory, and returns the cells. */
    static List<Long> takeAll(Heap heap) {
        List<Long> taken = new ArrayList<>();
        for (long bytes = 1L << 31; bytes >= Long.BYTES; bytes = smaller(bytes)) {
            try {
                while (true) {
                    taken.add(heap.allocate(bytes));
                }
            } catch (MemoryExhaustedException _) {
                // smaller pieces may be left
            }
        }
        return taken;
    }

    /** A heap has cells for every multiple of 8 bytes up to 256, and then eight sizes for each doubling. */
    static long smaller(long bytes) {
        return bytes > 1 << 16 ? bytes / 2 : bytes - (bytes > 1 << 8 ? Long.highestOneBit(bytes - 1) / 8 : Long.BYTES);
    }
}
