package io.granary.slots.tree;

import io.granary.resp.Segments;
import io.granary.slots.compression.Dictionaries;
import io.granary.slots.compression.Dictionary;
import io.granary.slots.memory.Layouts;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.memory.NativeMemory;
import java.util.Arrays;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The tree of a list or a stream. Its leaves refer to no other cells, so they can be compressed ({@link CompressedLeaf}).
 *
 * <p>A reader gets a {@linkplain Views view} of a compressed leaf. A writer <i>opens</i> the leaf: it replaces it with a plain one. Before
 * a long value gets another open leaf, it compresses the earlier ones, except for those at its ends. The store compresses the rest when it
 * {@linkplain #close closes} the value.
 *
 * <p>A <i>pass</i> finds the leaves to convert without reading all of them. A leaf that does not compress notes in its flags which
 * dictionary was tried. An inner node without open leaves below it has a {@linkplain Node#state state}, which each writer on its path
 * removes. So the tree itself records the progress, and writers may change it in any way between two passes.
 */
public abstract class SequenceTree extends BlockTree {
    /** A shorter value keeps its open leaves until it is closed. So a queue without a backlog compresses nothing. */
    private static final int LONG_BYTES = 128 * 1024;

    /** A larger leaf counts as so many bytes of a pass, so that a pass always gets beyond the ends. */
    private static final int USUAL_LEAF_BYTES = 8192;

    /** A long value has up to two open leaves at each end. */
    private static final int OPEN_BYTES_OF_LONG = 4 * USUAL_LEAF_BYTES;

    // The states of leaves and nodes, beside the numbers of dictionaries.
    private static final int OPEN = Node.NO_STATE;
    private static final int PLAIN = Dictionaries.COUNT_MAX;
    private static final int OUTDATED = PLAIN + 1;

    /** The upper five flags of a plain leaf. If two dictionaries get the same bits, the second one is merely not tried. */
    private static final int TRIED_SHIFT = 3;
    private static final int TRIED_VALUES = 31;
    private static final int TRIED = TRIED_VALUES << TRIED_SHIFT;

    private enum Pass {
        /** Open leaves, except for the ends and the current leaf. */
        INNER(OPEN_BYTES_OF_LONG),
        /** All open leaves. */
        CLOSE(LONG_BYTES + 2 * OPEN_BYTES_OF_LONG),
        /** All leaves that are not in the state of the slot. */
        CONVERT(2 * OPEN_BYTES_OF_LONG);

        final int bytesMax;

        Pass(int bytesMax) {
            this.bytesMax = bytesMax;
        }
    }

    private final NativeMemory region;
    private final Dictionaries dictionaries;
    private final int prefixBytes;

    /** The views of a reader without the slot's lock. */
    private @Nullable Views ownViews;

    private long passBytesLeft;

    SequenceTree(NativeMemory memory, TreeKind kind, int leafBytesMax) {
        super(memory, kind, leafBytesMax, 1);
        region = memory;
        dictionaries = memory.dictionaries();
        prefixBytes = CompressedLeaf.prefixBytes(kind);
    }

    // -- reading

    final boolean isCompressed(long of) {
        return (Cell.flags(memory, of) & CompressedLeaf.FLAG) != 0;
    }

    /** The address from which to read the elements of a leaf: that of the leaf, or of its view. A view has no valid prefix. */
    final long readable(long of) {
        return isCompressed(of) ? view(of) : of;
    }

    private long view(long of) {
        Views views = ownViews != null ? ownViews : owner.views();
        long view = views.find(of);
        return view != 0 ? view
                : views.add(of, prefixBytes, CompressedLeaf.frame(kind, of), CompressedLeaf.frameBytes(memory, kind, of), plainLength(of));
    }

    /** The bytes after the prefix, with the end of the listpack. */
    private int plainLength(long of) {
        return used(memory, of) + 1 - prefixBytes;
    }

    /** Runs a reader that may not hold the slot's lock, because it reads for a snapshot. Its views end with it. */
    public final <T> T readUnlocked(Supplier<T> reader) {
        Views views = new Views(region.fixedHeap());
        ownViews = views;
        try {
            return reader.get();
        } finally {
            ownViews = null;
            views.clear();
        }
    }

    /** A copy of the elements in the leaf of a rank; null if they would not be compressed. */
    public final byte @Nullable [] sample(long rank) {
        seek(rank);
        long elements = readable(leaf) + prefixBytes;
        int length = plainLength(leaf);
        return dictionaries.isWorthTrying(elements, length) ? memory.asSlice(elements, length).toArray(Layouts.BYTE) : null;
    }

    // -- writing

    /** {@inheritDoc} The part is given by its address in the leaf itself, as if the leaf were plain. */
    @Override
    final long splice(long from, int removed, int added) {
        long place = from - leaf;
        openLeaf();
        return super.splice(leaf + place, removed, added);
    }

    /** Prepares a change of the current leaf, which may move. */
    final void openLeaf() {
        if ((Cell.flags(memory, leaf) & (CompressedLeaf.FLAG | TRIED)) != 0) {
            if (!isFirstLeaf() && !isLastLeaf()) {
                compressInnerLeaves();
            }
            expandLeaf();
        }
    }

    private void expandLeaf() {
        ownPath();
        if (!isCompressed(leaf)) {
            Cell.flags(memory, leaf, Cell.flags(memory, leaf) & ~TRIED);
            return;
        }
        long view = view(leaf);
        long plain = withPrefixOf(leaf, used(memory, leaf) + 1L);
        Segments.copy(memory, view + prefixBytes, memory, plain + prefixBytes, plainLength(leaf));
        replaceLeaf(plain);
    }

    private long withPrefixOf(long original, long cellBytes) {
        long cell = allocate(cellBytes);
        Segments.copy(memory, original + 1, memory, cell + 1, prefixBytes - 1L);
        return cell;
    }

    /** Compresses the current leaf, which is open, or notes that this saves too little. */
    private void compressLeaf(Dictionary dictionary) {
        int length = plainLength(leaf);
        if (dictionaries.isWorthTrying(leaf + prefixBytes, length)) {
            long frame = heap.allocate(length);
            try {
                int frameBytes = dictionaries.compress(dictionary, leaf + prefixBytes, length, frame);
                long plainBytes = heap.rounded(used(memory, leaf) + 1L);
                if (frameBytes > 0 && Dictionaries.savesEnough(plainBytes, heap.rounded(cellBytes(frameBytes)))) {
                    replaceLeaf(compressedLeaf(leaf, frame, frameBytes));
                    return;
                }
            } finally {
                heap.free(frame);
            }
        }
        Cell.flags(memory, leaf, Cell.flags(memory, leaf) | tried(dictionary.number()));
    }

    private long cellBytes(int frameBytes) {
        return CompressedLeaf.frame(kind, 0) + frameBytes;
    }

    private static int tried(int number) {
        return (1 + number % TRIED_VALUES) << TRIED_SHIFT;
    }

    private long compressedLeaf(long original, long frame, int frameBytes) {
        long cell = withPrefixOf(original, cellBytes(frameBytes));
        Cell.flags(memory, cell, Cell.flags(memory, cell) | CompressedLeaf.FLAG);
        CompressedLeaf.frameBytes(memory, kind, cell, frameBytes);
        Segments.copy(memory, frame, memory, CompressedLeaf.frame(kind, cell), frameBytes);
        dictionaries.retain(dictionaries.numberOf(frame));
        countSaved(CompressedLeaf.savedBytes(heap, cell));
        owner.views().forget(cell);
        return cell;
    }

    @Override
    final long copyLeaf(long from) {
        if (isCompressed(from)) {
            return compressedLeaf(from, CompressedLeaf.frame(kind, from), CompressedLeaf.frameBytes(memory, kind, from));
        }
        long copy = super.copyLeaf(from);
        Cell.flags(memory, copy, Cell.flags(memory, copy) | (Cell.flags(memory, from) & TRIED));
        return copy;
    }

    // -- passes

    /** About the most bytes that the open leaves of a value take. */
    public static long openBytes(ValueHead value) {
        return value.bytes() + value.savedBytes() < 2 * LONG_BYTES ? value.bytes() : OPEN_BYTES_OF_LONG;
    }

    private boolean isShort() {
        return head.bytes() + head.savedBytes() < LONG_BYTES;
    }

    /** Precedes each further open leaf. The current leaf does not move, and the path still leads to it. This never fails. */
    final void compressInnerLeaves() {
        if (owner.dictionary() == null || isShort()) {
            return;
        }
        int[] path = Arrays.copyOf(taken, height);
        try {
            run(Pass.INNER);
        } catch (MemoryExhaustedException _) {
            // The leaves stay open until the next pass.
        }
        leaf = head.root();
        for (int level = 0; level < height; level++) {
            stepDown(level, path[level]);
        }
    }

    /** Compresses the leaves that writers have opened. The path is not valid afterwards. */
    public final void close() {
        if (owner.dictionary() != null) {
            run(Pass.CLOSE);
        }
    }

    /** Brings some leaves to the state of the slot. Returns whether all have it. The path is not valid afterwards. */
    public final boolean convertSome() {
        return (owner.dictionary() == null && head.savedBytes() == 0) || run(Pass.CONVERT);
    }

    private boolean run(Pass pass) {
        Dictionary dictionary = owner.dictionary();
        int wanted = dictionary == null ? PLAIN : dictionary.number();
        passBytesLeft = isShort() ? Long.MAX_VALUE : pass.bytesMax;
        height = head.height();
        return visit(pass, wanted, leaf, 0, head.root()) == wanted;
    }

    /** Converts the leaves below a cell, as far as the pass goes. Returns the state of the cell afterwards. */
    private int visit(Pass pass, int wanted, long current, int level, long cell) {
        int state = level == height ? stateOfLeaf(cell, wanted) : Node.state(memory, cell);
        if (state == wanted || (state != OPEN && pass != Pass.CONVERT)) {
            return state;
        }
        if (level == height) {
            if (pass == Pass.INNER && (cell == current || isFirstLeaf() || isLastLeaf())) {
                return OPEN;
            }
            convertLeaf(cell);
            return wanted;
        }
        nodes[level] = cell;
        int common = wanted;
        for (int i = 0; i < children(level); i++) {
            if (passBytesLeft <= 0) {
                return OPEN;
            }
            taken[level] = i;
            int ofChild = visit(pass, wanted, current, level + 1, Node.child(memory, entry(level)));
            if (ofChild != wanted && common != OPEN) {
                common = ofChild == OPEN ? OPEN : OUTDATED;
            }
        }
        if (common != OPEN) {
            // the path may have got a copy of the node
            Node.state(memory, nodes[level], common);
        }
        return common;
    }

    private int stateOfLeaf(long of, int wanted) {
        if (isCompressed(of)) {
            return dictionaries.numberOf(CompressedLeaf.frame(kind, of));
        }
        int tried = Cell.flags(memory, of) & TRIED;
        if (wanted == PLAIN || tried == tried(wanted)) {
            return wanted;
        }
        return tried == 0 ? OPEN : OUTDATED;
    }

    private void convertLeaf(long cell) {
        leaf = cell;
        passBytesLeft -= Math.min(used(memory, leaf), USUAL_LEAF_BYTES);
        expandLeaf();
        Dictionary dictionary = owner.dictionary();
        if (dictionary != null) {
            compressLeaf(dictionary);
        }
    }
}
