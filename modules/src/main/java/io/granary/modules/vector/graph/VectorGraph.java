package io.granary.modules.vector.graph;

import static io.granary.slots.memory.Layouts.INT;

import io.granary.slots.packed.NativeBytes;
import io.granary.slots.tree.ElementTree;
import io.granary.slots.tree.NameOrder;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The elements of a vector set. An element is given by its number, from 1 on. A number is valid until an element is removed.
 *
 * <p>One instance gives access to one vector set, whose slot is locked.
 */
public final class VectorGraph {

    private final ElementTree tree;
    private final MemorySegment memory;
    private final GraphHeader header;
    private final Links links;
    private final GraphSearch search;
    private @Nullable GraphEditor editor;

    /** @param tree has opened the vector set */
    public VectorGraph(ElementTree tree) {
        this.tree = tree;
        memory = tree.memory();
        header = new GraphHeader(tree);
        links = new Links(tree, header.form().vectorBytes());
        search = new GraphSearch(tree, header, links);
    }

    public GraphHeader header() {
        return header;
    }

    public int size() {
        return (int) tree.size() - 1;
    }

    public MemorySegment memory() {
        return memory;
    }

    /** A number that no other vector set of this node has at the same time. */
    public long uid() {
        return tree.head().offset();
    }

    // -- one element

    /** The number of the element with a name; -1 if there is none. */
    public int find(MemorySegment name, long offset, int length) {
        return tree.names().find(name, offset, length);
    }

    /** The address of an element. */
    long element(int number) {
        return tree.element(number);
    }

    public long nameOffset(int number) {
        return tree.nameOffset(tree.element(number));
    }

    public int nameLength(int number) {
        return tree.nameLength(tree.element(number));
    }

    /** The length that the vector had when it was added. */
    public float norm(int number) {
        return Element.norm(memory, tree.element(number));
    }

    /** With {@link Quantization#Q8}, the greatest absolute component of the vector with length 1. */
    public float range(int number) {
        return Element.range(memory, tree.element(number));
    }

    /** The address of the stored vector, which has {@link Quantization#vectorBytes} bytes. */
    public long storedVector(int number) {
        return tree.element(number) + Element.VECTOR;
    }

    /** The vector of an element, as exactly as it is stored. */
    public float[] vector(int number) {
        return StoredVector.read(memory, tree.element(number), header);
    }

    /** Where the attributes of an element begin: a text in the JSON format, which may be damaged. */
    public long attributesOffset(int number) {
        return attributesOf(tree.element(number));
    }

    /** The length of the attributes; 0 if the element has none. */
    public int attributesLength(int number) {
        return attributesLengthOf(tree.element(number));
    }

    /** As {@link #attributesOffset}, for the element at an address. */
    public long attributesOf(long element) {
        return tree.nameOffset(element) + tree.nameLength(element);
    }

    public int attributesLengthOf(long element) {
        return tree.bytes(element) - (int) (attributesOf(element) - element);
    }

    /** Reduces a vector from the input dimension to that of the set. */
    public float[] project(float[] vector) {
        long at = tree.element(0);
        return Projection.apply(
                vector, header.form().dimension(), memory, tree.bytes(at) > GraphHeader.BYTES ? at + GraphHeader.BYTES : Projection.USUAL);
    }

    // -- search

    /**
     * The elements that are nearest to a vector, in the order of their distances. {@link GraphSearch} takes the results apart.
     *
     * @param unit the vector, with length 1
     * @param wanted how many of them have to be right
     * @param candidates the number of elements that the search keeps
     */
    public long[] nearest(float[] unit, int wanted, int candidates) {
        return search.nearest(probe(unit), Effort.ofSearch(wanted, candidates), null);
    }

    /** As the other method, but returns only elements that a filter accepts. Follows the links of not more than {@code followedMax}. */
    public long[] nearest(float[] unit, int candidates, GraphSearch.Filter filter, long followedMax) {
        return search.nearest(probe(unit), Effort.withFilter(candidates, followedMax), filter);
    }

