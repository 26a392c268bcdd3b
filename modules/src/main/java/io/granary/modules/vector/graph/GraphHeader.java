package io.granary.modules.vector.graph;

import static io.granary.slots.memory.Layouts.BYTE;
import static io.granary.slots.memory.Layouts.INT;
import static io.granary.slots.memory.Layouts.LONG;
import static io.granary.slots.memory.Layouts.SHORT;

import io.granary.slots.packed.NativeBytes;
import io.granary.slots.tree.Elements;
import java.lang.foreign.MemorySegment;

/**
 * Element 0 of a vector set. It describes the other elements.
 *
 * <pre>
 * - 4 | quantisation 1 | highest layer 1 | links of an element in a layer 2 | dimension 4
 *     | dimension before the projection, or 0 4 | entry point 4 | metric 1 | - 3 | elements with attributes 8 | elements added so far 8
 *     | projection, see {@link Projection}: nothing, or a row of floats for each dimension
 * </pre>
 */
public final class GraphHeader {

    /** The highest dimension of a vector that a client sends. */
    public static final int DIMENSION_MAX = 1 << 16;

    public static final int LINKS_MIN = 4;
    public static final int LINKS_MAX = 4096;
    public static final int LINKS_DEFAULT = 16;

    /** The number of bytes before the projection. */
    public static final int BYTES = 40;

    private static final int QUANTIZATION = 4;
    private static final int TOP = 5;
    private static final int LINKS = 6;
    private static final int DIMENSION = 8;
    private static final int INPUT_DIMENSION = 12;
    static final int ENTRY = 16;
    private static final int METRIC = 20;
    static final int ATTRIBUTES = 24;
    private static final int ADDED = 32;

    /**
     * What a vector set is like from its beginning on.
     *
     * @param links the number of links that an element gets in a layer. In layer 0 it may have twice as many
     * @param inputDimension the dimension that vectors have before their projection; 0 if they are not projected
     */
    public record Form(Quantization quantization, int links, int dimension, int inputDimension) {

        public int vectorBytes() {
            return quantization.vectorBytes(dimension);
        }

        public int linksMax(int layer) {
            return layer == 0 ? 2 * links : links;
        }
    }

    private final Elements elements;
    private final MemorySegment memory;
    private final Form form;
    private final Metric metric;

    /** @param elements may change, but not their form */
    GraphHeader(Elements elements) {
        this.elements = elements;
        this.memory = elements.memory();
        this.form = form(memory, elements.element(0));
        Metric known = Metric.of(memory.get(BYTE, elements.element(0) + METRIC));
        metric = known == null ? Metric.COSINE : known;
    }

    /** The form of the vector set whose header begins at an address. */
    public static Form form(MemorySegment bytes, long at) {
        Quantization quantization = Quantization.of(bytes.get(BYTE, at + QUANTIZATION));
        if (quantization == null) {
            throw new IllegalStateException("a vector set with an unknown quantisation");
        }
        return new Form(quantization, bytes.get(SHORT, at + LINKS) & 0xFFFF, bytes.get(INT, at + DIMENSION),
                bytes.get(INT, at + INPUT_DIMENSION));
    }

    /** The number of elements with attributes, from the header at an address. */
    public static long attributes(MemorySegment bytes, long at) {
        return bytes.get(LONG, at + ATTRIBUTES);
    }

    public static void attributes(MemorySegment bytes, long at, long count) {
        bytes.set(LONG, at + ATTRIBUTES, count);
    }

    /** Writes the header of a new vector set to an empty buffer. The factors of an unusual projection may follow. */
    public static void write(NativeBytes into, Form form) {
        MemorySegment bytes = into.resize(BYTES);
        bytes.asSlice(0, BYTES).fill((byte) 0);
        write(bytes, 0, form, Metric.COSINE);
    }

    /** Writes the header of a new graph to zeros. */
    public static void write(MemorySegment bytes, long at, Form form, Metric metric) {
        bytes.set(BYTE, at + QUANTIZATION, (byte) form.quantization.code());
        bytes.set(SHORT, at + LINKS, (short) form.links);
        bytes.set(INT, at + DIMENSION, form.dimension);
        bytes.set(INT, at + INPUT_DIMENSION, form.inputDimension);
        bytes.set(BYTE, at + METRIC, (byte) metric.code());
    }

    /** Whether bytes from a file or another node are a header. */
    static boolean isValid(MemorySegment bytes, long offset, long length) {
        if (length < BYTES || bytes.get(INT, offset) != 0 || Quantization.of(bytes.get(BYTE, offset + QUANTIZATION)) == null) {
            return false;
        }
        int links = bytes.get(SHORT, offset + LINKS) & 0xFFFF;
        int dimension = bytes.get(INT, offset + DIMENSION);
        long input = bytes.get(INT, offset + INPUT_DIMENSION);
        return links >= 1 && links <= LINKS_MAX && dimension >= 1 && dimension <= DIMENSION_MAX
                && (input == 0 || (input >= dimension && input <= DIMENSION_MAX))
                && (length == BYTES || length == BYTES + input * dimension * Float.BYTES);
    }

    public Form form() {
        return form;
    }

    Metric metric() {
        return metric;
    }

    // -- what changes with the elements

    /** The element where each search begins; 0 if there are no elements. */
    int entry() {
        return memory.get(INT, elements.element(0) + ENTRY);
    }

    /** The highest layer of the entry point. */
    public int top() {
        return memory.get(BYTE, elements.element(0) + TOP);
    }

    void entry(int number, int itsLayer) {
        long at = elements.own(0);
        memory.set(INT, at + ENTRY, number);
        memory.set(BYTE, at + TOP, (byte) itsLayer);
    }

    /** The number of elements with attributes. */
    public long attributes() {
        return attributes(memory, elements.element(0));
    }

    void attributes(long count) {
        attributes(memory, elements.own(0), count);
    }

    /** The number of elements that were ever added, also those that were removed again. */
    public long added() {
        return memory.get(LONG, elements.element(0) + ADDED);
    }

    void added(long count) {
        memory.set(LONG, elements.own(0) + ADDED, count);
    }
}
