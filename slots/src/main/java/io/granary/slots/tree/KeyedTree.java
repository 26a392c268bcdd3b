package io.granary.slots.tree;

import static io.granary.resp.Segments.getInt;
import static io.granary.resp.Segments.getLong;
import static io.granary.resp.Segments.setInt;
import static io.granary.resp.Segments.setLong;

import io.granary.resp.Segments;
import io.granary.slots.memory.NativeMemory;
import java.lang.foreign.MemorySegment;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A map from keys to short byte strings, in the order of the keys. It lies below an {@link IdTree} and contains the consumer
 * groups of a stream, their consumers and their pending entries. Snapshots read it after the entries of the stream.
 *
 * <p>A key consists of four unsigned numbers: two of 32 bits, and an ID. The caller decides what they mean. The bytes that a
 * caller passes to a method must not lie in the same value. {@link KeyedEntry} describes the format of an entry.
 */
public final class KeyedTree extends BlockTree {
    private static final int LEAF_BYTES_MAX = 512;

    // The offsets of the key's parts in an entry of an inner node.
    private static final int SECOND = 4;
    private static final int MS = 8;
    private static final int SEQUENCE = 16;

    private final FieldHash hash;
    private final @Nullable IdTree above;

    /** The entry that was found last. If the key was not found, the address in the leaf where its entry belongs. */
    private long at;

    /** The previous entry, if it lies in the same leaf. Valid only after {@link #find}. */
    private long before;

    KeyedTree(NativeMemory memory, FieldHash hash, @Nullable IdTree above) {
        super(memory, TreeKind.KEYED, LEAF_BYTES_MAX, KeyedEntry.SLACK_BYTES);
        this.hash = hash;
        this.above = above;
    }

    /** Creates an empty map that belongs to no stream. It does not hash names. */
    public static KeyedTree alone(NativeMemory memory, CellOwner owner) {
        KeyedTree tree = new KeyedTree(memory, (_, _, _) -> 0, null);
        tree.create(owner);
        return tree;
    }

    /** Whether the stream has no such tree yet. It then has no such entries, and the first one creates the tree. */
    public boolean isAbsent() {
        return head.offset() == 0;
    }

    /** A hash of a name, for callers that search by name. Clients cannot predict it, and it differs between processes. */
    public long hash(MemorySegment bytes, long offset, int length) {
        return hash.of(bytes, offset, length);
    }

    // -- search

    /** Finds the entry with a key; returns false if there is none. */
    public boolean find(int first, int second, long ms, long sequence) {
        if (isAbsent()) {
            return false;
        }
        descend(first, second, ms, sequence);
        long end = leafEnd();
        MemorySegment m = memory;
        long previous = 0;
        long entry = leaf + LEAF_HEADER_BYTES;
        int order = -1;
        while (entry < end) {
            int sizes = KeyedEntry.sizes(m, entry);
            order = Integer.compareUnsigned(KeyedEntry.first(m, entry, sizes), first);
            if (order == 0) {
                order = Integer.compareUnsigned(KeyedEntry.second(m, entry, sizes), second);
            }
            if (order == 0) {
                order = Long.compareUnsigned(KeyedEntry.ms(m, entry, sizes), ms);
            }
            if (order == 0) {
                order = Long.compareUnsigned(KeyedEntry.sequence(m, entry, sizes), sequence);
            }
            if (order >= 0) {
                break;
            }
            previous = entry;
            entry += KeyedEntry.bytesAt(sizes) + KeyedEntry.length(m, entry, sizes);
        }
        before = previous;
        at = entry;
        return order == 0;
    }

    /** Finds the first entry with this key or a greater one; returns false if there is none. */
    public boolean seek(int first, int second, long ms, long sequence) {
        return find(first, second, ms, sequence) || (!isAbsent() && (at < leafEnd() || nextWithEntry()));
    }

