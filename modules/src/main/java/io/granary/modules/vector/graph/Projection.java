package io.granary.modules.vector.graph;

import static io.granary.slots.memory.Layouts.INT;

import java.lang.foreign.MemorySegment;

/**
 * Reduces vectors to a lower dimension, and nearly keeps the distances between them. Each new component is a sum of all old ones, with
 * signs from a Hadamard matrix. Redis uses the same signs. Only another projection from a file has to be stored.
 */
public final class Projection {

    /** The address that stands for the signs of the Hadamard matrix. */
    static final long USUAL = 0;

    private Projection() {}

    /** The factor for an old component in a new one. */
    public static float factor(int inputDimension, int row, int column) {
        float scale = (float) (1 / Math.sqrt(inputDimension));
        return (Integer.bitCount(row & column) & 1) == 0 ? scale : -scale;
    }

    static float[] apply(float[] vector, int dimension, MemorySegment memory, long factors) {
        float[] projected = new float[dimension];
        float scale = factor(vector.length, 0, 0);
        for (int row = 0; row < dimension; row++) {
            float sum = 0;
            if (factors == USUAL) {
                for (int i = 0; i < vector.length; i++) {
                    sum += (Integer.bitCount(row & i) & 1) == 0 ? scale * vector[i] : -scale * vector[i];
                }
            } else {
                long at = factors + (long) row * vector.length * Float.BYTES;
                for (int i = 0; i < vector.length; i++) {
                    sum += Float.intBitsToFloat(memory.get(INT, at + (long) i * Float.BYTES)) * vector[i];
                }
            }
            projected[row] = sum;
        }
        return projected;
    }
}
