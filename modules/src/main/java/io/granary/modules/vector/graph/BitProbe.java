package io.granary.modules.vector.graph;

import static io.granary.slots.memory.Layouts.INT;
import static io.granary.slots.memory.Layouts.LONG;

import java.lang.foreign.MemorySegment;
import java.util.Arrays;

/** A vector whose components are bits. The distance depends on the number of different bits. */
final class BitProbe extends Probe {

    private final long[] words;

    BitProbe(MemorySegment memory, int dimension) {
        super(memory, dimension, Metric.COSINE);
        words = new long[Quantization.BIN.vectorBytes(dimension) / Long.BYTES];
    }

    @Override
    void read(float[] components) {
        Arrays.fill(words, 0);
        for (int i = 0; i < dimension; i++) {
            if (components[i] > 0) {
                words[i / Long.SIZE] |= 1L << i;
            }
        }
    }

    @Override
    void read(long element) {
        MemorySegment.copy(memory, LONG, element + Element.VECTOR, words, 0, words.length);
    }

    @Override
    public float distance(long element) {
        long at = element + Element.VECTOR;
        int different = 0;
        for (int i = 0; i < words.length; i++) {
            different += Long.bitCount(words[i] ^ memory.get(LONG, at + (long) i * Long.BYTES));
        }
        return clamp(different * 2f / dimension);
    }

    @Override
    float cosineError(long element) {
        return 2;
    }

    @Override
    public void store(MemorySegment into, long element) {
        into.set(INT, element + Element.RANGE, 0);
        MemorySegment.copy(words, 0, into, LONG, element + Element.VECTOR, words.length);
    }
}
