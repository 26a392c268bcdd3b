package io.granary.modules.search.vector;

import static io.granary.slots.memory.Layouts.INT;

import io.granary.modules.search.storage.Column;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.storage.IndexMemory;
import io.granary.modules.vector.graph.Graph;

/**
 * Makes a graph of vectors without links from {@link SavedLinks}, in steps between which vectors may come and go.
 *
 * <p>First it finds the vectors that are the same as in the file. Then each of them gets its links to the others. At last, links that do
 * not go both ways are removed. A vector that has lost most of its links gets none, and is linked later like a new one.
 */
final class Relinking {

    private static final int VECTORS_OF_A_STEP = 64;

    /** Finds the vectors of keys. */
    @FunctionalInterface
    interface Finder {

        /** The vector at a place among those of a key; 0 if there is none. */
        int find(String key, int place);
    }

    private enum Work { FIND, LINK, COMPLETE }

    private final SavedLinks.Reader saved;
    private final VectorElements elements;
    private final Finder finder;
    private final Graph graph;
    private final IndexMemory memory;
    /** For each number in the file, that of the same vector here, or 0. */
    private final Column numbers;
    private final DocumentSet found = new DocumentSet(0);
    private Work work = Work.FIND;
    private int next;

    /** @param memory for the time of this work */
    Relinking(SavedLinks.Part part, VectorElements elements, Finder finder, IndexMemory memory) {
        saved = new SavedLinks.Reader(part);
        this.elements = elements;
        this.finder = finder;
        this.memory = memory;
        graph = new Graph(elements);
        numbers = new Column(memory, Integer.BYTES);
    }

    IndexMemory memory() {
        return memory;
    }

    /** The graph, after the last step. */
    Graph graph() {
        return graph;
    }

    /** The vectors that have links, after the last step. Before, they must not be removed. */
    DocumentSet found() {
        return found;
    }

    /** Takes a step. Returns whether the graph is complete. */
    boolean step() {
        for (int i = 0; i < VECTORS_OF_A_STEP; i++) {
            if (work == Work.COMPLETE) {
                next = found.next(next);
                if (next == DocumentSet.END) {
                    return true;
                }
                if (!graph.completeLinks(next)) {
                    found.remove(next);
                }
                next++;
            } else if (!saved.next()) {
                saved.rewind();
                work = work == Work.FIND ? Work.LINK : Work.COMPLETE;
            } else if (work == Work.FIND) {
                find();
            } else {
                link();
            }
        }
        return false;
    }

    private void find() {
        int number = finder.find(saved.key(), saved.place());
        if (number != 0 && !found.contains(number) && elements.hash(number) == saved.hash()) {
            elements.memory().set(INT, numbers.make(saved.number()), number);
            found.add(number);
        }
    }

    /** The vector here with a number in the file, or 0. */
    private int number(int inFile) {
        return inFile > 0 && numbers.has(inFile) ? elements.memory().get(INT, numbers.at(inFile)) : 0;
    }

    private void link() {
        int number = number(saved.number());
        if (number == 0 || !found.contains(number)) {
            return;
        }
        for (int layer = 0; layer <= saved.layer(); layer++) {
            int[] linked = saved.linked(layer);
            int count = 0;
            for (int each : linked) {
                int other = number(each);
                if (other != 0) {
                    linked[count++] = other;
                }
            }
            if (layer == 0) {
                if (2 * count < linked.length) {
                    found.remove(number);
                    return;
                }
                elements.layer(number, saved.layer());
            }
            graph.restoreLinks(number, layer, linked, count);
        }
    }
}
