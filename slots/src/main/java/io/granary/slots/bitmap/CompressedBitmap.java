package io.granary.slots.bitmap;

import io.granary.resp.Segments;
import io.granary.slots.command.GrowingResult;
import io.granary.slots.command.SlotCall;
import io.granary.slots.command.TreeGrowth;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.Layouts;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.tree.IndexTree;
import java.lang.foreign.MemorySegment;
import java.util.function.Consumer;

/**
 * A compressed bitmap, as Roaring bitmaps are: a tree of {@link Container containers}. The number of a container is that of its first
 * bit divided by 65,536. A container without bits that are 1 does not exist, except for container 0, which always does. So the tree is
 * never empty. The tree also keeps the length in bytes and the number of bits that are 1.
 *
 * <p>The caller holds the slot's lock.
 */
final class CompressedBitmap implements Bits {
    static final int KIND = Encoding.RAW.kind(ValueType.BITMAP);

    /** The most bytes of a bitmap, as in Redis: the numbers of all its bits are positive. */
    static final long BYTES_MAX = Long.MAX_VALUE >>> 3;

    /** Memory for all bits of a container, and for a packed one. */
    static final int ROOM_BYTES = Container.BYTES + Container.BYTES_MAX;

    private static final int SHIFT = 16;
    private static final int WITHIN = Container.BITS - 1;

    private static final MemorySegment NO_BITS = Layouts.nativeCopy(new byte[] {Container.ARRAY});

    private final IndexTree tree;
    private final Container container = new Container();
    /** {@link #ROOM_BYTES} bytes for changes. */
    private final MemorySegment room;

    /** @param room {@link #ROOM_BYTES} bytes; only changes of bits need them */
    private CompressedBitmap(IndexTree tree, MemorySegment room) {
        this.tree = tree;
        this.room = room;
    }

    /** The bitmap of a record. Several of them can be read side by side. */
    static CompressedBitmap of(SlotStore store, long record) {
        IndexTree tree = store.newTrees().indexed();
        tree.open(store, store.head(record));
        return new CompressedBitmap(tree, MemorySegment.NULL);
    }

    static boolean is(SlotStore store, long record) {
        return store.type(record) == ValueType.BITMAP.code;
    }

    /** The bitmap of a record, for a command that reads or changes no other one. */
    static CompressedBitmap only(SlotCall call, long record) {
        IndexTree tree = call.trees().indexed();
        tree.open(call.store(), call.store().head(record));
        return new CompressedBitmap(tree, call.scratch(ROOM_BYTES));
    }

    /**
     * Creates a bitmap for the slot of a store, to which {@code fill} adds bits. Returns the head of its tree, which no record refers to
     * yet.
     */
    static long create(SlotStore store, MemorySegment room, Consumer<CompressedBitmap> fill) {
        CompressedBitmap made = new CompressedBitmap(store.newTrees().indexed(), room);
        return TreeGrowth.create(made.tree, store, () -> {
            made.clearFirst();
            fill.accept(made);
        });
    }

    /** A bitmap that a file or another server sends in parts. */
    static CompressedBitmap received(IndexTree tree) {
        return new CompressedBitmap(tree, MemorySegment.NULL);
    }

    /** Makes container 0 exist, without bits. */
    private void clearFirst() {
        tree.put(0, NO_BITS, 0, 1);
    }

    /** The number of chunks without bits that are 1. */
    long missingChunks() {
        return (length() + Container.BYTES - 1) / Container.BYTES - tree.size();
    }

    // -- reading

    @Override
    public long length() {
        return IndexTree.note(tree.head());
    }

    private boolean find(long index) {
        boolean found = tree.find(index);
        show(found);
        return found;
    }

    private void show(boolean found) {
        if (found) {
            PackedElement element = tree.element();
            container.at(element.bytes(), element.offset(), element.length());
        } else {
            container.empty();
        }
    }

    @Override
    public boolean get(long bit) {
        return find(bit >>> SHIFT) && container.get((int) bit & WITHIN);
    }

    @Override
    public long word(long first) {
        int within = (int) first & WITHIN;
        find(first >>> SHIFT);
        long word = container.word(within);
        int missing = within + Long.SIZE - Container.BITS;
        if (missing > 0 && find((first >>> SHIFT) + 1)) {
            word |= container.word(0) >>> (Long.SIZE - missing);
        }
        return word;
    }

    @Override
    public long count(long first, long last) {
        if (first == 0 && last == length() * Byte.SIZE - 1) {
            return IndexTree.tally(tree.head());
        }
        long sum = 0;
        for (boolean more = tree.seekFrom(first >>> SHIFT); more && tree.index() <= last >>> SHIFT; more = tree.next()) {
            show(true);
            int from = tree.index() == first >>> SHIFT ? (int) first & WITHIN : 0;
            int to = tree.index() == last >>> SHIFT ? (int) last & WITHIN : WITHIN;
            sum += container.ones(from, to);
        }
        return sum;
    }

