package io.granary.slots.list;

import io.granary.slots.command.CollectionLimits;
import io.granary.slots.command.SlotCall;
import io.granary.slots.command.TreeGrowth;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.PackedValue;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.tree.PlaceTree;
import io.granary.slots.tree.Trees;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * The list in a record, as a command reads and changes it. The caller holds the slot's lock.
 *
 * <p>OBJECT ENCODING is "listpack" up to the size limit of one node, else "quicklist". It becomes "listpack" again when the
 * list has shrunk to half of the limit and to one node. Independently of this name, a list of more than {@link
 * PackedValue#BYTES_MAX} is stored as a {@link PlaceTree}, until its encoding is "listpack" again. A list is never left empty: a
 * command that removes the last element removes the key.
 */
public final class ListValue {

    /** The maximum sizes in bytes of a node for {@code list-max-listpack-size} from -1 to -5. */
    private static final int[] NODE_BYTES = {4096, 8192, 16384, 32768, 65536};

    /** The maximum size in bytes of a node whose number of elements is limited. */
    private static final long COUNTED_NODE_BYTES_MAX = 8192;

    private final SlotStore store;
    private final long hash;
    private final Trees trees;

    /** The elements of a small list. */
    private PackedValue elements;

    /** @param hash the keyed hash of the key */
    ListValue(SlotStore store, long record, long hash) {
        this(store, record, hash, store.newTrees());
    }

    private ListValue(SlotStore store, long record, long hash, Trees trees) {
        this.store = store;
        this.hash = hash;
        this.trees = trees;
        this.elements = new PackedValue(store, record, hash);
    }

    /** The list of a key for a command that only reads it, or null if the key does not exist. */
    static @Nullable ListValue toRead(SlotCall call, int keyArg) {
        return of(call, keyArg, call.lookupRead(keyArg));
    }

    /** The list of a key for a command that changes it, or null if the key does not exist. */
    static @Nullable ListValue toWrite(SlotCall call, int keyArg) {
        return of(call, keyArg, call.lookupWrite(keyArg));
    }

    /** The list in the record that a look-up of the key has returned, or null if the key does not exist. */
    public static @Nullable ListValue of(SlotCall call, int keyArg, long record) {
        return call.isPresent(record, ValueType.LIST) ? new ListValue(call.store(), record, call.hash(keyArg), call.trees()) : null;
    }

    /** Creates an empty list for a key that does not exist. The caller must add an element at once. */
    static ListValue create(SlotCall call, int keyArg) {
        return new ListValue(call.store(), call.putEmptyListpack(keyArg, ValueType.LIST), call.hash(keyArg), call.trees());
    }

    long record() {
        return elements.record();
    }

    private boolean isLarge() {
        return store.isLarge(record());
    }

    /** Makes a tree show this large list. */
    private PlaceTree open(PlaceTree tree) {
        tree.open(store, store.head(record()));
        return tree;
    }

    private PlaceTree treeToChange() {
        store.keep(record());
        return open(trees.list());
    }

    public long size() {
        return isLarge() ? open(trees.list()).size() : elements.count();
    }

    /** The size of the elements as one listpack in bytes. If this is more than a node may have, any larger number may be returned. */
    private long bytes(CollectionLimits limits) {
        return isLarge() ? open(trees.list()).packedBytes(nodeBytesMax(limits.listNode())) : elements.bytes();
    }

    private static long nodeBytesMax(int node) {
        return node < 0 ? NODE_BYTES[Math.min(-node, NODE_BYTES.length) - 1] : COUNTED_NODE_BYTES_MAX;
    }

    /**
     * Iterates over the elements from an index on, which must be below {@link #size}.
     *
     * @param backwards whether to go towards the first element
     */
    public ListCursor from(long index, boolean backwards) {
        if (isLarge()) {
            // a separate tree, because changes use the other one, and may come while the cursor is in use
            return new ListCursor(open(store.newTrees().list()), index, backwards);
        }
        return new ListCursor(elements, placeOf(index), backwards);
    }

    /** As {@link #from}, but no other method of the list may be called until the cursor is no longer used. */
    ListCursor readFrom(long index, boolean backwards) {
        return isLarge() ? new ListCursor(open(trees.list()), index, backwards) : from(index, backwards);
    }

    private long elementAt(long index) {
        MemorySegment memory = elements.memory();
        long size = size();
        if (index <= size / 2) {
            return Listpack.skip(memory, Listpack.first(elements.start()), (int) index);
        }
        long at = Listpack.end(memory, elements.start());
        for (long i = size; i > index; i--) {
            at = Listpack.previous(memory, at);
        }
        return at;
    }

    private long placeOf(long index) {
        return elementAt(index) - elements.start();
    }

    // -- changes

    /** Adds an element. Its memory must not belong to this list. */
    void push(ListEnd end, MemorySegment bytes, long offset, int length) {
        if (isLarge()) {
            PlaceTree tree = treeToChange();
            tree.insert(end == ListEnd.LEFT ? 0 : tree.size(), bytes, offset, length);
        } else {
            elements.insert(end == ListEnd.LEFT ? Listpack.HEADER_BYTES : elements.endPlace(), bytes, offset, length);
            growIfTooLarge();
        }
    }

    /** Adds all elements of a listpack at the end. */
    void pushAll(MemorySegment bytes, long listpack) {
        PackedElement element = new PackedElement();
        long at = Listpack.first(listpack);
        if (isLarge()) {
            treeToChange().addAll(bytes, listpack);
            return;
        }
        for (; !Listpack.isEnd(bytes, at); at = Listpack.next(bytes, at)) {
            element.read(bytes, at);
            push(ListEnd.RIGHT, element.bytes(), element.offset(), element.length());
        }
    }

    /** Inserts an element before the one at an index, or at the end. */
    void insert(long index, MemorySegment bytes, long offset, int length) {
        if (isLarge()) {
            treeToChange().insert(index, bytes, offset, length);
        } else {
            elements.insert(placeOf(index), bytes, offset, length);
            growIfTooLarge();
        }
    }

    void replace(long index, MemorySegment bytes, long offset, int length) {
        if (isLarge()) {
            treeToChange().set(index, bytes, offset, length);
        } else {
            elements.replace(placeOf(index), bytes, offset, length);
            growIfTooLarge();
        }
    }

    /** Makes sure that there is memory for the removal of these elements, also after others were pushed to this or another list. */
    void prepareRemoval(long from, long count) {
        if (isLarge()) {
            treeToChange().prepareRemoval(from, count);
        }
    }

    public void remove(long from, long count) {
        if (isLarge()) {
            treeToChange().remove(from, count);
        } else if (count > 0) {
            long first = placeOf(from);
            elements.remove(first, from + count == size() ? elements.endPlace() : placeOf(from + count), count);
        }
    }

    /**
     * Removes elements that are equal to a string; returns how many.
     *
     * @param max the maximum number of elements to remove
     * @param backwards whether to search from the last element on
     */
    long removeEqual(MemorySegment bytes, long offset, int length, long max, boolean backwards) {
        long removed = 0;
        long size = size();
        long index = backwards ? size - 1 : 0;
        ListCursor cursor = from(index, backwards);
        while (removed < max && cursor.next()) {
            boolean equal = cursor.element().isEqual(bytes, offset, length);
            if (equal) {
                remove(index, 1);
                removed++;
            }
            index += backwards ? -1 : equal ? 0 : 1;
            if (equal) {
                if (index < 0 || index >= size() || removed == max) {
                    break;
                }
                cursor = from(index, backwards);
            }
        }
        return removed;
    }

    /** Converts the elements into a tree if they are larger than a packed value may be. If memory runs out, they stay packed. */
    void growIfTooLarge() {
        if (!isLarge() && elements.bytes() > PackedValue.BYTES_MAX) {
            becomeLarge(store.encoding(record()) == Encoding.LISTPACK.code);
        }
    }

    /** Converts the elements into a tree, if there is memory. */
    private void becomeLarge(boolean asOneLeaf) {
        PlaceTree tree = trees.list();
        long record = TreeGrowth.grow(tree, store, record(), hash, () -> {
            if (asOneLeaf) {
                tree.addLeafOf(elements.memory(), elements.start());
            } else {
                tree.addAll(elements.memory(), elements.start());
            }
        });
        elements = new PackedValue(store, record, hash);
    }

    /** Packs the elements of a large list that has become small. If memory runs out, they stay in a tree. */
    private void pack() {
        try (NativeBytes packed = new NativeBytes()) {
            ListpackBuilder builder = new ListpackBuilder(packed);
            ListCursor cursor = from(0, false);
            while (cursor.next()) {
                PackedElement element = cursor.element();
                builder.add(element.bytes(), element.offset(), element.length());
            }
            builder.end();
            long record = store.overwrite(
                    record(), hash, packed.segment(), 0, packed.length(), store.kind(record()), store.expiry(record()));
            elements = new PackedValue(store, record, hash);
        } catch (MemoryExhaustedException _) {
            // the command has already removed the elements, and must not fail now
        }
    }

    // -- encoding

    /** Chooses the encoding before elements are added. */
    void grow(long addedElements, long addedBytes, CollectionLimits limits) {
        trees.list().limit(limits.listNode());
        if (store.encoding(record()) != Encoding.LISTPACK.code) {
            return;
        }
        long bytes = bytes(limits) + addedBytes;
        if (!exceeds(limits.listNode(), bytes, size() + addedElements, 1)) {
            trees.list().growOneLeaf();
            return;
        }
        elements.encoding(Encoding.QUICKLIST);
        if (!isLarge() && bytes > PackedValue.BYTES_MAX) {
            becomeLarge(true);
        }
    }

    /** Chooses the encoding after elements were removed. */
    void shrink(CollectionLimits limits) {
        if (store.encoding(record()) == Encoding.QUICKLIST.code && (!isLarge() || open(trees.list()).isOneLeaf())
                && !exceeds(limits.listNode(), bytes(limits), size(), 2)) {
            elements.encoding(Encoding.LISTPACK);
        }
        if (isLarge() && store.encoding(record()) == Encoding.LISTPACK.code && bytes(limits) <= PackedValue.BYTES_MAX / 2) {
            pack();
        }
    }

    /**
     * Whether this number of bytes or elements exceeds the limit of one node.
     *
     * @param node the limit in the notation of {@code list-max-listpack-size}
     * @param divisor 1 for the whole limit, 2 for half of it
     */
    static boolean exceeds(int node, long bytes, long count, int divisor) {
        if (node < 0) {
            return bytes > nodeBytesMax(node) / divisor;
        }
        return count > Math.max(1, node) / divisor || bytes > COUNTED_NODE_BYTES_MAX;
    }
}
