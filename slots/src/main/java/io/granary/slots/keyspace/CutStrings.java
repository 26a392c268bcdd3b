package io.granary.slots.keyspace;

import io.granary.slots.memory.Heap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/** The long strings that a snapshot has found but not read yet, in the order in which it found them. */
final class CutStrings {

    private final Keyspace keyspace;
    /** For the copies of pages. They do not count as {@code used_memory}. */
    private final Heap heap;
    private final Queue<CutString> queue = new ConcurrentLinkedQueue<>();
    private final Map<Long, CutString> byRecord = new ConcurrentHashMap<>();

    CutStrings(Keyspace keyspace) {
        this.keyspace = keyspace;
        heap = new Heap(keyspace.memory());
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
            int length = read(string, piece);
            visitor.piece(string, position, piece, length);
            if (string.position() == string.length()) {
                removeFirst();
            }
            return length;
        } finally {
            heap.free(piece);
        }
    }

    private int read(CutString string, long into) {
        StripeLock lock = keyspace.lock(string.slot());
        lock.lock();
        try {
            return string.read(into);
        } finally {
            lock.unlock();
        }
    }

    /** Writers need nothing of the first string any more: it was read to its end, or they no longer know the snapshot. */
    private void removeFirst() {
        CutString string = queue.remove();
        byRecord.remove(string.record());
        string.close();
    }

    /** Gives all strings up. The snapshot has left the databases. */
    void clear() {
        while (!isEmpty()) {
            removeFirst();
        }
    }
}
