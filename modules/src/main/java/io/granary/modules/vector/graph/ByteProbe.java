package io.granary.modules.vector.graph;

import static io.granary.slots.memory.Layouts.BYTE;
import static io.granary.slots.memory.Layouts.INT;

import java.lang.foreign.MemorySegment;

/**
 * A vector whose components are bytes. The greatest absolute component is 127.
 *
 * <p>Most of the time of a search goes into the sum of products here. The compiler uses vector instructions for a sum of products of
 * integers in arrays, but not for bytes. So the loop takes four components of the element from each integer.
 *
 * <p>The compiler lets such a loop take one step alone, and then {@link #STEPS_TOGETHER} steps at a time. It would also take the remaining
 * steps alone, which need as long as all others. So the arrays begin with a zero, and end with as many as are needed to have no remaining
 * steps.
 */
final class ByteProbe extends Probe {

    private static final int GREATEST = 127;

    /** The number of components in an integer. */
    private static final int TOGETHER = Integer.BYTES;

    /** The number of integers in the largest vector register. */
    private static final int STEPS_TOGETHER = 16;

    /** Where the components begin in the arrays of integers. */
    private static final int START = 1;

    /**
     * A rounding error is at most half the difference between two bytes. Their sum over all components has a standard deviation of 0.29 of
     * it; this is six times as much.
     */
    private static final float ERROR = 1.75f;

    private final byte[] vector;

    /** The number of integers that contain the components of an element, apart from the last three or fewer. */
    private final int integers;

    /** The components 0, 4, 8 and so on; 1, 5, 9 and so on; and the others. */
    private final int[] first;

    private final int[] second;
    private final int[] third;
    private final int[] fourth;

    /** The components of the element. */
    private final int[] element;

    private boolean isSpread;
    private float range;

    ByteProbe(MemorySegment memory, int dimension, Metric metric) {
        super(memory, dimension, metric);
        vector = new byte[dimension];
        integers = dimension / TOGETHER;
        int steps = START + (integers + STEPS_TOGETHER - 1) / STEPS_TOGETHER * STEPS_TOGETHER;
        first = new int[steps];
        second = new int[steps];
        third = new int[steps];
        fourth = new int[steps];
        element = new int[steps];
    }

    @Override
    void read(float[] components) {
        range = 0;
        for (int i = 0; i < dimension; i++) {
            range = Math.max(range, Math.abs(components[i]));
        }
        float scale = range == 0 ? 0 : GREATEST / range;
        for (int i = 0; i < dimension; i++) {
            float scaled = components[i] * scale;
            // halves are rounded away from 0, as in Redis
            vector[i] = (byte) (scaled < 0 ? -(int) (0.5f - scaled) : (int) (scaled + 0.5f));
        }
        isSpread = false;
    }

    @Override
    void read(long element) {
        range = Element.range(memory, element);
        MemorySegment.copy(memory, BYTE, element + Element.VECTOR, vector, 0, dimension);
        isSpread = false;
    }

    /** Only distances need this, not the storing of a vector. */
    private void spread() {
        isSpread = true;
        for (int i = 0; i < integers; i++) {
            first[START + i] = vector[i * TOGETHER];
            second[START + i] = vector[i * TOGETHER + 1];
            third[START + i] = vector[i * TOGETHER + 2];
            fourth[START + i] = vector[i * TOGETHER + 3];
        }
    }

    @Override
    public float distance(long at) {
        if (!isSpread) {
            spread();
        }
        int[] a = first;
        int[] b = second;
        int[] c = third;
        int[] d = fourth;
        int[] other = element;
        MemorySegment.copy(memory, INT, at + Element.VECTOR, other, START, integers);
        int sum = 0;
        for (int i = 0; i < a.length; i++) {
            int four = other[i];
            sum += (four << 24 >> 24) * a[i] + (four << 16 >> 24) * b[i] + (four << 8 >> 24) * c[i] + (four >> 24) * d[i];
        }
        for (int i = TOGETHER * integers; i < vector.length; i++) {
            sum += vector[i] * memory.get(BYTE, at + Element.VECTOR + i);
        }
        return distance(sum * (range / GREATEST * (Element.range(memory, at) / GREATEST)), at);
    }

    @Override
    float cosineError(long element) {
        return ERROR * (range + Element.range(memory, element)) / GREATEST;
    }

    @Override
    public void store(MemorySegment into, long element) {
        Element.range(into, element, range);
        MemorySegment.copy(vector, 0, into, BYTE, element + Element.VECTOR, dimension);
    }
}