    @Override
    public long find(boolean on, long first, long last) {
        long at = first;
        boolean more = tree.seekFrom(first >>> SHIFT);
        while (more && tree.index() <= last >>> SHIFT) {
            if (tree.index() > at >>> SHIFT) {
                if (!on) {
                    return at;
                }
                at = tree.index() << SHIFT;
            }
            show(true);
            int found = container.find(on, (int) at & WITHIN);
            if (found >= 0) {
                long bit = tree.index() << SHIFT | found;
                return bit <= last ? bit : -1;
            }
            at = (tree.index() + 1) << SHIFT;
            more = tree.next();
        }
        return on || at > last ? -1 : at;
    }

    @Override
    public long nextChunk(long from) {
        return tree.seekFrom(from) ? tree.index() : NO_CHUNK;
    }

    @Override
    public BitString chunk(long index, MemorySegment of) {
        long bytes = Math.clamp(length() - index * Container.BYTES, 0, Container.BYTES);
        if (bytes == 0 || !find(index)) {
            return new BitString(of, 0, 0);
        }
        BitString whole = container.expanded(of);
        return new BitString(whole.memory(), whole.offset(), bytes);
    }

    // -- changes

    @Override
    public void extend(long bit) {
        tree.note(Math.max(length(), (bit >> 3) + 1));
    }

    /** As {@link Bits#write}. If there is no memory, the bits of the first of two containers may have changed. */
    @Override
    public void write(long first, int width, long value) {
        int inFirst = Math.min(width, Container.BITS - ((int) first & WITHIN));
        int rest = width - inFirst;
        change(first >>> SHIFT, (int) first & WITHIN, inFirst, value >>> rest);
        if (rest > 0) {
            change((first >>> SHIFT) + 1, 0, rest, value);
        }
    }

    private void change(long index, int first, int width, long value) {
        boolean found = find(index);
        long wanted = value << (Long.SIZE - width) >>> (Long.SIZE - width);
        long old = container.word(first) >>> (Long.SIZE - width);
        if (wanted == old) {
            return;
        }
        int more = Long.bitCount(wanted) - Long.bitCount(old);
        int ones = container.ones() + more;
        if (container.storesAll() && ones > Container.ARRAY_MAX && ones < Container.BITS) {
            tree.own();
            show(true);
            container.overwrite(first, width, wanted, ones);
        } else if (ones > 0) {
            put(index, repacked(first, width, wanted, ones));
        } else if (index == 0) {
            clearFirst();
        } else if (found) {
            tree.remove();
        }
        tree.tally(IndexTree.tally(tree.head()) + more);
    }

    /** Packs the container with a change in the second part of the room. Returns the number of bytes. */
    private int repacked(int first, int width, long value, int ones) {
        if (width == 1 && container.isArray() && ones <= Container.ARRAY_MAX) {
            return container.copyArray(first, room, Container.BYTES);
        }
        BitString bits = container.expanded(room);
        if (container.storesAll()) {
            Segments.copy(bits.memory(), bits.offset(), room, 0, Container.BYTES);
            bits = new BitString(room, 0, Container.BYTES);
        }
        bits.write(first, width, value);
        return ContainerWriter.write(bits, room, Container.BYTES);
    }

    private void put(long index, int bytes) {
        tree.put(index, room, Container.BYTES, bytes);
    }

    /** Adds the bits of a chunk that has none yet. They must not lie in the bitmap's room. */
    void add(long index, BitString chunk, GrowingResult growth) {
        int bytes = ContainerWriter.write(chunk, room, Container.BYTES);
        if (bytes > 0) {
            growth.add(bytes);
            add(index, room, Container.BYTES, bytes);
        }
    }

    /** Adds a valid container whose bits the bitmap does not have yet. */
    void add(long index, MemorySegment bytes, long offset, int length) {
        int ones = container.at(bytes, offset, length).ones();
        tree.put(index, bytes, offset, length);
        tree.tally(IndexTree.tally(tree.head()) + ones);
    }

    // -- parts that a file or another server sends

    /** Adds a container. Makes the bitmap long enough. Returns false if this is no container that may be there. */
    boolean receive(long index, MemorySegment bytes, long offset, int length) {
        if (index < 0 || index > BYTES_MAX / Container.BYTES || !Container.isValid(bytes, offset, length)) {
            return false;
        }
        if (tree.size() == 0 && index != 0) {
            clearFirst();
        }
        if (find(index) && (index != 0 || container.ones() > 0)) {
            return false;
        }
        if (container.at(bytes, offset, length).ones() == 0) {
            clearFirst();
            return index == 0;
        }
        long last = index << SHIFT | container.last();
        if (last >>> 3 >= BYTES_MAX) {
            return false;
        }
        add(index, bytes, offset, length);
        extend(last);
        return true;
    }

    /** Sets the length. Returns false if it cannot be the length of this bitmap. */
    boolean receiveLength(long bytes) {
        if (bytes < length() || bytes > BYTES_MAX) {
            return false;
        }
        tree.note(bytes);
        return true;
    }
}
