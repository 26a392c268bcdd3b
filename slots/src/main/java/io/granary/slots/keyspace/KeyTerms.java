package io.granary.slots.keyspace;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.granary.slots.memory.Heap;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.tree.CellOwner;
import io.granary.slots.tree.KeyedTree;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * An inverted index of one database: it finds the keys that have a term, such as the hash of a label. The type of a value sets the
 * terms of its key ({@link NotedKeys#terms}). They follow the value to another key, and end with it.
 *
 * <p>The index is off-heap, and counts as data. It is not divided by slot, so that a query costs the same in a cluster. Any thread may
 * use it, also with the lock of a slot.
 */
public final class KeyTerms {

    /** Stands for all terms, and is no term itself. */
    public static final int ANY = 0;

    /** Higher than the last number of every entry. */
    private static final long AFTER_ALL = -1;

    /** A key, for {@link SlotStore#findByHash}. */
    public record Key(int slot, long hash) {}

    /** Has two entries for each term of a key: (term, slot, hash, 0) and (ANY, slot, hash, term). Null while it would be empty. */
    @GuardedBy("this")
    private @Nullable KeyedTree tree;

    private volatile boolean complete = true;

    KeyTerms() {}

    /** False if a key is missing because memory has run out. Queries must then scan the database. */
    public boolean isComplete() {
        return complete;
    }

    void markIncomplete() {
        complete = false;
    }

    /** The number of keys with a term. */
    public synchronized long count(int term) {
        return tree == null ? 0 : tree.countBefore(term, Integer.MAX_VALUE, 0, 0) - tree.countBefore(term, 0, 0, 0);
    }

    /** Returns some keys with a term, or none if there are no more. Pass the last one to get the next ones. */
    public synchronized List<Key> find(int term, @Nullable Key after, int most) {
        List<Key> keys = new ArrayList<>();
        if (tree != null) {
            boolean more = after == null ? tree.seek(term, 0, 0, 0) : tree.seek(term, after.slot, after.hash, AFTER_ALL);
            for (; more && tree.first() == term && keys.size() < most; more = tree.next()) {
                if (keys.isEmpty() || keys.getLast().hash != tree.ms()) {
                    keys.add(new Key(tree.second(), tree.ms()));
                }
            }
        }
        return keys;
    }

    synchronized int[] of(int slot, long hash) {
        IntStream.Builder terms = IntStream.builder();
        if (tree != null) {
            for (boolean more = tree.seek(ANY, slot, hash, 0); more && isAt(tree, slot) && tree.ms() == hash; more = tree.next()) {
                terms.add((int) tree.sequence());
            }
        }
        return terms.build().toArray();
    }

    /** Replaces the terms of a key. This never fails. */
    synchronized void set(Heap ofKeys, int slot, long hash, int[] terms) {
        remove(slot, hash);
        try {
            for (int term : terms) {
                if (tree == null) {
                    tree = KeyedTree.alone(ofKeys.memory(), new Owner(ofKeys.memory().fixedHeap()));
                }
                tree.makeRoom(ANY, slot, hash, Integer.toUnsignedLong(term), 0);
                tree.makeRoom(term, slot, hash, 0, 0);
            }
        } catch (MemoryExhaustedException _) {
            markIncomplete();
        }
    }

    synchronized void remove(int slot, long hash) {
        while (tree != null && tree.seek(ANY, slot, hash, 0) && isAt(tree, slot) && tree.ms() == hash) {
            removeFound(tree);
        }
    }

    synchronized void removeSlot(int slot) {
        if (tree != null && 2 * (tree.countBefore(ANY, slot + 1, 0, 0) - tree.countBefore(ANY, slot, 0, 0)) == tree.size()) {
            free();
        }
        while (tree != null && tree.seek(ANY, slot, 0, 0) && isAt(tree, slot)) {
            removeFound(tree);
        }
    }

    private static boolean isAt(KeyedTree entries, int slot) {
        return entries.first() == ANY && entries.second() == slot;
    }

    @GuardedBy("this")
    private void removeFound(KeyedTree entries) {
        int slot = entries.second();
        long hash = entries.ms();
        int term = (int) entries.sequence();
        entries.remove();
        if (entries.find(term, slot, hash, 0)) {
            entries.remove();
        }
        if (entries.size() == 0) {
            free();
        }
    }

    /** Removes all terms, because all keys of the database are about to be removed. */
    synchronized void clear() {
        free();
        complete = true;
    }

    @GuardedBy("this")
    private void free() {
        if (tree != null) {
            tree.destroy();
            tree = null;
        }
    }

    /** The heap counts the bytes itself, and no snapshot reads the tree. */
    private record Owner(Heap heap) implements CellOwner {

        @Override
        public void addBytes(long bytes) {}

        @Override
        public void leaveToSnapshot(long bytes) {}
    }
}
