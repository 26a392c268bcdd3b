package io.granary.modules.vector.graph;

import static io.granary.slots.memory.Layouts.FLOAT;

import java.lang.foreign.MemorySegment;

/**
 * The dot products of one long vector with others in a segment. For one thread.
 *
 * <p>The compiler must add floats in their order, so it uses no vector instructions for a sum. It does use them to combine arrays element
 * by element. So this class first combines the quarters of both vectors, which leaves a quarter of the additions. The result is the same
 * on each processor. The arrays are padded with zeros for the same reason as those of {@link ByteProbe}.
 */
final class WideProduct {

    /** {@link FloatProduct} is faster for shorter vectors. */
    static final int DIMENSION_MIN = 256;

    private static final int PARTS = 4;
    private static final int STEPS_TOGETHER = 16;
    private static final int START = 1;

    private final float[] vector;
    private final int quarter;
    private final float[][] own;
    private final float[][] other;

    /** @param vector may change later, before a call of {@link #update} */
    WideProduct(float[] vector) {
        this.vector = vector;
        quarter = vector.length / PARTS;
        int steps = START + Math.ceilDiv(quarter, STEPS_TOGETHER) * STEPS_TOGETHER;
        own = new float[PARTS][steps];
        other = new float[PARTS][steps];
    }

    void update() {
        for (int part = 0; part < PARTS; part++) {
            System.arraycopy(vector, part * quarter, own[part], START, quarter);
        }
    }

    float with(MemorySegment memory, long at) {
        for (int part = 0; part < PARTS; part++) {
            MemorySegment.copy(memory, FLOAT, at + (long) part * quarter * Float.BYTES, other[part], START, quarter);
        }
        float sum = sum(combine());
        for (int i = PARTS * quarter; i < vector.length; i++) {
            sum += vector[i] * memory.get(FLOAT, at + (long) i * Float.BYTES);
        }
        return sum;
    }

    private float[] combine() {
        float[] a = own[0];
        float[] b = own[1];
        float[] c = own[2];
        float[] d = own[3];
        float[] w = other[0];
        float[] x = other[1];
        float[] y = other[2];
        float[] z = other[3];
        for (int i = 0; i < w.length; i++) {
            w[i] = (a[i] * w[i] + b[i] * x[i]) + (c[i] * y[i] + d[i] * z[i]);
        }
        return w;
    }

    /** The parentheses keep the chains of dependent additions short. */
    private static float sum(float[] terms) {
        float sum = 0;
        for (int i = START; i < terms.length - 7; i += 8) {
            sum += ((terms[i] + terms[i + 1]) + (terms[i + 2] + terms[i + 3]))
                    + ((terms[i + 4] + terms[i + 5]) + (terms[i + 6] + terms[i + 7]));
        }
        return sum;
    }
}
