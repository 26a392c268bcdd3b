package io.granary.modules.vector.graph;

import static io.granary.slots.memory.Layouts.BYTE;

import io.granary.slots.tree.Elements;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * The search for the elements that are nearest to a vector. Its results are numbers that combine a distance and an element, so that
 * they are in the order of the distances: {@link #distance} and {@link #number} take them apart.
 */
public final class GraphSearch {

    /** Decides which elements may be results. */
    @FunctionalInterface
    public interface Filter {

        /** @param element the address of the element */
        boolean accepts(long element);

        /** How long this takes, compared with the distance of an element. */
        default int cost() {
            return 1;
        }
    }

    /**
     * A search ends after about this many elements, or sooner if the filter takes long. So other clients wait no longer than some tenths
     * of a second, even if the client wants as many candidates as there are elements.
     */
    private static final int SEEN_MAX = 1 << 20;

    private static final int CACHE_LINE = 64;

    /**
     * The processor itself reads the rest of longer vectors ahead. Touching only a part of a shorter one disturbs it: with four of seven
     * lines, a search takes 1.4 times as long.
     */
    private static final int READ_AHEAD_MAX = 16 * CACHE_LINE;

    private final Elements elements;
    private final MemorySegment memory;
    private final GraphHeader header;
    private final Links links;

    /** The number of bytes of a vector to read ahead. */
    private final int readAhead;

    private final NumberSet seen = new NumberSet();

    /** The elements whose links are still to be followed. */
    private final LongHeap candidates = new LongHeap();

    private final NearestResults best = new NearestResults();

    /** Those of the best results that have to be right. */
    private final NearestResults nearest = new NearestResults();

    private int[] unseen = new int[2 * GraphHeader.LINKS_DEFAULT];
    private long[] addresses = new long[unseen.length];

    private long touched;

    /** Whether the last search has ended although nearer elements may be left. */
    private boolean interrupted;

    GraphSearch(Elements elements, GraphHeader header, Links links) {
        this.elements = elements;
        this.memory = elements.memory();
        this.header = header;
        this.links = links;
        this.readAhead = Math.min(header.form().vectorBytes(), READ_AHEAD_MAX);
    }

    /** The sum of all values that were read only to bring them into the cache. It keeps the compiler from removing these reads. */
    long touched() {
        return touched;
    }

    boolean wasInterrupted() {
        return interrupted;
    }

    // -- results

    static long result(float distance, int number) {
        return (long) ordered(Float.floatToRawIntBits(distance)) << Integer.SIZE | number;
    }

    public static float distance(long result) {
        return Float.intBitsToFloat(ordered((int) (result >>> Integer.SIZE)));
    }

    /** Makes the order of the bits that of the floats, also below 0, and the other way round. */
    private static int ordered(int bits) {
        return bits ^ (bits >> (Integer.SIZE - 1) & Integer.MAX_VALUE);
    }

    public static int number(long result) {
        return (int) result;
    }

    // -- searches

    /**
     * The nearest elements, as far as the links lead to them.
     *
     * @param filter null if all elements may be results
     */
    long[] nearest(Probe probe, Effort effort, @Nullable Filter filter) {
        int entry = header.entry();
        if (entry == 0) {
            return new long[0];
        }
        return inLayer(probe, descend(probe, 0), 0, effort, filter, 0);
    }

    /** The nearest element that is found in the layers above a layer, without a look at more than one way. */
    int descend(Probe probe, int above) {
        int nearest = header.entry();
        float distance = probe.distance(elements.element(nearest));
        for (int layer = header.top(); layer > above; layer--) {
            boolean nearer = true;
            while (nearer) {
                nearer = false;
                long at = links.at(elements.element(nearest), layer);
                int count = at == 0 ? 0 : Element.links(memory, at);
                for (int i = 0; i < count; i++) {
                    int number = Element.linked(memory, at, i);
                    float other = links.exists(number) ? probe.distance(elements.element(number)) : Float.MAX_VALUE;
                    if (other < distance) {
                        distance = other;
                        nearest = number;
                        nearer = true;
                    }
                }
            }
        }
        return nearest;
    }

    /**
     * The nearest elements of one layer, in the order of their distances. The search begins at an element.
     *
     * @param preference a number from 0 on that decides between elements with the same distance. With 0, the lowest numbers win
     */
    long[] inLayer(Probe probe, int from, int layer, Effort effort, @Nullable Filter filter, int preference) {
        seen.clear();
        candidates.clear();
        best.begin(effort.candidates());
        nearest.begin(effort.nearest());
        seen.add(from);
        long start = elements.element(from);
        long first = result(probe.distance(start), from ^ preference);
        candidates.add(first);
        if (filter == null || filter.accepts(start)) {
            best.add(first);
        }
        int seenMax = filter == null ? SEEN_MAX : SEEN_MAX / filter.cost();
        long idle = 0;
        interrupted = false;
        for (long followed = 1; candidates.size() > 0; followed++) {
            if (followed >= effort.followedMax() || seen.size() > seenMax) {
                interrupted = true;
                break;
            }
            long next = candidates.removeLeast();
            if (!best.accepts(next) || idle > effort.idleMax()) {
                break;
            }
            idle = nearest.isFull() ? idle + 1 : 0;
            int count = findUnseen(number(next) ^ preference, layer);
            for (int i = 0; i < count; i++) {
                long found = result(probe.distance(addresses[i]), unseen[i] ^ preference);
                if (best.accepts(found)) {
                    candidates.add(found);
                    if (filter == null || filter.accepts(addresses[i])) {
                        best.add(found);
                        if (nearest.accepts(found)) {
                            nearest.add(found);
                            idle = 0;
                        }
                    }
                }
            }
        }
        long[] results = best.take();
        for (int i = 0; i < results.length; i++) {
            results[i] ^= preference;
        }
        return results;
    }

    /**
     * Finds the neighbours of an element that the search has not seen yet. Reads a byte of each cache line of their
     * vectors, so that the cache misses overlap.
     */
    private int findUnseen(int number, int layer) {
        long at = links.at(elements.element(number), layer);
        int linked = at == 0 ? 0 : Element.links(memory, at);
        if (linked > unseen.length) {
            unseen = new int[linked];
            addresses = new long[linked];
        }
        Element.linked(memory, at, unseen, linked);
        int count = 0;
        int end = (int) elements.size();
        for (int i = 0; i < linked; i++) {
            int other = unseen[i];
            if (other > 0 && other < end && seen.add(other)) {
                unseen[count++] = other;
            }
        }
        elements.elements(unseen, count, addresses);
        for (int i = 0; i < count; i++) {
            for (int line = 0; line <= readAhead; line += CACHE_LINE) {
                touched += memory.get(BYTE, addresses[i] + Element.VECTOR + line);
            }
        }
        return count;
    }
}
