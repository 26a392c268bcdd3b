package io.granary.modules.vector;

import io.granary.modules.vector.graph.GraphIntake;
import io.granary.modules.vector.graph.VectorGraph;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Effects;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.TreeOnlyKind;
import io.granary.slots.command.ValueDigest;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.tree.ElementTree;
import io.granary.slots.tree.Trees;
import io.granary.slots.tree.ValueHead;
import java.lang.foreign.MemorySegment;

/**
 * The type of vector sets, as the rest of the server uses it. A part of a vector set is a listpack with some of its elements, and the
 * first part begins with the header ({@link GraphIntake}).
 */
public final class VectorSetKind extends TreeOnlyKind<ElementTree> {

    private static final CommandException DAMAGED = new CommandException("ERR a vector set is damaged");

    @Override
    public ValueType type() {
        return ValueType.VECTOR_SET;
    }

    @Override
    public FeatureLevel since(Encoding encoding) {
        return FeatureLevel.V0_7_0;
    }

    /** As in Redis, the links between the elements do not matter. */
    @Override
    public void digest(SlotStore store, long record, ValueDigest digest) {
        if (!store.isLarge(record)) {
            return;
        }
        VectorGraph graph = new VectorGraph(treeOf(store, record));
        int dimension = graph.header().form().dimension();
        digest.part(Integer.toString(graph.size()));
        digest.part(Integer.toString(dimension));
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

    // -- trees

    @Override
    protected ElementTree treeOfType(Trees trees) {
        return trees.elements();
    }

    @Override
    public void pack(Trees trees, ValueHead value, long leaf, ListpackBuilder into) {
        ElementTree tree = trees.elements();
        long element = ElementTree.elementIn(leaf);
        into.add(tree.memory(), element, tree.bytes(element));
    }

    @Override
    public void add(ElementTree tree, MemorySegment bytes, long listpack) {
        if (!new GraphIntake(tree).addAll(bytes, listpack)) {
            throw DAMAGED;
        }
    }

    /** Replicas get the elements with their links, so that they do not have to search for neighbours. */
    @Override
    public void repeat(Effects effects, SlotStore store, long record, MemorySegment bytes, long listpack) {
        effects.request(store, record, 3, "VLOADCHUNK").argCopy(bytes, listpack, Listpack.bytes(bytes, listpack));
    }
}
