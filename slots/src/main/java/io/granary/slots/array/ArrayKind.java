package io.granary.slots.array;

import io.granary.resp.DoubleText;
import io.granary.slots.command.Effects;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.IndexedKind;
import io.granary.slots.command.PartSource;
import io.granary.slots.command.ValueDigest;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.tree.IndexTree;
import io.granary.slots.tree.Trees;
import java.lang.foreign.MemorySegment;

/**
 * The array type, as the rest of the server uses it. A part of an array is a listpack with an index before each element. The greatest
 * 64-bit number, which is no index, stands before the cursor.
 */
public final class ArrayKind extends IndexedKind {

    /** The number before the cursor, in place of an index. */
    public static final long CURSOR = NOTE;

    private static final long NOWHERE = -1;

    @Override
    public ValueType type() {
        return ValueType.ARRAY;
    }

    @Override
    public FeatureLevel since(Encoding encoding) {
        return FeatureLevel.V0_7_0;
    }

    @Override
    public void digest(SlotStore store, long record, ValueDigest digest) {
        IndexTree tree = treeOf(store, record);
        digest.ordered(Long.toUnsignedString(IndexTree.note(tree.head())));
        for (boolean more = tree.seekFrom(0); more; more = tree.next()) {
            digest.ordered(Long.toUnsignedString(tree.index()));
            PackedElement element = tree.element();
            digest.ordered(element.bytes(), element.offset(), element.length());
        }
    }

    /** The text of an element that Redis stores as a double: the client has sent it with a point or an exponent. */
    public static String text(double element) {
        String text = DoubleText.of(element);
        boolean whole = Double.isFinite(element) && text.indexOf('.') < 0 && text.indexOf('e') < 0;
        return whole ? text + ".0" : text;
    }

    // -- parts

    /** The cursor follows the elements. */
    @Override
    public PartSource rest(Trees trees) {
        long cursor = IndexTree.note(trees.indexed().head());
        return cursor == 0 ? PartSource.NONE : PartSource.of(CURSOR, cursor);
    }

    @Override
    protected boolean receive(IndexTree tree, long number, PackedElement element) {
        tree.put(number, element.bytes(), element.offset(), element.length());
        return true;
    }

    @Override
    protected boolean receiveNote(IndexTree tree, long note) {
        tree.note(note);
        return true;
    }

    /** The cursor comes after the elements, because ARSEEK needs a key. */
    @Override
    public void repeat(Effects effects, SlotStore store, long record, MemorySegment bytes, long listpack) {
        long cursor = NOWHERE;
        int pairs = 0;
        for (long at = Listpack.first(listpack); !Listpack.isEnd(bytes, at); at = Listpack.skip(bytes, at, 2)) {
            if (Listpack.integer(bytes, at) == CURSOR) {
                cursor = at;
            } else {
                pairs++;
            }
        }
        if (pairs > 0) {
            effects.request(store, record, 2 + 2 * pairs, "ARMSET");
            PackedElement element = new PackedElement();
            for (long at = Listpack.first(listpack); !Listpack.isEnd(bytes, at); at = Listpack.skip(bytes, at, 2)) {
                if (at != cursor) {
                    element.read(bytes, Listpack.next(bytes, at));
                    effects.arg(Long.toUnsignedString(Listpack.integer(bytes, at))).argCopy(element);
                }
            }
        }
        if (cursor != NOWHERE) {
            effects.request(store, record, 3, "ARSEEK")
                    .arg(Long.toUnsignedString(Listpack.integer(bytes, Listpack.next(bytes, cursor))));
        }
    }
}
