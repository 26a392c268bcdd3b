package io.granary.modules.vector.graph;

import io.granary.slots.tree.Elements;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * A graph of elements that lie where the caller keeps them. The caller adds an element without links, and decides when to connect it. A
 * search finds the connected ones.
 */
public final class Graph {

    private final Elements elements;
    private final GraphHeader header;
    private final Links links;
    private final GraphSearch search;
    private final GraphEditor editor;

    /** @param elements element 0 is a {@link GraphHeader} */
    public Graph(Elements elements) {
        this.elements = elements;
        header = new GraphHeader(elements);
        links = new Links(elements, header.form().vectorBytes());
        search = new GraphSearch(elements, header, links);
        editor = new GraphEditor(elements, header, links, search);
    }

    /** Links an element with its neighbours. The element has a vector, but no links. */
    public void connect(int number, int candidates) {
        editor.connect(number, candidates, null);
    }

    /** Removes all links of an element, and connects its neighbours with each other. */
    public void disconnect(int number) {
        editor.disconnect(number);
    }

    /**
     * Gives an element links that it had before, as far as it has room. {@link #completeLinks} follows when all elements have got theirs.
     */
    public void restoreLinks(int number, int layer, int[] others, int count) {
        MemorySegment memory = elements.memory();
        long at = links.at(elements.element(number), layer);
        int restored = at == 0 ? 0 : Math.min(count, Element.room(memory, at));
        for (int i = 0; i < restored; i++) {
            Element.linked(memory, at, i, others[i]);
        }
        if (at != 0) {
            Element.links(memory, at, restored);
        }
    }

    /** Removes the restored links of an element that do not go both ways. Returns whether it is a part of the graph now. */
    public boolean completeLinks(int number) {
        int highest = Element.layer(elements.memory(), elements.element(number));
        for (int layer = 0; layer <= highest; layer++) {
            int[] others = links.of(number, layer);
            int count = 0;
            for (int other : others) {
                if (other != number && links.exists(other) && elements.element(other) != 0 && links.has(other, layer, number)) {
                    others[count++] = other;
                }
            }
            restoreLinks(number, layer, others, count);
        }
        if (links.count(number, 0) == 0) {
            for (int layer = 1; layer <= highest; layer++) {
                for (int other : links.of(number, layer)) {
                    links.unlink(number, other, layer);
                }
            }
            return false;
        }
        if (header.entry() == 0 || highest > header.top()) {
            header.entry(number, highest);
        }
        return true;
    }

    /**
     * The nearest elements among those that a filter accepts, in the order of their distances. {@link GraphSearch} takes the results apart.
     * Null if nearer ones may be left when the search has followed the links of {@code followedMax} elements.
     *
     * @param wanted how many of the results have to be right
     * @param candidates the number of elements that the search keeps
     * @param share the share of the elements that the filter accepts, above 0
     */
    public long @Nullable [] nearest(Probe probe, int wanted, int candidates, GraphSearch.Filter filter, double share, long followedMax) {
        long[] found = search.nearest(probe, Effort.ofShare(wanted, candidates, share, followedMax), filter);
        return search.wasInterrupted() ? null : found;
    }
}
