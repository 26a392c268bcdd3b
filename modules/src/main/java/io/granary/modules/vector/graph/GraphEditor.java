package io.granary.modules.vector.graph;

import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.tree.Elements;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Adds elements to the graph, and takes them out.
 *
 * <p><b>Which links.</b> An element gets links to the nearest elements that it finds, but not to two that are close to each other: a
 * search reaches the second one through the first. Without this rule, the links of a dense group would all stay inside the group.
 *
 * <p><b>Room for links.</b> If an element has no room for another link, it gives up the longest one that has a replacement: a nearer
 * neighbour that is also nearer to the other end.
 *
 * <p><b>Equal vectors.</b> Each new element prefers others among them. Otherwise all of them would need links to the same few elements,
 * which have no room for so many.
 */
final class GraphEditor {

    /**
     * The most neighbours that an element is compared with, or that are compared with each other. With the highest M, an element has
     * 8192 links. Without this limit, other clients would wait for seconds.
     */
    private static final int COMPARED_MAX = 64;

    /** The most near elements among which an element chooses, for each link. */
    private static final int CHOICE = 64;

    private static final int SCATTER = 0x9E3779B9;

    private final Elements elements;
    private final MemorySegment memory;
    private final GraphHeader header;
    private final Links links;
    private final GraphSearch search;

    /** The element that is being connected or disconnected. */
    private final Probe subject;

    /** An element that is compared with the neighbours of another one. */
    private final Probe neighbour;

    /** The element whose link was given up last; 0 if there is none. */
    private int givenUp;

    GraphEditor(Elements elements, GraphHeader header, Links links, GraphSearch search) {
        this.elements = elements;
        this.memory = elements.memory();
        this.header = header;
        this.links = links;
        this.search = search;
        this.subject = Probe.of(header.form(), header.metric().ofLinks(), memory);
        this.neighbour = Probe.of(header.form(), header.metric().ofLinks(), memory);
    }

    // -- connecting

    /**
     * Connects an element that has no links with its neighbours. If memory runs out, the element gets fewer links.
     *
     * @param candidates the number of near elements to choose from
     * @param known the links that another node has found, or an object that notes those found here; null for neither
     */
    void connect(int number, int candidates, @Nullable ChosenLinks known) {
        int highest = Element.layer(memory, elements.element(number));
        int top = header.entry() == 0 ? -1 : header.top();
        if (top >= 0) {
            subject.take(elements.element(number));
            int layers = Math.min(top, highest) + 1;
            if (known == null || !known.given()) {
                find(number, layers, candidates, known);
            } else if (fits(number, layers, known)) {
                repeat(number, known);
            } else {
                find(number, layers, candidates, null);
            }
        }
        if (highest > top) {
            header.entry(number, highest);
        }
    }

    /** Searches for neighbours in the lowest layers. */
    private void find(int number, int layers, int candidates, @Nullable ChosenLinks notes) {
        if (notes != null) {
            notes.begin(layers);
        }
        int from = search.descend(subject, Element.layer(memory, elements.element(number)));
        Effort effort = Effort.ofNew(header.form().linksMax(0), candidates);
        for (int layer = layers - 1; layer >= 0; layer--) {
            long[] near = search.inLayer(subject, from, layer, effort, null, (number * SCATTER) >>> 1);
            from = GraphSearch.number(near[0]);
            try {
                connect(number, layer, near, notes);
            } catch (MemoryExhaustedException _) {
                // a snapshot needs memory for the old state of the neighbours
            }
        }
    }

    private void connect(int number, int layer, long[] near, @Nullable ChosenLinks notes) {
        int[] chosen = choose(number, near, header.form().links());
        for (int i = 0; i < chosen.length; i++) {
            int other = chosen[i];
            boolean needed = links.count(number, layer) == 0;
            givenUp = 0;
            if (!links.isFull(number, layer) && !links.has(number, layer, other)
                    && (!links.isFull(other, layer) || makeRoom(other, layer, number, needed))) {
                links.link(number, other, layer);
                if (notes != null) {
                    notes.note(layer, other, givenUp, subject.checksumDistance(elements.element(other)));
                }
            }
        }
    }

    /** Whether the links that another node has found lead to the same elements here. */
    private boolean fits(int number, int layers, ChosenLinks known) {
        int sum = 0;
        for (int layer = known.layers() - 1; layer >= 0; layer--) {
            for (int i = 0; i < known.count(layer); i++) {
                int other = known.other(layer, i);
                if (!links.exists(other) || other == number || layer > Element.layer(memory, elements.element(other))) {
                    return false;
                }
                sum = ChosenLinks.add(sum, subject.checksumDistance(elements.element(other)));
            }
        }
        return known.layers() == layers && known.hasChecksum(sum);
    }

    /** Makes the links that another node has found. */
    private void repeat(int number, ChosenLinks known) {
        for (int layer = known.layers() - 1; layer >= 0; layer--) {
            try {
                for (int i = 0; i < known.count(layer); i++) {
                    int other = known.other(layer, i);
                    if (!links.isFull(number, layer) && !links.has(number, layer, other)
                            && (!links.isFull(other, layer) || giveUp(other, known.givenUp(layer, i), layer)
                                    || makeRoom(other, layer, number, links.count(number, layer) == 0))) {
                        links.link(number, other, layer);
                    }
                }
            } catch (MemoryExhaustedException _) {
                // a snapshot needs memory for the old state of the neighbours
            }
        }
    }

    /** Removes the link between two elements; returns false if there is none. */
    private boolean giveUp(int full, int other, int layer) {
        return links.exists(other) && links.has(full, layer, other) && unlink(full, other, layer);
    }

