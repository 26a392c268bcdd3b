package io.granary.modules.vector.graph;

import static io.granary.slots.memory.Layouts.INT;

import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The links that an element got when it was connected. Replicas and the append-only file get them with the element, and need no search.
 *
 * <pre>
 * checksum 4 | for each layer, from the highest one down: number of links 4 | the links
 *
 * a link:   the number of the other element 4 | the number of the element whose link the other one gave up, or 0 4
 * </pre>
 *
 * <p>On another node, an element may have another number. So the checksum contains the distances of the linked elements. If it is wrong
 * there, the node searches.
 */
public final class ChosenLinks {

    private static final int PAIR = 2;
    private static final int FACTOR = 31;

    /** The pairs of each layer. */
    private int[][] layers = {};

    private int checksum;
    private final boolean given;

    private ChosenLinks(boolean given) {
        this.given = given;
    }

    /** Creates an object that notes the links of the next element. */
    public static ChosenLinks toNote() {
        return new ChosenLinks(false);
    }

    /** Reads what another node has noted. Returns null if the bytes are damaged. */
    public static @Nullable ChosenLinks read(MemorySegment bytes, long offset, int length) {
        ChosenLinks links = new ChosenLinks(true);
        long at = offset;
        long end = offset + length;
        if (length < Integer.BYTES) {
            return null;
        }
        links.checksum = bytes.get(INT, at);
        at += Integer.BYTES;
        int[][] read = new int[Element.LAYER_MAX + 1][];
        int count = 0;
        while (at < end) {
            long pairs = end - at < Integer.BYTES ? -1 : bytes.get(INT, at);
            at += Integer.BYTES;
            if (count == read.length || pairs < 0 || pairs * PAIR * Integer.BYTES > end - at) {
                return null;
            }
            int[] layer = new int[(int) pairs * PAIR];
            MemorySegment.copy(bytes, INT, at, layer, 0, layer.length);
            at += (long) layer.length * Integer.BYTES;
            read[count++] = layer;
        }
        if (count == 0) {
            return null;
        }
        links.layers = new int[count][];
        for (int i = 0; i < count; i++) {
            links.layers[i] = read[count - 1 - i];
        }
        return links;
    }

    /** Whether another node has noted these links. */
    boolean given() {
        return given;
    }

    /** Whether there is nothing to tell other nodes. */
    public boolean isEmpty() {
        return layers.length == 0;
    }

    /** The number of bytes that {@link #write} writes. */
    public int bytes() {
        int words = 1 + layers.length;
        for (int[] layer : layers) {
            words += layer.length;
        }
        return words * Integer.BYTES;
    }

    public void write(MemorySegment into, long offset) {
        into.set(INT, offset, checksum);
        long at = offset + Integer.BYTES;
        for (int i = layers.length - 1; i >= 0; i--) {
            into.set(INT, at, layers[i].length / PAIR);
            at += Integer.BYTES;
            MemorySegment.copy(layers[i], 0, into, INT, at, layers[i].length);
            at += (long) layers[i].length * Integer.BYTES;
        }
    }

    // -- noting

    /** Begins to note the links in some layers. */
    void begin(int count) {
        layers = new int[count][0];
        checksum = 0;
    }

    void note(int layer, int other, int givenUp, float distance) {
        int[] pairs = Arrays.copyOf(layers[layer], layers[layer].length + PAIR);
        pairs[pairs.length - PAIR] = other;
        pairs[pairs.length - 1] = givenUp;
        layers[layer] = pairs;
        checksum = add(checksum, distance);
    }

    // -- reading

    int layers() {
        return layers.length;
    }

    int count(int layer) {
        return layers[layer].length / PAIR;
    }

    int other(int layer, int index) {
        return layers[layer][index * PAIR];
    }

    int givenUp(int layer, int index) {
        return layers[layer][index * PAIR + 1];
    }

    boolean hasChecksum(int sum) {
        return checksum == sum;
    }

    static int add(int sum, float distance) {
        return sum * FACTOR + Float.floatToRawIntBits(distance);
    }
}
