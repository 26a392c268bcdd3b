package io.granary.modules.vector;

import io.granary.modules.vector.graph.GraphIntake;
import io.granary.modules.vector.graph.VectorGraph;
import io.granary.slots.command.CollectionLimits;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Effects;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.TreeGrowth;
import io.granary.slots.command.ValueDigest;
import io.granary.slots.command.ValueKind;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.Layouts;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.tree.ElementTree;
import io.granary.slots.tree.Trees;
import io.granary.slots.tree.ValueHead;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;

/**
 * The type of vector sets, as the rest of the server uses it. A part of a vector set is a listpack with some of its elements, and the
 * first part begins with the header ({@link GraphIntake}).
 */
public final class VectorSetKind implements ValueKind {

    private static final CommandException DAMAGED = new CommandException("ERR a vector set is damaged");

    @Override
    public ValueType type() {
        return ValueType.VECTOR_SET;
    }

    @Override
    public FeatureLevel since(Encoding encoding) {
        return FeatureLevel.V0_6_0;
    }

    /** As in Redis, the links between the elements do not matter. */
    @Override
    public void digest(SlotStore store, long record, ValueDigest digest) {
        if (!store.isLarge(record)) {
            return;
        }
        VectorGraph graph = graph(store, record);
        int dimension = graph.header().form().dimension();
        number(graph.size(), digest);
        number(dimension, digest);
        digest.endElement();
        for (int number = 1; number <= graph.size(); number++) {
            digest.part(graph.memory(), graph.storedVector(number), graph.header().form().quantization().vectorBytes(dimension));
            digest.part(graph.memory(), graph.nameOffset(number), graph.nameLength(number));
            if (graph.attributesLength(number) > 0) {
                digest.part(graph.memory(), graph.attributesOffset(number), graph.attributesLength(number));
            }
            digest.endElement();
        }
    }

    private static void number(int value, ValueDigest digest) {
        MemorySegment text = Layouts.nativeCopy(Integer.toString(value).getBytes(StandardCharsets.US_ASCII));
        digest.part(text, 0, text.byteSize());
    }

    private static VectorGraph graph(SlotStore store, long record) {
        ElementTree tree = store.newTrees().elements();
        tree.open(store, store.head(record));
        return new VectorGraph(tree);
    }

    // -- trees

    /** An empty value is the beginning of one whose parts will follow. */
    @Override
    public boolean arrivesAsTree(long length) {
        return length > Listpack.EMPTY_BYTES;
    }

    @Override
    public long tree(SlotStore store, MemorySegment bytes, long offset, long length) {
        ElementTree tree = store.newTrees().elements();
        return TreeGrowth.create(tree, store, () -> add(tree, bytes, offset));
    }

    @Override
    public void pack(Trees trees, ValueHead value, long leaf, ListpackBuilder into) {
        ElementTree tree = trees.elements();
        long element = ElementTree.elementIn(leaf);
        into.add(tree.memory(), element, tree.bytes(element));
    }

    @Override
    public long add(SlotStore store, long record, long hash, MemorySegment bytes, long listpack, CollectionLimits limits) {
        ElementTree tree = store.newTrees().elements();
        long grown = TreeGrowth.openToAdd(tree, store, record, hash);
        add(tree, bytes, listpack);
        return grown;
    }

    private static void add(ElementTree tree, MemorySegment bytes, long listpack) {
        if (!new GraphIntake(tree).addAll(bytes, listpack)) {
            throw DAMAGED;
        }
    }

    /** Replicas get the elements with their links, so that they do not have to search for neighbours. */
    @Override
    public void repeat(Effects effects, SlotStore store, long record, MemorySegment bytes, long listpack) {
        effects.request(store.database(), 3).arg("VLOADCHUNK")
                .argCopy(store.memory(), store.keyOffset(record), store.keyLength(record))
                .argCopy(bytes, listpack, Listpack.bytes(bytes, listpack));
    }
}
