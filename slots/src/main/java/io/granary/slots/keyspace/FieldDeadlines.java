package io.granary.slots.keyspace;

import static io.granary.resp.Segments.getLong;
import static io.granary.resp.Segments.setLong;

import io.granary.resp.Segments;
import io.granary.slots.memory.Evacuation;
import io.granary.slots.memory.Heap;
import io.granary.slots.memory.MemoryExhaustedException;
import java.lang.foreign.MemorySegment;

/**
 * An index of the times at which hash fields expire in one store. With it, expired fields are found without a search through all
 * hashes. The caller holds the slot's lock.
 *
 * <p>The positions of the hash table are divided into ranges of a few buckets. Each range has a deadline: no hash field in the
 * range expires earlier. The deadlines are the leaves of a binary tree, in which each node contains the earlier deadline of its
 * two children. So a new expiry changes only a few nodes, and a search from the root downwards finds the earliest deadline.
 *
 * <p>The removal of a field or a hash changes no deadline. The range may therefore be searched too early; the search then gives
 * it a new deadline.
 *
 * <p>The tree is an array of longs in native memory. The root is node 1, and the children of node {@code i} are {@code 2i} and
 * {@code 2i + 1}. The number of ranges is a power of two. So the upper levels of a tree equal the tree of fewer ranges, and the
 * tree grows and shrinks with the table by whole levels.
 */
public final class FieldDeadlines {
    /** The deadline if no field expires. */
    public static final long NEVER = Long.MAX_VALUE;

    /**
     * The buckets of a range after the tree was resized. The tree is resized when the table has twice or an eighth as many
     * buckets.
     */
    private static final int BUCKETS_PER_RANGE = 8;

    /** The limit for the number of ranges. The tree is copied under the slot's lock when it grows, so it must not exceed 2 MB. */
    private static final int RANGES_MAX = 1 << 17;

    private static final int ROOT = 1;

    private final SlotStore store;
    private final MemorySegment memory;
    private final Heap heap;

    /** The value of the root. Other threads may read it without the lock. */
    private long earliestMs = NEVER;

    private int ranges = 1;

    /** The address of the nodes below the root; 0 while there is only one range. */
    private long tree;

    FieldDeadlines(SlotStore store) {
        this.store = store;
        this.memory = store.memory();
        this.heap = store.heap();
    }

    /** No field expires before this unix time in milliseconds; {@link #NEVER} if no field expires. May be read without the lock. */
    public long earliestMs() {
        return earliestMs;
    }

    /** Records the expiry of a field. {@code hash} is the keyed hash of the key that contains the field. */
    public void note(long hash, long expiryMs) {
        followTable();
        for (int node = leaf(hash); node >= ROOT && deadline(node) > expiryMs; node >>= 1) {
            deadline(node, expiryMs);
        }
    }

    /** No field of the hash expires before this time. {@code hash} is the keyed hash of its key. */
    long deadlineOf(long hash) {
        return deadline(leaf(hash));
    }

    /**
     * Visits the hashes with expiring fields in the range with the earliest deadline, and removes this deadline. It may visit
     * some other hashes, too. The visitor notes the next expiry of each hash, but does not change the hashes.
     */
    public void takeEarliest(RecordVisitor visitor) {
        followTable();
        int node = ROOT;
        while (node < ranges) {
            node = deadline(2 * node) <= deadline(2 * node + 1) ? 2 * node : 2 * node + 1;
        }
        long position = SlotTable.lowestPosition(node - ranges, ranges);
        long end = SlotTable.lowestPosition(node - ranges + 1, ranges);
        forget(node);
        while (position < end) {
            position = store.table().visitInterval(position, record -> {
                if (Encoding.of(store.encoding(record)).expires()) {
                    visitor.visit(record);
                }
            });
        }
    }

    private void forget(int leaf) {
        deadline(leaf, NEVER);
        for (int node = leaf >> 1; node >= ROOT; node >>= 1) {
            deadline(node, Math.min(deadline(2 * node), deadline(2 * node + 1)));
        }
    }

    /** Removes all deadlines, because the store is empty. */
    void clear() {
        resize(1);
        earliestMs = NEVER;
    }

    /** Moves the tree if it lies in a closed slab. */
    void move(Evacuation evacuation) {
        tree = evacuation.move(tree);
    }

    private int leaf(long hash) {
        return ranges + (int) SlotTable.home(store.table().position(hash), ranges);
    }

    private long deadline(int node) {
        return node == ROOT ? earliestMs : getLong(memory, tree + (long) node * Long.BYTES);
    }

    private void deadline(int node, long unixMs) {
        if (node == ROOT) {
            earliestMs = unixMs;
        } else {
            setLong(memory, tree + (long) node * Long.BYTES, unixMs);
        }
    }

    private void followTable() {
        int buckets = store.table().buckets;
        if ((buckets >= 2L * BUCKETS_PER_RANGE * ranges && ranges < RANGES_MAX) || buckets < ranges) {
            resize(Math.min(RANGES_MAX, Integer.highestOneBit(Math.max(1, buckets / BUCKETS_PER_RANGE))));
        }
    }

    private void resize(int newRanges) {
        long old = tree;
        long resized = 0;
        if (newRanges > 1) {
            try {
                resized = heap.allocate(2L * newRanges * Long.BYTES);
            } catch (MemoryExhaustedException _) {
                // The old tree remains. Its ranges do not fit the new size of the table, so a search looks at more buckets.
                return;
            }
            store.addBytes(heap.capacity(resized));
        }
        int kept = 2 * Math.min(ranges, newRanges);
        if (old != 0 && resized != 0) {
            Segments.copy(memory, old, memory, resized, (long) kept * Long.BYTES);
        }
        tree = resized;
        ranges = newRanges;
        for (int node = kept; node < 2 * newRanges; node++) {
            deadline(node, deadline(node >> 1));
        }
        if (old != 0) {
            store.addBytes(-heap.capacity(old));
            heap.free(old);
        }
    }
}