    /** Finds the last entry with a smaller key; returns false if there is none. */
    public boolean seekBefore(int first, int second, long ms, long sequence) {
        if (isAbsent()) {
            return false;
        }
        find(first, second, ms, sequence);
        if (before == 0) {
            if (!previousLeaf()) {
                return false;
            }
            long end = leafEnd();
            for (long next = leaf + LEAF_HEADER_BYTES; next < end; next += KeyedEntry.size(memory, next)) {
                before = next;
            }
        }
        at = before;
        return true;
    }

    /** The number of entries with a smaller key. */
    public long countBefore(int first, int second, long ms, long sequence) {
        if (isAbsent()) {
            return 0;
        }
        find(first, second, ms, sequence);
        long count = elementsBefore();
        for (long entry = leaf + LEAF_HEADER_BYTES; entry < at; entry += KeyedEntry.size(memory, entry)) {
            count++;
        }
        return count;
    }

    private boolean nextWithEntry() {
        if (!nextLeaf()) {
            return false;
        }
        at = leaf + LEAF_HEADER_BYTES;
        return true;
    }

    /** Moves to the next entry; returns false after the last one. The value must not have changed since the search. */
    public boolean next() {
        long next = at + KeyedEntry.size(memory, at);
        if (next < leafEnd()) {
            at = next;
            return true;
        }
        return nextWithEntry();
    }

    private void descend(int first, int second, long ms, long sequence) {
        height = head.height();
        leaf = head.root();
        for (int level = 0; level < height; level++) {
            int low = 0;
            int high = Node.children(memory, leaf) - 1;
            while (low < high) {
                int middle = (low + high + 1) >>> 1;
                if (compareKey(entry(leaf, middle) + Node.KEY, first, second, ms, sequence) <= 0) {
                    low = middle;
                } else {
                    high = middle - 1;
                }
            }
            stepDown(level, low);
        }
    }

    private int compareKey(long key, int first, int second, long ms, long sequence) {
        int order = Integer.compareUnsigned(getInt(memory, key), first);
        if (order == 0) {
            order = Integer.compareUnsigned(getInt(memory, key + SECOND), second);
        }
        if (order == 0) {
            order = Long.compareUnsigned(getLong(memory, key + MS), ms);
        }
        return order != 0 ? order : Long.compareUnsigned(getLong(memory, key + SEQUENCE), sequence);
    }

    /** Visits all entries of a leaf that a snapshot reads. The leaf may belong to another value than the selected one. */
    public void readLeaf(long of, Consumer<KeyedTree> visitor) {
        long end = of + used(memory, of);
        for (at = of + LEAF_HEADER_BYTES; at < end; at += KeyedEntry.size(memory, at)) {
            visitor.accept(this);
        }
    }

    // -- the entry that was found last

    public int first() {
        return KeyedEntry.first(memory, at, KeyedEntry.sizes(memory, at));
    }

    public int second() {
        return KeyedEntry.second(memory, at, KeyedEntry.sizes(memory, at));
    }

    public long ms() {
        return KeyedEntry.ms(memory, at, KeyedEntry.sizes(memory, at));
    }

    public long sequence() {
        return KeyedEntry.sequence(memory, at, KeyedEntry.sizes(memory, at));
    }

    public long offset() {
        return at + KeyedEntry.bytesAt(KeyedEntry.sizes(memory, at));
    }

    public int length() {
        return KeyedEntry.length(memory, at, KeyedEntry.sizes(memory, at));
    }

    // -- change

    /** Makes room for {@code length} bytes under a key, in place of any old bytes. Returns where the caller writes them. */
    public long makeRoom(int first, int second, long ms, long sequence, int length) {
        if (isAbsent()) {
            Objects.requireNonNull(above).createGroups();
        }
        return makeRoom(find(first, second, ms, sequence), first, second, ms, sequence, length);
    }

    /** As {@link #makeRoom}, for a key that the last {@link #find} has not found. */
    public long insert(int first, int second, long ms, long sequence, int length) {
        return isAbsent() ? makeRoom(first, second, ms, sequence, length) : makeRoom(false, first, second, ms, sequence, length);
    }

