package io.granary.modules.vector.graph;

import io.granary.slots.tree.Elements;
import java.lang.foreign.MemorySegment;

/**
 * The links between the elements of a vector set. An element is given by its number. Methods that change links may need memory if a
 * snapshot still has to read the element; if there is none, nothing changes.
 */
final class Links {

    private final Elements elements;
    private final MemorySegment memory;

    /** The distance from the beginning of an element to its links in layer 0. */
    private final int start;

    Links(Elements elements, int vectorBytes) {
        this.elements = elements;
        this.memory = elements.memory();
        this.start = Element.VECTOR + vectorBytes;
    }

    /** The address of an element's links in a layer; 0 if the element is not in this layer. */
    long at(long element, int layer) {
        if (layer > Element.layer(memory, element)) {
            return 0;
        }
        long at = element + start;
        for (int i = 0; i < layer; i++) {
            at += Element.linksBytes(Element.room(memory, at));
        }
        return at;
    }

    /** Whether an element has this number. A link from a damaged file may have any number. */
    boolean exists(int number) {
        return number > 0 && number < elements.size();
    }

    int count(int number, int layer) {
        long at = at(elements.element(number), layer);
        return at == 0 ? 0 : Element.links(memory, at);
    }

    boolean isFull(int number, int layer) {
        long at = at(elements.element(number), layer);
        return at == 0 || Element.links(memory, at) >= Element.room(memory, at);
    }

    /** The elements to which an element has links in a layer. */
    int[] of(int number, int layer) {
        long at = at(elements.element(number), layer);
        int[] found = new int[at == 0 ? 0 : Element.links(memory, at)];
        for (int i = 0; i < found.length; i++) {
            found[i] = Element.linked(memory, at, i);
        }
        return found;
    }

    boolean has(int from, int layer, int to) {
        return indexOf(at(elements.element(from), layer), to) >= 0;
    }

    private int indexOf(long at, int other) {
        int count = at == 0 ? 0 : Element.links(memory, at);
        for (int i = 0; i < count; i++) {
            if (Element.linked(memory, at, i) == other) {
                return i;
            }
        }
        return -1;
    }

    /** Links two elements with each other. Both must have room. */
    void link(int one, int other, int layer) {
        elements.own(one);
        elements.own(other);
        add(one, other, layer);
        add(other, one, layer);
    }

    private void add(int from, int to, int layer) {
        long at = at(elements.element(from), layer);
        int count = Element.links(memory, at);
        Element.linked(memory, at, count, to);
        Element.links(memory, at, count + 1);
    }

    /** Removes the link between an element and another one, which need not exist. */
    void unlink(int one, int other, int layer) {
        boolean both = exists(other);
        elements.own(one);
        if (both) {
            elements.own(other);
            remove(other, one, layer);
        }
        remove(one, other, layer);
    }

    /** Removes a link in one direction. The element must be owned. */
    private void remove(int from, int to, int layer) {
        long at = at(elements.element(from), layer);
        int index = indexOf(at, to);
        if (index >= 0) {
            int last = Element.links(memory, at) - 1;
            Element.linked(memory, at, index, Element.linked(memory, at, last));
            Element.links(memory, at, last);
        }
    }

    /** Makes sure that changes of an element and of all elements that it has links to need no memory. */
    void ownWithNeighbours(int number) {
        int highest = Element.layer(memory, elements.own(number));
        for (int layer = 0; layer <= highest; layer++) {
            for (int neighbour : of(number, layer)) {
                if (exists(neighbour)) {
                    elements.own(neighbour);
                }
            }
        }
    }

    /** Makes the links to an element lead to another number, which the element is about to get. */
    void redirect(int before, int after) {
        int highest = Element.layer(memory, elements.element(before));
        for (int layer = 0; layer <= highest; layer++) {
            for (int neighbour : of(before, layer)) {
                long at = exists(neighbour) ? at(elements.element(neighbour), layer) : 0;
                int index = indexOf(at, before);
                if (index >= 0) {
                    Element.linked(memory, at, index, after);
                }
            }
        }
    }
}