    /** Chooses neighbours in different directions from the nearest elements, which are in the order of their distances. */
    private int[] choose(int number, long[] near, int wanted) {
        int[] chosen = new int[wanted];
        int count = 0;
        for (int i = 0; i < Math.min(near.length, CHOICE * wanted) && count < wanted; i++) {
            int candidate = GraphSearch.number(near[i]);
            if (candidate != number && !isNearOne(candidate, GraphSearch.distance(near[i]), chosen, count)) {
                chosen[count++] = candidate;
            }
        }
        return Arrays.copyOf(chosen, count);
    }

    /** Whether an element is nearer than {@code distance} to one of the given elements. */
    private boolean isNearOne(int number, float distance, int[] others, int count) {
        neighbour.take(elements.element(number));
        for (int i = 0; i < Math.min(count, COMPARED_MAX); i++) {
            if (neighbour.distance(elements.element(others[i])) < distance) {
                return true;
            }
        }
        return false;
    }

    /**
     * Removes a link of an element that has no room for a new one. Returns false if the new link would be the best one to give up.
     *
     * @param needed whether the new link must be made in any case
     */
    private boolean makeRoom(int full, int layer, int added, boolean needed) {
        int[] linked = some(links.of(full, layer), added);
        if (linked.length == 0) {
            return false;
        }
        long[] byDistance = new long[linked.length + 1];
        neighbour.take(elements.element(full));
        for (int i = 0; i < linked.length; i++) {
            float distance = links.exists(linked[i]) ? neighbour.distance(elements.element(linked[i])) : Float.MAX_VALUE;
            byDistance[i] = GraphSearch.result(distance, linked[i]);
        }
        byDistance[linked.length] = GraphSearch.result(neighbour.distance(elements.element(added)), added);
        Arrays.sort(byDistance);
        int[] nearer = new int[byDistance.length];
        for (int i = 0; i < nearer.length; i++) {
            nearer[i] = GraphSearch.number(byDistance[i]);
        }
        for (int i = nearer.length - 1; i > 0; i--) {
            int candidate = nearer[i];
            boolean damaged = !links.exists(candidate);
            boolean needsLink = candidate == added ? needed : !damaged && links.count(candidate, layer) <= header.form().links() / 2;
            if (damaged || (!needsLink && isNearOne(candidate, GraphSearch.distance(byDistance[i]), nearer, i))) {
                return candidate != added && unlink(full, candidate, layer);
            }
        }
        return needed && giveUpOne(full, linked, layer);
    }

    /** Removes the link to the neighbour with the most links; returns false if no neighbour has another link. */
    private boolean giveUpOne(int full, int[] linked, int layer) {
        int most = 1;
        int chosen = 0;
        for (int each : linked) {
            int count = links.count(each, layer);
            if (count > most) {
                most = count;
                chosen = each;
            }
        }
        return chosen != 0 && unlink(full, chosen, layer);
    }

    /** Not more than {@link #COMPARED_MAX} of some elements. Which ones depends on a number. */
    private static int[] some(int[] elements, int number) {
        if (elements.length <= COMPARED_MAX) {
            return elements;
        }
        int from = number % (elements.length - COMPARED_MAX);
        return Arrays.copyOfRange(elements, from, from + COMPARED_MAX);
    }

    private boolean unlink(int one, int other, int layer) {
        links.unlink(one, other, layer);
        givenUp = other;
        return true;
    }

    // -- disconnecting

    /** Removes all links of an element, and connects its neighbours with each other. If there is no memory for this, nothing changes. */
    void disconnect(int number) {
        elements.own(0);
        links.ownWithNeighbours(number);
        int highest = Element.layer(memory, elements.element(number));
        int successor = 0;
        int[][] neighbours = new int[highest + 1][];
        for (int layer = highest; layer >= 0; layer--) {
            neighbours[layer] = links.of(number, layer);
            for (int each : neighbours[layer]) {
                if (links.exists(each)) {
                    links.unlink(number, each, layer);
                    successor = successor == 0 ? each : successor;
                }
            }
        }
        if (header.entry() == number) {
            replaceEntry(number, successor);
        }
        try {
            for (int layer = highest; layer >= 0; layer--) {
                joinNeighbours(neighbours[layer], layer);
            }
        } catch (MemoryExhaustedException _) {
            // a snapshot needs memory for the old state of the neighbours, which now have fewer links
        }
    }

    /** Chooses another entry point. Elements in higher layers than this one are then found in its layers. */
    private void replaceEntry(int number, int neighbour) {
        int other = neighbour != 0 ? neighbour : elements.another(number);
        header.entry(other, other == 0 ? 0 : Element.layer(memory, elements.element(other)));
    }

    /** Links each element with the nearest of the others that it has no link to. */
    private void joinNeighbours(int[] neighbours, int layer) {
        for (int one : neighbours) {
            if (links.exists(one) && !links.isFull(one, layer)) {
                boolean needed = links.count(one, layer) == 0;
                int other = nearest(one, some(neighbours, one), layer, needed);
                if (other != 0 && (!links.isFull(other, layer) || makeRoom(other, layer, one, needed))) {
                    links.link(one, other, layer);
                }
            }
        }
    }

    /** The nearest of some elements to which an element has no link. Full ones only count if {@code orFull}. Returns 0 if there is none. */
    private int nearest(int one, int[] others, int layer, boolean orFull) {
        subject.take(elements.element(one));
        float least = Float.MAX_VALUE;
        int nearest = 0;
        for (int other : others) {
            if (other != one && links.exists(other) && (orFull || !links.isFull(other, layer))) {
                float distance = subject.distance(elements.element(other));
                if (distance < least && !links.has(one, layer, other)) {
                    least = distance;
                    nearest = other;
                }
            }
        }
        return nearest;
    }
}
