package io.granary.modules.vector.graph;

import static io.granary.slots.memory.Layouts.FLOAT;

import java.lang.foreign.MemorySegment;

/** The dot product of a vector in the heap and one in a segment. */
public final class FloatProduct {

    private FloatProduct() {}

    /** Several sums let the processor work on several products at once. Fewer than eight are added in their order, as in Redis. */
    public static float of(float[] vector, MemorySegment memory, long at) {
        float a = 0;
        float b = 0;
        float c = 0;
        float d = 0;
        int i = 0;
        for (; i < vector.length - 3; i += 4) {
            long from = at + (long) i * Float.BYTES;
            a += vector[i] * memory.get(FLOAT, from);
            b += vector[i + 1] * memory.get(FLOAT, from + 4);
            c += vector[i + 2] * memory.get(FLOAT, from + 8);
            d += vector[i + 3] * memory.get(FLOAT, from + 12);
        }
        float sum = a + b + c + d;
        for (; i < vector.length; i++) {
            sum += vector[i] * memory.get(FLOAT, at + (long) i * Float.BYTES);
        }
        return sum;
    }
}
