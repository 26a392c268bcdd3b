package io.granary.slots.tree;

import io.granary.slots.memory.Heap;
import io.granary.slots.memory.NativeMemory;
import java.lang.foreign.MemorySegment;

/**
 * The large values that a snapshot has found but not read yet, in the order in which it found them. There may be a million of
 * them, so the list lies in native memory.
 */
public final class CutNotes {

    private final Heap heap;

    /**
     * The note that writers add. They hold locks of different slots, so this object's monitor guards the note and the fields
     * below.
     */
    private final CutNote added;

    private final ValueHead head;
    private long first;
    private long last;

    public CutNotes(NativeMemory memory) {
        heap = new Heap(memory);
        MemorySegment segment = memory.segment();
        added = new CutNote(segment);
        head = new ValueHead(segment);
    }

    /**
     * Takes the cut of a value: from now on all its cells belong to the snapshot. The value's slot is locked.
     *
     * @param of the value's head
     * @param kind type and encoding as one number
     * @param blessed whether no policy evicts the key
     * @param limit the number of the limit of the collection, or 0
     * @throws io.granary.slots.memory.MemoryExhaustedException if there is no memory for the note; the cut was not taken
     */
    public synchronized void add(
            long of, MemorySegment key, long keyOffset, int keyLength,
            int database, int slot, long expiryMs, int accessClock, int kind, boolean blessed, long limit) {
        added.at(heap.allocate(CutNote.bytes(keyLength)));
        added.write(of, key, keyOffset, keyLength);
        added.write(database, slot, expiryMs, accessClock, blessed ? kind | CutNote.BLESSED : kind, limit);
        head.at(of).cut();
        long below = TreeKind.of(head.kind()).isTreeBelowRead() ? head.below() : 0;
        if (below != 0) {
            added.writeBelow(below);
            head.at(below).cut();
        }
        long note = added.offset();
        if (first == 0) {
            first = note;
        } else {
            added.at(last).next(note);
        }
        last = note;
    }

    /** Selects the oldest note; returns false if there is none. */
    synchronized boolean show(CutNote into) {
        if (first != 0) {
            into.at(first);
        }
        return first != 0;
    }

    /** Removes the oldest note. */
    synchronized void remove() {
        long note = first;
        first = added.at(note).next();
        heap.free(note);
    }

    public synchronized boolean isEmpty() {
        return first == 0;
    }
}
