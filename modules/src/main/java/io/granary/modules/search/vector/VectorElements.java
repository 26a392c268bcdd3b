package io.granary.modules.search.vector;

import static io.granary.slots.memory.Layouts.INT;
import static io.granary.slots.memory.Layouts.LONG;

import io.granary.modules.search.storage.Column;
import io.granary.modules.search.storage.IndexMemory;
import io.granary.modules.vector.graph.Element;
import io.granary.modules.vector.graph.GraphHeader;
import io.granary.modules.vector.graph.Metric;
import io.granary.slots.keyspace.KeyHash;
import io.granary.slots.memory.Layouts;
import io.granary.slots.tree.Elements;
import java.lang.foreign.MemorySegment;

/**
 * The elements of a graph in the memory of an index. The number and the memory of a removed element are used again.
 *
 * <pre>
 * entry of an element   its address 8 | the next element of the same document, or the next free number 4
 * </pre>
 *
 * <p>In place of the offset of a name, an element has its number.
 */
final class VectorElements implements Elements {

    private static final int NEXT = Long.BYTES;
    private static final int ENTRY_BYTES = NEXT + Integer.BYTES;

    /** The same in each process, because {@link SavedLinks} has such hashes. */
    private static final KeyHash HASH = new KeyHash(1, 2);

    private static final int BLOCK_BYTES_MIN = 1 << 14;
    private static final int BLOCK_BYTES_MAX = 1 << 18;
    /** A new block has room for this share of the present elements. */
    private static final int BLOCK_SHARE = 16;

    private final IndexMemory memory;
    private final MemorySegment segment;
    private final GraphHeader.Form form;
    private final Column entries;
    private int end;
    private int count;
    private long added;

    /** The free cells by the layers of their elements. Each begins with the address of the next one. */
    private final long[] freeCells = new long[Element.LAYER_MAX + 1];
    /** A number without an element, or 0. */
    private int freeNumber;
    private long block;
    private long blockLeft;

    VectorElements(IndexMemory memory, GraphHeader.Form form, Metric metric) {
        this.memory = memory;
        this.form = form;
        segment = memory.segment();
        entries = new Column(memory, ENTRY_BYTES);
        long header = memory.allocate(GraphHeader.BYTES);
        GraphHeader.write(segment, header, form, metric);
        segment.set(LONG, entries.make(0), header);
        end = 1;
    }

    // -- reading

    @Override
    public MemorySegment memory() {
        return segment;
    }

    @Override
    public long size() {
        return end;
    }

    /** The number of elements, without element 0. */
    int count() {
        return count;
    }

    @Override
    public long element(int number) {
        return segment.get(LONG, entries.at(number));
    }

    @Override
    public void elements(int[] numbers, int amount, long[] addresses) {
        for (int i = 0; i < amount; i++) {
            addresses[i] = element(numbers[i]);
        }
    }

    @Override
    public long own(int number) {
        // no snapshot reads an index
        return element(number);
    }

    /** Another element with links. */
    @Override
    public int another(int number) {
        for (int each = 1; each < end; each++) {
            long at = element(each);
            if (each != number && at != 0 && Element.links(segment, at + Element.VECTOR + form.vectorBytes()) > 0) {
                return each;
            }
        }
        return 0;
    }

    /** The next element of the same document, or 0. */
    int next(int number) {
        return segment.get(INT, entries.at(number) + NEXT);
    }

    void next(int number, int other) {
        segment.set(INT, entries.at(number) + NEXT, other);
    }

    /** The number of the element at an address. */
    int number(long element) {
        return segment.get(INT, element + Element.NAME);
    }

    /** A hash of the stored vector and its length. */
    long hash(int number) {
        return HASH.of(segment, element(number) + Element.NORM, Element.VECTOR - Element.NORM + form.vectorBytes());
    }

    // -- changes

    /** Adds an element without a vector and links. Returns its number. */
    int add() {
        int layer = Element.layerOf(added + 1);
        int number = freeNumber != 0 ? freeNumber : end;
        long entry = entries.make(number);
        long cell = allocate(layer);
        added++;
        Element.prepare(segment, cell, form, layer);
        segment.set(INT, cell + Element.NAME, number);
        if (freeNumber != 0) {
            freeNumber = segment.get(INT, entry + NEXT);
        } else {
            end++;
        }
        segment.set(LONG, entry, cell);
        segment.set(INT, entry + NEXT, 0);
        count++;
        return number;
    }

    private long allocate(int layer) {
        int bytes = (Element.bytes(form, layer) + Long.BYTES - 1) & -Long.BYTES;
        long cell = freeCells[layer];
        if (cell != 0) {
            freeCells[layer] = segment.get(LONG, cell);
            segment.asSlice(cell, bytes).fill((byte) 0);
            return cell;
        }
        if (blockLeft < bytes) {
            long wanted = Math.max(bytes, Math.clamp((long) count / BLOCK_SHARE * bytes, BLOCK_BYTES_MIN, BLOCK_BYTES_MAX));
            block = memory.allocateLasting(wanted);
            blockLeft = wanted;
        }
        long made = block;
        block += bytes;
        blockLeft -= bytes;
        return made;
    }

    /** Gives an element without links another highest layer. */
    void layer(int number, int layer) {
        long entry = entries.at(number);
        long cell = segment.get(LONG, entry);
        if (Element.layer(segment, cell) != layer) {
            long made = allocate(layer);
            Layouts.copy(segment, cell, segment, made, (long) Element.VECTOR + form.vectorBytes());
            Element.prepare(segment, made, form, layer);
            segment.set(LONG, entry, made);
            free(cell);
        }
    }

    private void free(long cell) {
        int layer = Element.layer(segment, cell);
        segment.set(LONG, cell, freeCells[layer]);
        freeCells[layer] = cell;
    }

    /** Removes an element that has no links. */
    void remove(int number) {
        long entry = entries.at(number);
        free(segment.get(LONG, entry));
        segment.set(LONG, entry, 0);
        segment.set(INT, entry + NEXT, freeNumber);
        freeNumber = number;
        count--;
    }
}