    private long makeRoom(boolean found, int first, int second, long ms, long sequence, int length) {
        int sizes = KeyedEntry.sizesOf(first, second, ms, sequence, length);
        int removed = found ? KeyedEntry.size(memory, at) : 0;
        int added = KeyedEntry.bytesAt(sizes) + length;
        while (used(memory, leaf) - removed + added > leafBytesMax && split()) {
            find(first, second, ms, sequence);
        }
        at = splice(at, removed, added);
        KeyedEntry.write(memory, at, sizes, first, second, ms, sequence, length);
        if (!found) {
            addElements(1);
        }
        return at + KeyedEntry.bytesAt(sizes);
    }

    /** Pending entries come and go all the time. So a leaf of the usual size keeps its cell when it shrinks. */
    @Override
    boolean fitsSameCell(int used, int newUsed) {
        long capacity = heap.capacity(leaf);
        return capacity > 2 * LEAF_BYTES_MAX ? super.fitsSameCell(used, newUsed) : newUsed + KeyedEntry.SLACK_BYTES <= capacity;
    }

    /**
     * Splits the leaf; returns false if it has only one entry. Pending entries are added in the order of their IDs. So all
     * entries before the new one stay in one leaf if they are at least half of the leaf.
     */
    private boolean split() {
        long elements = leafElements();
        if (elements < 2) {
            return false;
        }
        long start = leaf + LEAF_HEADER_BYTES;
        long half = Math.max(at, start + (leafEnd() - start) / 2);
        long from = start;
        long left = 0;
        while (left < elements - 1 && (left == 0 || from < half)) {
            from += KeyedEntry.size(memory, from);
            left++;
        }
        long entry = splitAt(from, elements - left);
        long moved = Node.child(memory, entry) + LEAF_HEADER_BYTES;
        int sizes = KeyedEntry.sizes(memory, moved);
        setInt(memory, entry + Node.KEY, KeyedEntry.first(memory, moved, sizes));
        setInt(memory, entry + Node.KEY + SECOND, KeyedEntry.second(memory, moved, sizes));
        setLong(memory, entry + Node.KEY + MS, KeyedEntry.ms(memory, moved, sizes));
        setLong(memory, entry + Node.KEY + SEQUENCE, KeyedEntry.sequence(memory, moved, sizes));
        return true;
    }

    /** Prepares the bytes that were found last for a change in place. Returns their address. */
    public long change() {
        at = splice(at, 0, 0);
        return offset();
    }

    /** Copies the leaves that a snapshot still needs, so that {@link #removeAll} needs no memory. */
    public void changeAll(int first, int second) {
        for (boolean more = seek(first, second, 0, 0); more && begins(at, first, second); more = nextWithEntry()) {
            change();
        }
    }

    /** Removes all entries whose keys begin with two numbers. */
    public void removeAll(int first, int second) {
        removeAll(first, second, () -> true);
    }

    /** As the other method, for entries that meet a condition while this tree shows them. Neighbours in a leaf are removed together. */
    public void removeAll(int first, int second, BooleanSupplier condition) {
        boolean more = seek(first, second, 0, 0);
        while (more && begins(at, first, second)) {
            long from = at;
            long ms = ms();
            long sequence = sequence();
            int count = 0;
            for (; at < leafEnd() && begins(at, first, second) && condition.getAsBoolean(); at += KeyedEntry.size(memory, at)) {
                count++;
            }
            if (count == 0) {
                more = next();
            } else {
                splice(from, (int) (at - from), 0);
                addElements(-count);
                settle();
                more = seek(first, second, ms, sequence);
            }
        }
    }

    private boolean begins(long entry, int first, int second) {
        int sizes = KeyedEntry.sizes(memory, entry);
        return KeyedEntry.first(memory, entry, sizes) == first && KeyedEntry.second(memory, entry, sizes) == second;
    }

    /** Removes the entry that was found last. */
    public void remove() {
        splice(at, KeyedEntry.size(memory, at), 0);
        addElements(-1);
        settle();
    }
}
