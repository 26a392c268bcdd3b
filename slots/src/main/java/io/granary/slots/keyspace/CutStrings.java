package io.granary.slots.keyspace;

import io.granary.slots.memory.Heap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/** The long strings that a snapshot has found but not read yet, in the order in which it found them. */
final class CutStrings {

    private final LockedSteps steps;
    /** For the copies of pages. They do not count as {@code used_memory}. */
    private final Heap heap;
    private final Queue<CutString> queue = new ConcurrentLinkedQueue<>();
    private final Map<Long, CutString> byRecord = new ConcurrentHashMap<>();

    CutStrings(Keyspace keyspace, LockedSteps steps) {
        this.steps = steps;
        heap = new Heap(keyspace.memory());
    }

    /** About the memory that only the snapshot needs. From any thread. */
    long retainedBytes() {
        return heap.usedBytes() + queue.stream().mapToLong(CutString::orphanedBytes).sum();
    }

    // -- with the slot's lock held; both methods may run out of memory

    /** Takes the cut of a string. */
    void add(int database, SlotStore store, NotedKeys notes, long record) {
        CutString string = new CutString(heap, database, store, notes, record);
        byRecord.put(record, string);
        queue.add(string);
    }

    /** Preserves bytes of a value that a writer is about to overwrite, if the value is one of these strings. */
    void keep(long record, long from, long count) {
        CutString string = count == 0 || byRecord.isEmpty() ? null : byRecord.get(record);
        if (string != null) {
            string.keep(from, count);
        }
    }

    // -- on the thread that walks, without a lock

    boolean isEmpty() {
        return queue.isEmpty();
    }

    /** Shows the next piece of the first string. Returns its length. */
    int showPiece(LargeValueVisitor visitor) {
        CutString string = queue.element();
        int position = string.position();
        long piece = heap.allocate(CutString.PIECE_BYTES);
        try {
            steps.run(string.slot(), () -> string.read(piece));
            int length = string.position() - position;
            visitor.piece(string, position, piece, length);
            if (string.position() == string.length()) {
                removeFirst();
            }
            return length;
        } finally {
            heap.free(piece);
        }
    }

    /** No writer uses the first string: it was read to its end, or its slot is locked. */
    private void removeFirst() {
        CutString string = queue.remove();
        byRecord.remove(string.record());
        string.close();
    }

    /** Gives all strings up. */
    void clear() {
        while (!isEmpty()) {
            steps.run(queue.element().slot(), this::removeFirst);
        }
    }
}
