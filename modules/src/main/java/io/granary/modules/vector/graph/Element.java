package io.granary.modules.vector.graph;

import static io.granary.slots.memory.Layouts.BYTE;
import static io.granary.slots.memory.Layouts.INT;
import static io.granary.slots.memory.Layouts.SHORT;

import java.lang.foreign.MemorySegment;

/**
 * The format of an element of a vector set.
 *
 * <pre>
 * offset of the length of the name 4 | highest layer 1 | - 3 | length of the vector 4 | greatest absolute component 4
 *     | stored vector | links of layer 0, layer 1 and so on | length of the name 4 | name | attributes, to the end
 *
 * links of a layer:   number of links 2 | room for links 2 | the numbers of the linked elements, 4 for each room
 * </pre>
 *
 * <p>The stored vector has length 1, or 0 if all components are 0. The greatest component belongs to it, and is only there with {@link
 * Quantization#Q8}.
 */
public final class Element {

    /** The highest layer that an element can have, also in Redis. */
    public static final int LAYER_MAX = 16;

    public static final int NAME = 0;
    public static final int LAYER = 4;
    public static final int NORM = 8;
    public static final int RANGE = 12;
    public static final int VECTOR = 16;

    /** The bytes before the links of a layer. */
    public static final int LINKS_HEADER = 4;

    private static final int ROOM = 2;

    /** Each layer has a quarter of the elements of the layer below. */
    private static final int LAYER_BITS = 2;

    private static final long MIX_1 = 0xBF58476D1CE4E5B9L;
    private static final long MIX_2 = 0x94D049BB133111EBL;

    private Element() {}

    /** The highest layer of a new element. It depends on the number of earlier elements, so that all replicas choose the same. */
    public static int layerOf(long added) {
        long mixed = (added ^ added >>> 30) * MIX_1;
        mixed = (mixed ^ mixed >>> 27) * MIX_2;
        return Math.min(LAYER_MAX, Long.numberOfTrailingZeros(mixed ^ mixed >>> 31) / LAYER_BITS);
    }

    /** The number of bytes of an element up to the end of its links. */
    public static int bytes(GraphHeader.Form form, int layer) {
        long bytes = (long) VECTOR + form.vectorBytes();
        for (int i = 0; i <= layer; i++) {
            bytes += linksBytes(form.linksMax(i));
        }
        return (int) bytes;
    }

    /** Writes the layer and the room for links to an element of zeros. */
    public static void prepare(MemorySegment memory, long element, GraphHeader.Form form, int layer) {
        memory.set(BYTE, element + LAYER, (byte) layer);
        long at = element + VECTOR + form.vectorBytes();
        for (int i = 0; i <= layer; i++) {
            room(memory, at, form.linksMax(i));
            at += linksBytes(form.linksMax(i));
        }
    }

    public static int layer(MemorySegment memory, long element) {
        return memory.get(BYTE, element + LAYER);
    }

    public static float norm(MemorySegment memory, long element) {
        return Float.intBitsToFloat(memory.get(INT, element + NORM));
    }

    public static void norm(MemorySegment memory, long element, float norm) {
        memory.set(INT, element + NORM, Float.floatToRawIntBits(norm));
    }

    public static float range(MemorySegment memory, long element) {
        return Float.intBitsToFloat(memory.get(INT, element + RANGE));
    }

    public static void range(MemorySegment memory, long element, float range) {
        memory.set(INT, element + RANGE, Float.floatToRawIntBits(range));
    }

    // -- the links of a layer

    public static int links(MemorySegment memory, long layer) {
        return memory.get(SHORT, layer) & 0xFFFF;
    }

    public static void links(MemorySegment memory, long layer, int count) {
        memory.set(SHORT, layer, (short) count);
    }

    /** Replaces all links. There must be room for them. */
    public static void links(MemorySegment memory, long layer, int[] numbers) {
        links(memory, layer, numbers.length);
        MemorySegment.copy(numbers, 0, memory, INT, layer + LINKS_HEADER, numbers.length);
    }

    public static int room(MemorySegment memory, long layer) {
        return memory.get(SHORT, layer + ROOM) & 0xFFFF;
    }

    public static void room(MemorySegment memory, long layer, int room) {
        memory.set(SHORT, layer + ROOM, (short) room);
    }

    public static int linked(MemorySegment memory, long layer, int index) {
        return memory.get(INT, layer + LINKS_HEADER + (long) index * Integer.BYTES);
    }

    /** Copies the first {@code count} links. */
    public static void linked(MemorySegment memory, long layer, int[] into, int count) {
        MemorySegment.copy(memory, INT, layer + LINKS_HEADER, into, 0, count);
    }

    public static void linked(MemorySegment memory, long layer, int index, int number) {
        memory.set(INT, layer + LINKS_HEADER + (long) index * Integer.BYTES, number);
    }

    public static long linksBytes(int room) {
        return LINKS_HEADER + (long) room * Integer.BYTES;
    }
}