    Probe probe(float[] unit) {
        Probe probe = Probe.of(header, memory);
        probe.take(unit, 1);
        return probe;
    }

    /** The vector of an element. Its length was 1 before it was stored. */
    public float[] unit(int number) {
        return StoredVector.unit(memory, tree.element(number), header);
    }

    // -- links

    /** The highest layer of an element. */
    public int layer(int number) {
        return Element.layer(memory, tree.element(number));
    }

    /** The neighbours of an element in a layer. */
    public int[] neighbours(int number, int layer) {
        return Arrays.stream(links.of(number, layer)).filter(links::exists).toArray();
    }

    /** The cosine distance between two elements. */
    public float distance(int one, int other) {
        Probe probe = Probe.of(header, memory);
        probe.take(tree.element(one));
        return probe.distance(tree.element(other));
    }

    /** The names in their order. */
    public NameOrder names() {
        return tree.names();
    }

    // -- changes

    private GraphEditor editor() {
        GraphEditor found = editor;
        if (found == null) {
            found = new GraphEditor(tree, header, links, search);
            editor = found;
        }
        return found;
    }

    /**
     * Adds an element, which gets the highest number. If there is no memory for it, nothing changes.
     *
     * @param unit the vector, with length 1
     * @param norm the length that it had before
     * @param candidates the number of near elements among which the element chooses its neighbours
     * @param record contains the name and then the attributes; its contents change
     * @param nameLength the number of bytes of the name
     * @param known the links that another node has found, or an object that notes those found here; null for neither
     */
    public void add(NativeBytes record, int nameLength, float[] unit, float norm, int candidates, @Nullable ChosenLinks known) {
        tree.own(0);
        long added = header.added() + 1;
        int layer = Element.layerOf(added);
        int nameAt = Element.bytes(header.form(), layer);
        int text = (int) record.length();
        int bytes = Math.addExact(nameAt + Integer.BYTES, text);
        MemorySegment made = record.resize(bytes);
        MemorySegment.copy(made, 0, made, nameAt + (long) Integer.BYTES, text);
        made.asSlice(0, nameAt).fill((byte) 0);
        made.set(INT, Element.NAME, nameAt);
        made.set(INT, nameAt, nameLength);
        Element.prepare(made, 0, header.form(), layer);
        Element.norm(made, 0, norm);
        probe(unit).store(made, 0);
        int number = tree.add(made, 0, bytes);
        header.added(added);
        if (text > nameLength) {
            header.attributes(header.attributes() + 1);
        }
        editor().connect(number, candidates, known);
    }

    /** Makes sure that {@link #move} needs no memory for this element. */
    public void own(int number) {
        tree.own(0);
        links.ownWithNeighbours(number);
    }

    /** Replaces the attributes of an element. The length 0 removes them. */
    public void attributes(int number, MemorySegment text, long offset, int length) {
        int before = attributesLength(number);
        int at = (int) (attributesOffset(number) - tree.element(number));
        tree.own(0);
        long element = tree.replace(number, at, before, length);
        MemorySegment.copy(text, offset, memory, element + at, length);
        header.attributes(header.attributes() - (before > 0 ? 1 : 0) + (length > 0 ? 1 : 0));
    }

    /** Replaces the vector of an element. Otherwise as {@link #add}. */
    public void move(int number, float[] unit, float norm, int candidates, @Nullable ChosenLinks known) {
        editor().disconnect(number);
        long element = tree.own(number);
        Element.norm(memory, element, norm);
        probe(unit).store(memory, element);
        editor().connect(number, candidates, known);
    }

    /** Removes an element. The last element gets its number. If there is no memory for this, nothing changes. */
    public void remove(int number) {
        int last = size();
        boolean hasAttributes = attributesLength(number) > 0;
        tree.own(0);
        links.ownWithNeighbours(last);
        editor().disconnect(number);
        if (number != last) {
            links.ownWithNeighbours(last);
            links.redirect(last, number);
            if (header.entry() == last) {
                header.entry(number, header.top());
            }
        }
        tree.remove(number);
        if (hasAttributes) {
            header.attributes(header.attributes() - 1);
        }
    }
}
