package io.granary.slots.keyspace;

import static io.granary.resp.Segments.getLong;
import static io.granary.resp.Segments.setByte;
import static io.granary.resp.Segments.setLong;

import io.granary.slots.packed.PackedElement;
import io.granary.slots.tree.IndexTree;
import io.granary.slots.tree.TreeEvacuation;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * A number for each of a few keys of one store, such as a limit (LIMIT), or a flag (BLESS). Records have no room for it, so the keyed
 * hashes of these keys lie in a tree beside the records. Two keys practically never have the same 64-bit hash. The caller holds the
 * slot's lock.
 */
final class KeyNotes {
    /** The number of a key that is not contained. */
    static final long NONE = 0;

    /** The first byte of each stored number. No text of an integer begins with it, so all numbers take the same space. */
    private static final byte MARK = '#';

    private static final int NUMBER = 1;
    private static final int BYTES = NUMBER + Long.BYTES;

    private final SlotStore store;
    private final IndexTree hashes;

    /** The head of the tree; {@link SlotStore#NONE} if there are no such keys. */
    private long head = SlotStore.NONE;

    /** May be read without the lock. */
    private volatile int size;

    KeyNotes(SlotStore store) {
        this.store = store;
        hashes = store.newTrees().indexed();
    }

    int size() {
        return size;
    }

    private boolean find(long hash) {
        if (head == SlotStore.NONE) {
            return false;
        }
        hashes.open(store, head);
        return hashes.find(hash);
    }

    private long found() {
        PackedElement number = hashes.element();
        return getLong(number.bytes(), number.offset() + NUMBER);
    }

    /** The number of a key, or {@link #NONE}. */
    long get(long hash) {
        return find(hash) ? found() : NONE;
    }

    /**
     * Sets the number of a key; {@link #NONE} removes the key. If there is no memory for a new key, nothing changes. Another number for a
     * key that is contained needs no memory.
     */
    void set(long hash, long number) {
        if (number == NONE) {
            remove(hash);
        } else {
            put(hash, number);
        }
    }

    private void put(long hash, long number) {
        if (head == SlotStore.NONE) {
            head = hashes.create(store);
        }
        hashes.open(store, head);
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment bytes = arena.allocate(BYTES);
            setByte(bytes, 0, MARK);
            setLong(bytes, NUMBER, number);
            hashes.put(hash, bytes, 0, BYTES);
        }
        size = (int) hashes.size();
    }

    /** Adds a key without a number, so that {@link #set} needs no memory for it. If there is none now, nothing changes. */
    void reserve(long hash) {
        if (!find(hash)) {
            put(hash, NONE);
        }
    }

    /** Removes a key that has no number. */
    void release(long hash) {
        if (find(hash) && found() == NONE) {
            remove(hash);
        }
    }

    /** Removes the number of a key, which stays reserved. */
    void empty(long hash) {
        if (find(hash)) {
            put(hash, NONE);
        }
    }

    private void remove(long hash) {
        if (find(hash)) {
            hashes.remove();
            size = (int) hashes.size();
            if (size == 0) {
                clear();
            }
        }
    }

    /** Moves some cells of the tree. Returns whether it is complete. */
    boolean move(TreeEvacuation trees) {
        if (head == SlotStore.NONE) {
            return true;
        }
        head = trees.moveHead(head);
        return trees.step(store, head);
    }

    /** The head of the tree, or {@link SlotStore#NONE}. */
    long head() {
        return head;
    }

    void clear() {
        if (head != SlotStore.NONE) {
            store.discard(head);
            head = SlotStore.NONE;
            size = 0;
        }
    }
}
